#!/bin/bash
# Statistics reach every node, queries use the right indexes and join orders, and give the same results
# as on tables without indexes. SEED and QUERIES choose other and more random queries.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

STATISTICS=yes start_cluster c --nodes 3 --replicas 1
for n in 1 2 3 4; do
	wait_for 60 log_has $n 'feature level [5-9]'
done

python_checks planning_statistics.py "$(leader)" "$(follower)"
python_checks planning_shapes.py "$(follower)" "${SEED:-$DEFAULT_SEED}" "${QUERIES:-500}"
python_checks planning_words.py "$(leader)" "$(follower)" "${SEED:-$DEFAULT_SEED}"
python_checks planning_members.py "$(leader)" "$(follower)" "${SEED:-$DEFAULT_SEED}"
python_checks planning_joins.py "$(leader)" "$(follower)" "${SEED:-$DEFAULT_SEED}"
verify_ok 'all nodes have the same digest'
finish

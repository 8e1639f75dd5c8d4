#!/bin/bash
# The work of generated queries in the shapes of ORMs grows no faster with the tables than in MySQL 8.4, and their
# results are equal. Each run has fresh seeds, unless SEED is set. QUERIES is their number.
# Needs: mysqld python3 e2e/droverd-steps
DROVERD=$(dirname "${DROVER:-$(dirname "$0")/../../../build/release/drover}")/e2e/droverd-steps
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

export DROVER_STEPS_FILE=$WORK/steps
SEGMENT_MB=64 STATISTICS=yes make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
MYSQL_FLAGS=(--character-set-server=utf8mb4 --collation-server=utf8mb4_0900_ai_ci --pid-file="$WORK/mysql.pid")
start_mysql
wait_for 60 log_has 1 'feature level [5-9]'
options=(--seed "${SEED:-$((RANDOM * 32768 + RANDOM))}" --queries "${QUERIES:-2000}")
generated=(/usr/bin/python3 -B "$ROOT/tests/bench/queries/generated.py" "${options[@]}" --runs 1
	--drover "$((base + 3)):$(pid_of 1)" --mysql "$MYSQL_PORT:$(<"$WORK/mysql.pid")" --steps-file "$DROVER_STEPS_FILE")
export PYTHONPATH=$ROOT/tests/e2e/sqlfuzz
run_is 0 "no result differs: ${options[*]}" "${generated[@]}" load times
expect_failure 'the rewrites miss some classes of queries, which docs/applications/query-performance.md lists' \
	run_is 0 'under 0.5% of the queries grow' "${generated[@]}" growth
diag "$out"
finish

#!/bin/bash
# Random requests give the same results with and without user shards, also when the nodes are killed
# during schema changes. SEED repeats a run.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 3 --shards 3
wait_for 60 log_has 1 'feature level [3-9]'
for user in ann bob eve ivy joe; do
	must_write "CREATE USER $user PASSWORD '$user-pass-1' ROLE writer"
done
seed=${SEED:-$DEFAULT_SEED}
[ -z "${THOROUGH:-}" ] || : "${STEPS:=3000}" "${KILLS:=8}"
python_checks user_shards_random.py "$seed" "${STEPS:-250}" "${KILLS:-1}"
python_checks user_shards_random.py $((seed + 1)) "${STEPS:-150}" "${KILLS:-0}"
verify_ok 'all nodes hold the same'
finish

#!/bin/bash
# With FEED_ROWS = 'FULL', every way of reading changes has the whole rows, as soon as ALTER NAMESPACE
# has returned. SEED repeats the random writes, and ROUNDS sets their number.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

SEGMENT_MB=1
make_cluster c --nodes 3 --replicas 2 --mysql-defaults
set_key 5 replica tables 't0'
must start all
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done

rounds=3
[ -z "${THOROUGH:-}" ] || rounds=60
diag "SEED=${SEED:=$DEFAULT_SEED}"
python_checks whole_rows.py "$SEED" "${ROUNDS:-$rounds}"
finish

#!/bin/bash
# Writes through views and joins, and the ids that they generate, at a follower.
# The results in clients/writes.txt were recorded from MySQL 8.4.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"

make_cluster c --nodes 3 --mysql-compat 8.4
must up --mysql-compat 8.4
node=$(follower)
wait_for 60 log_has "$node" 'feature level [4-9]'

cases=$ROOT/tests/e2e/clients/writes.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 4 * node - 1)) "$cases" 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"
finish

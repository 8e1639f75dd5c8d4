#!/bin/bash
# Triggers that call procedures, and functions with loops for each row. The results in clients/triggers_call.txt
# were recorded from MySQL 8.4.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/python.sh"

make_cluster c --nodes 3 --replicas 1 --mysql-compat 8.4
must up --mysql-compat 8.4
node=$(follower)
for n in 1 2 3; do
	wait_for 60 log_has "$n" 'feature level [4-9]'
done
cases=$ROOT/tests/e2e/clients/triggers_call.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 4 * node - 1)) "$cases" 2>&1 |
	diff "$cases" -)" '' "the results are MySQL's"
python_checks triggers_call.py "$node"
verify_ok 'the nodes hold the same'
finish

#!/bin/bash
# Triggers that call procedures, and functions with loops for each row. The results in clients/triggers_call.txt
# were recorded from MySQL 8.4.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/python.sh"

make_cluster c --nodes 3 --replicas 1 --mysql-compat 8.4
must up --mysql-compat 8.4
node=$(follower)
is_ready() { # NODE
	log_has "$1" 'feature level [4-9]' && [ "$(mariadb --no-defaults -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root \
		-Ne 'SELECT @@collation_server')" = utf8mb4_0900_ai_ci ]
}
for n in 1 2 3; do
	wait_for 60 is_ready "$n"
done
cases=$ROOT/tests/e2e/clients/triggers_call.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 4 * node - 1)) "$cases" 2>&1 |
	diff "$cases" -)" '' "the results are MySQL's"
python_checks triggers_call.py "$node"
verify_ok 'the nodes hold the same'
finish

#!/bin/bash
# Triggers that call procedures, and functions with loops for each row. The results in clients/triggers_call.txt
# and own_table.txt were recorded from MySQL 8.4.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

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
cases=$ROOT/tests/e2e/clients/own_table.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 4 * node - 1)) "$cases" own_table 2>&1 |
	diff "$cases" -)" '' 'and so are those of routines that read the table being written'
python_checks own_table.py "$node"
as_reader() { mariadb --no-defaults -h 127.0.0.1 -P $((base + 4 * node - 1)) -u clerk -pclerk-pass-1 -Ne "$1" 2>&1; }
like "$(as_reader 'SELECT own_table.next_no(id) FROM own_table.cart')" 'ERROR 1370' \
	"a function needs its privilege when no database is selected"
is "$(as_reader 'SELECT COUNT(a) FROM own_table.numbered')" 3 "except in a view"
verify_ok 'the nodes hold the same'
finish

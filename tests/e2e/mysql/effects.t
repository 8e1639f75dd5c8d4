#!/bin/bash
# Statements report their affected rows, ids and warnings, also those that the planner cannot foresee.
# Needs: mariadbd mariadb python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/../migrate/migrate.sh"

effects() { /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/reported.py" "$1" effects 2>&1; }

start_server --skip-log-bin
start_mysql_cluster 3
node=$(follower)
wait_for 60 log_has "$node" 'feature level [5-9]'
is "$(effects "$SERVER_PORT")" '26 statements' 'a real server gives the expected reports'
is "$(effects $((base + 4 * node - 1)))" '26 statements' 'and so does drover, at a follower'

trigger_warnings() { # PORT
	mariadb --no-defaults -h 127.0.0.1 -P "$1" -u root -N effects -e "SET sql_mode = 'ERROR_FOR_DIVISION_BY_ZERO';
		INSERT counter VALUES ('z', 1); DELETE FROM counter WHERE name = 'z' AND 1 DIV n; SELECT @@warning_count" 2>&1
}
is "$(trigger_warnings "$SERVER_PORT")" 0 "a real server discards a trigger's warnings"
expect_failure "the store cannot tell a trigger's warnings from those of a statement that may have its own" \
	is "$(trigger_warnings $((base + 4 * node - 1)))" 0 'and so does drover'
finish

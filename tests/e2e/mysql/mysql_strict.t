#!/bin/bash
# With mysql_defaults: functional dependencies, WITH, the recursion limit and the settings of views.
# The results in clients/strict.txt were recorded from MySQL 8.4.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1 --mysql-defaults
must up --mysql-defaults
wait_for 60 log_has 1 'feature level [3-9]'
login=(--no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root)
m() { mariadb "${login[@]}" -N "$@" 2>&1 | xargs; }
depth_is() { [ "$(m -e 'SELECT @@cte_max_recursion_depth')" = "$1" ]; }

wait_for 60 depth_is 1000
cases=$ROOT/tests/e2e/clients/strict.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"
is "$(mariadb-dump "${login[@]}" recorded | m main)" '' 'a dump is restored'
is "$(m main -e 'SELECT * FROM v1, v2')" '1 1 s 10 0 z 2' 'its views keep their meaning'

must config unset mysql_defaults
holds 'by default, recursion has no limit' until_true 60 depth_is 4294967295
is "$(m main -e "CREATE VIEW v3 AS SELECT 1||0 a; SET sql_mode = ''; SELECT * FROM v3")" 10 \
	'a view without stored settings has the default modes'
finish

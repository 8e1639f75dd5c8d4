#!/bin/bash
# Forms of SELECT that the fuzzer does not generate: aliases and aggregates in subqueries, nested WITH,
# named windows and FOUND_ROWS(). The results in clients/select.txt were recorded from MySQL 8.4.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
m() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N "$@" 2>&1; }
has_version() { [[ $(m -e 'SELECT VERSION()') = "$1"* ]]; }
wait_for 60 has_version 8.4

cases=$ROOT/tests/e2e/clients/select.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"
beyond='SELECT id FROM g LIMIT 9, 1; SELECT FOUND_ROWS()'
like "$(m recorded -e "$beyond")" 'ERROR 1235.*SQL_CALC_FOUND_ROWS' 'FOUND_ROWS() fails if it is not known'

must config set mysql_compat=no
wait_for 60 has_version 8.0
is "$(m recorded -e "$beyond")" 0 'without mysql_compat it is 0'
is "$(m recorded -e 'SELECT a.id, b.id FROM g a JOIN g b USING (id) ORDER BY id LIMIT 1')" $'1\t1' \
	'an ambiguous name stays accepted'
is "$(m recorded -e 'SELECT (SELECT id FROM g ORDER BY id DESC)')" 3 'and so does a sorted subquery of several rows'
finish

#!/bin/bash
# The relay of applications.t notices each kind of difference, between two servers with different data. What
# it has found in drover stays fixed: the results in clients/applications.txt were recorded from MySQL 8.4.
# Needs: php pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

for name in first second; do
	make_cluster $name --nodes 1 --mysql-compat 8.4
	set_key 1 listen mysql_socket "$WORK/$name.sock"
	must up --mysql-compat 8.4
	wait_for 60 log_has 1 'feature level [4-9]'
done
PYTHONPATH=$ROOT/tests/e2e/applications python_checks relayed.py "$WORK"/{first,second,relay}.sock

cases=$ROOT/tests/e2e/clients/applications.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"
finish

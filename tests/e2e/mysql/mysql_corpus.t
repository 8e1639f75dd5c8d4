#!/bin/bash
# The statements of MariaDB's test suite on which MySQL 8.4 and MariaDB agree: few give another result
# on drover without an error.
# Needs: mysqld mariadbd mariadb-test pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

make_cluster c --nodes 1 --mysql-compat 8.4
must up
start_mysql
start_mariadb
wait_for 60 log_has 1 'feature level [4-9]'
mkdir "$WORK/results"

wrong_under() { # PER_10000 WHICH [OPTION]
	run_is 0 "the $2 scripts run" /usr/bin/python3 -B "$ROOT/tests/e2e/mysql/corpus" "$ROOT/build/mariadb-test" \
		"$WORK/results" $((base + 3)) "$MYSQL_PORT" "${MARIADB##*:}" "${@:3}"
	diag "$out"
	like "$out" '[0-9]{4} same' 'thousands of their statements are compared'
	is "$(awk -v limit="$1" '/wrong in 10,000$/ { print $1 < limit }' <<<"$out")" 1 "under $1 in 10,000 are wrong"
}
wrong_under 20 held-out --held-out
wrong_under 40 other
finish

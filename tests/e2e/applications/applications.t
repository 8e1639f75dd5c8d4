#!/bin/bash
# Applications from Debian's packages are installed, used and upgraded through a relay that compares each of
# drover's responses with MySQL 8.4's. Afterwards their databases go both ways as dumps.
# APPLICATIONS selects some of applications/scripts. With RESPOND=mysql the applications get MySQL's responses,
# and with RESPOND=mysql-alone drover gets no statements.
# Needs: applications
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

tool=$ROOT/tests/e2e/applications
MYSQL_FLAGS=(--character-set-server=utf8mb4 --collation-server=utf8mb4_0900_ai_ci --local-infile
	--mysql-native-password=ON --authentication-policy=mysql_native_password --information-schema-stats-expiry=0)
for name in ${APPLICATIONS:-$(basename -s .py "$tool"/scripts/*.py)}; do
	SEGMENT_MB=64 STATISTICS=yes make_cluster "$name" --nodes 1 --mysql-compat 8.4
	set_key 1 listen mysql_socket "$WORK/drover.sock"
	must up --mysql-compat 8.4
	wait_for 60 log_has 1 'feature level [4-9]'
	start_mysql
	mysqld=$!
	mariadb --no-defaults -S "$WORK/mysql/socket" -u root -e 'SET GLOBAL sql_mode = DEFAULT' ||
		give_up 'MySQL gets its own sql_mode'

	run_is 0 "$name: the relay runs" "$tool/enter" "$ROOT/build/applications/$name" python3 -uB "$tool" "$name" \
		--mysql "$WORK/mysql/socket" --drover "$WORK/drover.sock" --respond "${RESPOND:-drover}"
	while read -r verdict line; do
		case $verdict in
		pass) pass "$name: $line" ;;
		fail) fail "$name: ${line%%:*}" "$line" ;;
		*) diag "$line" ;;
		esac
	done <<<"$out"
	[ -z "$err" ] || diag "$err"
	[ "${RESPOND:-}" = mysql-alone ] || python_checks application_dumps.py "$MYSQL_PORT"

	must stop all --yes
	kill -KILL "$mysqld"
	wait_for 60 is_gone "$mysqld"
	rm -rf "$WORK/mysql" "$C/node1/data"
done
finish

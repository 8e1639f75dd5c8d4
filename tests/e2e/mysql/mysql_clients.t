#!/bin/bash
# Clients that others wrote, with passwords, once in the clear and once over TLS: npm's mysql2, the
# Go driver, MariaDB's Connector/C and ODBC, PHP's. Each of their programs says what it has shown.
# Needs: mariadb connector-c go mysql2 odbc php pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
export NODE_PATH=$ROOT/build/clients/node_modules

start_cluster c --nodes 3 --tls
printf 'a sheep\n' >"$WORK/password"
d user add ann --role admin --password <"$WORK/password" >/dev/null || give_up 'a user is added'

# Its lines are tests; the last one says that there are no more.
shown_by() { # NAME COMMAND...
	local name=$1 line
	shift
	timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) "$@" >"$WORK/shown" 2>&1
	said=$(tail -n 20 "$WORK/shown")
	while read -r line; do
		case $line in
		'ok - '*) pass "$name: ${line#ok - }" ;;
		'not ok - '*) fail "$name: ${line#not ok - }" ;;
		esac
	done <"$WORK/shown"
	is "$(tail -n 1 "$WORK/shown")" end "$name comes to its end"
}

node=0
for how in '' "$C/keys/ca.crt"; do
	for client in mysql2 go c php odbc; do
		port=$((base + 4 * node + 3))
		node=$(((node + 1) % 3))
		name="$client${how:+ over TLS}"
		case $client in
		mysql2) shown_by "$name" node "$ROOT/tests/e2e/clients/mysql2.js" $port ann 'a sheep' ${how:+"$how"} ;;
		go) shown_by "$name" "$(dirname "$DROVER")/e2e/go_driver" 127.0.0.1:$port ann 'a sheep' ${how:+"$how"} ;;
		php) shown_by "$name" php "$ROOT/tests/e2e/clients/client.php" $port ann 'a sheep' ${how:+"$how"} ;;
		odbc) shown_by "$name" /usr/bin/python3 "$ROOT/tests/e2e/clients/odbc.py" $port ann 'a sheep' ${how:+"$how"} ;;
		c) shown_by "$name" "$(dirname "$DROVER")/e2e/connector_c" $port ann 'a sheep' ${how:+"$how"} ;;
		esac
	done
done

finish

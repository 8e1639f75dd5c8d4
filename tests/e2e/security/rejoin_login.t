#!/bin/bash
# An emptied node does not call a password wrong before it knows the users.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

http_status_is() { # STATUS PASSWORD
	[ "$(curl -s -o /dev/null -w '%{http_code}' -u "ann:$2" "http://127.0.0.1:$((base + 2))/v1/api/sql" \
		-d '{"sql": "SELECT 1"}')" = "$1" ]
}

mysql() { # PASSWORD
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u ann "-p$1" -N -e 'SELECT 1' 2>&1
}

start_cluster c --nodes 3
must_write "CREATE USER ann WITH PASSWORD 'right-password' ROLE reader"
must stop all --yes
rm -r "$C/node1/data"
must start n1
holds 'HTTP says that the node is unavailable' until_true 60 http_status_is 503 right-password
like "$(mysql right-password)" 'ERROR 1047 .*rejoining' 'so does MySQL'

must start all
wait_for 60 has_health healthy
holds 'once it has caught up, the password works' until_true 60 http_status_is 200 right-password
is "$(mysql right-password)" 1 'in both protocols'
holds 'and a wrong one is refused' http_status_is 401 wrong-password
like "$(mysql wrong-password)" 'ERROR 1045' 'in both protocols'
finish

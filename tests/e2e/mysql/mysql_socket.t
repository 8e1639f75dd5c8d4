#!/bin/bash
# A node serves MySQL clients on a Unix socket, by the rules for loopback.
# Needs: mariadb root
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

socket=$WORK/mysql.sock
chmod 711 "$WORK"
client() { # OWNER ARGUMENT...
	setpriv --reuid "$1" --regid "$1" --clear-groups mariadb --no-defaults --skip-ssl -S "$socket" -N "${@:2}" 2>&1
}
refuses() { # PATH REGEX NAME
	set_key 1 listen mysql_socket "$1"
	run "$DROVERD" --check -c "$C/node1/agent.ini"
	like "$code $err" "^1 .*$2" "--check refuses $3"
	run_agent "$C/node1/agent.ini"
	like "$code $(grep -v 'Z info ' <<<"$err" | tail -n 1)" "^1 .*$2" 'and so does a start'
}

make_cluster c --nodes 1
set_key 1 listen mysql_socket "$socket"
must start all
is "$(client root -u ann -e 'SELECT @@socket, USER()')" "$socket"$'\tann@localhost' 'a person needs no password'
like "$(client www-data -u root -e 'SELECT 1')" 'ERROR 1045' 'a service does'
client root -e "CREATE USER app@localhost IDENTIFIED BY 'secret'; CREATE USER far@'10.%' IDENTIFIED BY 'secret'"
for plugin in mysql_native_password caching_sha2_password; do
	is "$(client www-data -u app -psecret --default-auth "$plugin" -e 'SELECT CURRENT_USER()')" app@localhost \
		"an account for localhost matches, with $plugin"
done
like "$(client root -u app -pwrong -e 'SELECT 1')" 'ERROR 1045' 'its password is checked'
like "$(client root -u far -psecret -e 'SELECT 1')" 'ERROR 1045' 'an account for other hosts does not match'
run_is 0 "--check accepts the running agent's socket" "$DROVERD" --check -c "$C/node1/agent.ini"

make_cluster other --nodes 1
refuses "$socket" 'another process listens there' 'a socket in use'
echo precious >"$WORK/file"
refuses "$WORK/file" 'is not a socket' 'another kind of file'
is "$(<"$WORK/file")" precious 'which stays'
refuses "$WORK/missing/s" 'mysql_socket.* directory' 'a missing directory'
refuses "$(printf %0108d 0)" '1 to 107 bytes' 'a long path'
set_key 1 listen mysql off
refuses s 'mysql_socket needs mysql' 'a socket with mysql = off'

C=$WORK/c
must kill 1 --yes
set_key 1 listen anonymous_loopback no
holds 'a crash leaves the file' test -S "$socket"
must start 1
holds 'the next start replaces it' until_true 60 exits_with 0 client www-data -u app -psecret -e 'SELECT 1'
like "$(client root -u ann -e 'SELECT 1')" 'ERROR 1045' 'without anonymous_loopback everybody logs in'
must stop 1 --yes
holds 'a stop removes it' test ! -e "$socket"
finish

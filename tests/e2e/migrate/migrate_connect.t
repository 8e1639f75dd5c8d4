#!/bin/bash
# How drover import gets a server's password and TLS options, and what it says about wrong arguments.
# Needs: mariadbd openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

make_certificates
start_server --ssl-ca="$TLS/ca.crt" --ssl-cert="$TLS/server.crt" --ssl-key="$TLS/server.key"
start_mysql_cluster 1
must_on_server "CREATE DATABASE shop; CREATE TABLE shop.t(id INT PRIMARY KEY);
	CREATE USER ann IDENTIFIED BY 'a #b;&c' REQUIRE SSL; CREATE USER bob REQUIRE X509; GRANT ALL ON *.* TO ann, bob"
at=127.0.0.1:$SERVER_PORT
HOME=$WORK

gives() { # CODE REGEX NAME ARGUMENT...
	run d import "${@:4}" </dev/null
	like_without "$code: ${out//$'\n'/ } ${err//$'\n'/ }" "^$1: .*$2" '#b;' "$3"
}

gives 8 MYSQL_PWD 'a missing password is explained' "mysql://ann@$at/shop"
MYSQL_PWD='a #b;&c' gives 0 Copied 'it comes from the environment, and TLS is the default' "mysql://ann@$at/shop"
must_on_server 'INSERT INTO shop.t VALUES(1)'
printf '[client]\r\nuser = ann # me\r\n  password = "a #b;&c"\r\n[mysqldump]\r\npassword=no\r\n' >"$WORK/file"
gives 0 'applied: 1' 'or from an option file' "mysql://$at/shop" --defaults-file "$WORK/file"
run /usr/bin/python3 - "$DROVER" -c "$C/cluster.ini" import "mysql://ann@$at/shop" <<'PY'
import os, pty, sys, termios, time
pid, terminal = pty.fork()
if not pid:
    os.execv(sys.argv[1], sys.argv[1:])
while termios.tcgetattr(terminal)[3] & termios.ECHO:
    assert not os.waitpid(pid, os.WNOHANG)[0]
    time.sleep(0.01)
os.write(terminal, b'a #b;&c\n')
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
PY
is "$code" 0 'or from a prompt that does not show it'

cp "$WORK/file" "$HOME/.my.cnf"
gives 8 'Access denied' 'TLS can be turned off' "mysql://$at/shop" --ssl-mode DISABLED
gives 0 'up to date' 'the server is verified' "mysql://$at/shop" --ssl-ca "$TLS/ca.crt"
gives 5 certificate 'and refused with another authority' "mysql://$at/shop" --ssl-ca "$TLS/other-ca.crt"
printf '[client]\nssl_cert=%s\nssl-key=%s\n' "$TLS/client.crt" "$TLS/client.key" >"$HOME/.my.cnf"
gives 0 'up to date' 'a client certificate works' "mysql://bob@$at/shop"
rm "$HOME/.my.cnf"

gives 2 'cannot read the option file' 'a missing option file' "$URL/shop" --defaults-file "$WORK/none"
gives 2 'database is missing' 'no database' "$URL"
gives 2 'named twice' 'a repeated database' "$URL/shop,SHOP"
gives 8 nowhere 'an unknown database' "$URL/nowhere"
gives 2 'is a drover node' 'the wrong server' "mysql://root@127.0.0.1:$((base + 3))/shop"
gives 2 'need --cutover' 'a flag that would have no effect' "$URL/shop" --watch 1s
finish

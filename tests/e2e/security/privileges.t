#!/bin/bash
# A GRANT gives exactly what it names, to the account that it names, over every protocol and at
# a follower.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
for n in 1 2 3; do
	wait_for 60 log_has $n 'feature level [3-9]'
done
node=$(follower)
url=http://127.0.0.1:$((base + 4 * node - 2))
my() { # SQL [FLAG...]
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * node - 1)) -u root -N -e "$@" 2>&1
}
admin() { # SQL
	said=$(my "$1") || give_up "this succeeds: $1"
}
as() { # USER SQL [DATABASE]
	my "$2" -u "$1" -ppw "${3:-shop}"
}
web() { # USER SQL [FLAG...]
	curl -s -m 60 -u "$1:pw" "$url/v1/api/sql" -d "{\"sql\":\"$2\",\"namespace_id\":\"shop\"}" "${@:3}"
}
status() { # FLAG...
	curl -s -m 60 -o "$WORK/body" -w '%{http_code}' "$@"
}
grants() { # ACCOUNT
	my "SHOW GRANTS FOR $1" | sed 's/^GRANT //; s/ TO .*//; s/`//g' | paste -sd '|'
}

admin 'CREATE DATABASE shop; CREATE DATABASE lite; CREATE TABLE lite.t(id INT PRIMARY KEY, n INT); USE shop;
	CREATE TABLE t(id INT PRIMARY KEY, n INT); CREATE TABLE log(n INT); CREATE TABLE spare(n INT);
	CREATE PROCEDURE p() SELECT 1'

# --- hosts ---

admin "CREATE USER app@localhost IDENTIFIED BY 'pw'; GRANT ALL ON shop.* TO 'app'@'localhost';
	CREATE USER 'app'@'127.0.0.%' IDENTIFIED BY 'pw'; GRANT SELECT ON shop.* TO 'app'@'127.0.0.%';
	CREATE USER app@'localhost.localdomain' IDENTIFIED BY 'pw';
	CREATE USER 'far'@'10.9.9.9' IDENTIFIED BY 'pw'; GRANT ALL ON *.* TO 'far'@'10.9.9.9'"
is "$(as app 'INSERT INTO log VALUES(1); SELECT CURRENT_USER()')" app@localhost 'the most specific host applies'
like "$(web app 'DELETE FROM log' --interface 127.0.0.2)" PERMISSION_DENIED 'another address gets the other account'
like "$(web app 'SHOW GRANTS' --interface 127.0.0.2)" 'SELECT ON .shop...* TO .app.@.127.0.0.%' 'with its own grants'
like "$(as far 'SELECT 1')" 'ERROR 1045' 'an account for another host is refused, and is not anonymous'
like "$(web far 'SELECT 1')" INVALID_CREDENTIALS 'over HTTP too'
like "$(web far@10.9.9.9 'SELECT 1')" INVALID_CREDENTIALS 'a client cannot name its host'
like "$(web app 'SELECT 1' -H 'X-Forwarded-For: 10.1.1.1')" INVALID_CREDENTIALS 'a local proxy is not localhost'
token=$(curl -s "$url/v1/api/auth/login" -d '{"user":"app","password":"pw"}' | sed 's/.*"access_token":"\([^"]*\).*/\1/')
bearer=(-H "Authorization: Bearer $token" "$url/v1/api/sql" -d '{"sql":"SELECT 1"}')
is "$(status "${bearer[@]}") $(status "${bearer[@]}" --interface 127.0.0.2)" '200 401' 'a token is for one account'
is "$(my 'SHOW DATABASES' -u app -ppw | grep -v _schema)" shop 'databases without privileges are not listed'
like "$(as app 'SHOW CREATE TABLE lite.t')" 'ERROR 1142' 'nor are their definitions shown'
like "$(as app "SHOW GRANTS FOR 'app'@'127.0.0.%'")" 'ERROR 1142' "nor are other accounts' grants"

# --- pages of other origins ---

basic=(-u app:pw -H 'Content-Type: text/plain' "$url/v1/api/sql" -d '{"sql":"SELECT 1"}')
for header in 'Origin: http://example.com' 'Origin: null' 'Origin: http://127.0.0.1:1' 'Sec-Fetch-Site: same-site'; do
	is "$(status "${basic[@]}" -H "$header")" 403 "a remembered password is refused with $header"
done
is "$(status "${basic[@]}") $(status "${basic[@]}" -H "Origin: $url") $(status "${bearer[@]}" -H 'Origin: http://example.com')" \
	'200 200 200' 'programs, the own origin and tokens are accepted'

# --- what cannot be enforced ---

admin "CREATE USER ann IDENTIFIED BY 'pw'; GRANT INSERT ON shop.* TO ann"
while read -r statement; do
	like "$(my "$statement" shop)" '^ERROR (1235|1064|1141|1144|1147|1133|1049)' "refused: $statement"
done <<'SQL'
GRANT EXECUTE ON shop.t TO ann
GRANT reader ON shop.t TO ann
REVOKE INSERT ON shop.t FROM ann
GRANT SELECT (n) ON shop.t TO ann
GRANT SELECT (n) ON shop.* TO ann
GRANT EXECUTE ON PROCEDURE shop.p TO ann
GRANT SELECT ON `sh%`.* TO ann
GRANT SELECT, SUPER ON *.* TO ann
GRANT SELECT ON shop.* TO ann WITH GRANT OPTION
GRANT SELECT ON shop.* TO ann REQUIRE SSL
GRANT SELECT ON shop.* TO ann@localhost
REVOKE INSERT ON lite.* FROM ann
CREATE USER bob@'db.example.com' IDENTIFIED BY 'pw'
CREATE USER bob IDENTIFIED BY 'pw' WITH MAX_USER_CONNECTIONS 1
ALTER USER ann ACCOUNT LOCK
SQL
is "$(grants ann)" 'USAGE ON *.*|INSERT ON shop.*' 'and nothing was changed'

# --- other ways to the rows ---

is "$(status -u ann:pw "$url/v1/api/wal?namespace=shop")" 403 'the change feed needs SELECT'
while read -r statement; do
	like "$(web ann "$statement")" PERMISSION_DENIED "INSERT does not allow: $statement"
done <<'SQL'
SELECT 1 FROM log JOIN spare USING(n)
PRAGMA foreign_key_check
SELECT my_spelling('t', 'n', 0, 'a')
INSERT INTO log VALUES(1 IN spare)
PRAGMA user_version = 1
DROP NAMESPACE shop
SQL
like "$(as ann "SET sql_mode = 'SQLITE'; START TRANSACTION; DELETE FROM log")" 'ERROR 1142' "nor SQLite's SQL over MySQL"
admin "GRANT TRIGGER, EXECUTE, CREATE ROUTINE ON shop.* TO ann"
like "$(as ann 'CREATE FUNCTION peek() RETURNS INT RETURN (SELECT max(n) FROM t); INSERT INTO log VALUES(peek())')" \
	'ERROR 1142.*SELECT' "a function has its caller's privileges"
admin 'GRANT SELECT ON shop.* TO ann'
trigger='CREATE TRIGGER wipe AFTER INSERT ON log FOR EACH ROW'
like "$(as ann "$trigger DELETE FROM t")" 'ERROR 1142.*DELETE' 'a trigger needs the privileges of its body'
like "$(web ann "$trigger BEGIN DELETE FROM t; END")" PERMISSION_DENIED 'over HTTP too'

# --- all databases, roles, and the command line ---

admin "REVOKE ALL PRIVILEGES, GRANT OPTION FROM ann; GRANT SELECT ON *.* TO ann; GRANT writer ON lite TO ann;
	GRANT SELECT ON lite.* TO ann; REVOKE DELETE ON lite.* FROM ann; GRANT CREATE, DROP ON own.* TO ann"
like "$(as ann 'SELECT count(*) FROM t; DELETE FROM t')" 'ERROR 1142' 'SELECT ON *.* does not write'
like "$(as ann 'DROP DATABASE lite')" 'ERROR 1142' 'a writer of one database still cannot drop it'
is "$(as ann 'CREATE DATABASE own; DROP DATABASE own; CREATE DATABASE own')" '' 'DROP and CREATE on it can'
pids=()
for privilege in SELECT INSERT UPDATE DELETE INDEX ALTER; do
	my "GRANT $privilege ON own.* TO ann" &
	pids+=($!)
done
wait "${pids[@]}"
like "$(grants ann)" 'SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, INDEX, ALTER ON own' 'concurrent GRANTs add up'

run_is 0 'a user with a key is added' d user add kim --role reader
run_is 0 'and granted privileges' d user grant kim shop insert,update
run_is 0 'of which one is revoked' d user revoke kim shop update
kim() {
	run "$DROVER" -c "$C/kim.ini" sql -e "$1"
	[ "$code" = 0 ]
}
holds 'the native protocol allows INSERT' until_true 60 kim 'INSERT INTO shop.log VALUES(1)'
kim 'DELETE FROM shop.log'
like "$err" 'DELETE command denied' 'and not DELETE'
like "$(my 'REVOKE ALL ON *.* FROM kim')" 'has a key' 'a key is not left without a role'
run d user list
like "$out" 'app@127.0.0.% .*shop=SELECT' 'user list shows hosts and privileges'

before=$(grants ann; grants "app@'127.0.0.%'")
run_is 0 'the users are exported' d user export "$WORK/users.sql"
admin "DROP USER ann; DROP USER app@'127.0.0.%'"
run_is 0 'and imported' d sql -f "$WORK/users.sql"
admin 'GRANT USAGE ON *.* TO ann'
is "$(grants ann; grants "app@'127.0.0.%'")" "$before" 'with the same privileges'

finish

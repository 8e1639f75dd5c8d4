#!/bin/bash
# DDL, routines, triggers and variables at a follower, and dumps that drover cannot hold as they are.
# The results in clients/objects.txt were recorded from MySQL 8.4.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 2 --mysql-compat 8.4
must up --mysql-compat 8.4
port=$((base + 4 * $(follower) - 1))
m() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $port -u root -N "${@:2}" -e "$1" 2>&1 | paste -s -d ' '; }
gives() { [ "$(m "${@:2}")" = "$1" ]; }
for node in 1 2; do
	wait_for 60 log_has $node 'feature level [4-9]'
done
wait_for 60 gives utf8mb4_0900_ai_ci 'SELECT @@collation_server'

cases=$ROOT/tests/e2e/clients/objects.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $port "$cases" 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"
must sql -d recorded -e 'INSERT INTO audit(id) VALUES (9)'
like "$(m 'SELECT what FROM audit WHERE id = 9' recorded)" '^2 1 [^ ]+ STRICT' \
	'for other protocols, a trigger sees the defaults of system variables'
for body in 'SET @@foreign_key_checks = 0' 'SET @a = @@identity'; do
	like "$(m "CREATE TRIGGER g AFTER DELETE ON audit FOR EACH ROW $body" recorded)" 'ERROR 1235' "a trigger cannot $body"
done

full="SET @a = REPEAT('a', 6e6); SET @b = REPEAT('b', 6e6); SET @b = REPEAT('c', 6e6), @c = 1"
like "$(m "$full; SET @c = REPEAT('c', 6e6)")" '@c = REPEAT.*ERROR 1105.*16 MiB' 'user variables have a common limit'
like "$(m "$full; DO LENGTH(@c := REPEAT('c', 6e6)); SELECT @c" --show-warnings)" '^Warning.*16 MiB.* NULL$' \
	'beyond it, := leaves no old value'

is "$(m "CREATE USER ann IDENTIFIED BY 'secret-word' ROLE none; GRANT SELECT, CREATE ROUTINE ON recorded.* TO ann")" '' 'a user is created'
ann=(recorded -u ann -psecret-word)
wait_for 60 gives 1 'SELECT * FROM parent' "${ann[@]}"
like "$(m "ALTER PROCEDURE p COMMENT 'new'" "${ann[@]}")" 'ERROR.*denied' 'ALTER PROCEDURE needs a privilege'
m 'GRANT ALTER ROUTINE ON recorded.* TO ann' >/dev/null
holds 'which is ALTER ROUTINE' until_true 60 gives '' "ALTER PROCEDURE p COMMENT 'new'" "${ann[@]}"
like "$(m 'ALTER PROCEDURE p SQL SECURITY DEFINER' "${ann[@]}")" 'ERROR 1227' "it does not give her the definer's privileges"
like "$(m 'SHOW CREATE PROCEDURE p' recorded)" 'DEFINER=.root.*INVOKER.*new' 'the definer stays'
like "$(m 'ALTER PROCEDURE p NO /*!99999 SQL DO 1 */ SQL; SHOW CREATE PROCEDURE p' recorded)" ' NO SQL' 'and no comment gets into its text'

load() { m "SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO'; $1" recorded --show-warnings; }
is "$(load "CREATE TABLE kept (t TEXT DEFAULT ''); INSERT INTO kept VALUES (); SELECT LENGTH(t) FROM kept")" 0 \
	"a dump keeps MariaDB's default of a TEXT column"
rejects_other_case() {
	for sql in 'DROP TABLE IF EXISTS Kept' 'CREATE TABLE IF NOT EXISTS Kept (a INT)' 'DROP VIEW IF EXISTS Kept' \
		'CREATE OR REPLACE TABLE Kept (a INT)' 'CREATE DATABASE IF NOT EXISTS Recorded' 'DROP DATABASE IF EXISTS Recorded'; do
		like "$(load "$sql")" 'ERROR (1050|1007).*names ignore case' "$1: $sql fails in a dump"
	done
	is "$(load 'SELECT COUNT(*) FROM kept')" 1 "$1: the first table is intact"
}
rejects_other_case 'with mysql_compat'
verify_ok 'the nodes hold the same'
must stop all --yes

start_cluster plain --nodes 1
port=$((base + 3))
wait_for 60 log_has 1 'feature level [4-9]'
is "$(m 'CREATE DATABASE recorded; CREATE TABLE recorded.kept SELECT 1 AS a')" '' 'a cluster without it has a table'
rejects_other_case 'without it'
is "$(m 'SET foreign_key_checks = 0; DROP TABLE IF EXISTS Kept; SHOW TABLES' recorded)" '' 'other sessions may use any spelling'
like "$(load 'CREATE TABLE early (a INT, FOREIGN KEY (a) REFERENCES late (a)); CREATE TABLE late (a INT, KEY (a))')" \
	'^Warning.*early_ibfk_1.*needs a unique key' 'a later parent without a unique key gives a warning'
finish

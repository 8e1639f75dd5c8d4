#!/bin/bash
# A statement for each class of wrong results that the fuzzer, Django's tests or a user has found.
# The results in clients/results.txt, corners.txt and scopes.txt were recorded from MySQL 8.4.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 1 --mysql-defaults
must up --mysql-defaults
wait_for 60 log_has 1 'feature level [3-9]'
m() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N "$@" 2>&1; }
has_defaults() { [ "$(m -e 'SELECT @@collation_server')" = utf8mb4_0900_ai_ci ]; }
wait_for 60 has_defaults

cases=$ROOT/tests/e2e/clients/results.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"
cases=$ROOT/tests/e2e/clients/corners.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" corners 2>&1 | diff "$cases" -)" '' \
	"and so are those of corner cases"
cases=$ROOT/tests/e2e/clients/scopes.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" scopes 2>&1 | diff "$cases" -)" '' \
	"names in routines have MySQL's scopes"
like "$(m scopes -e "DELIMITER //
	CREATE PROCEDURE nocase(n INT) DELETE FROM pen WHERE id = n AND 'a' = 'A' COLLATE NOCASE//
	CALL nocase(0)//")" 'ERROR 1273' "a statement in SQLite's dialect does not take a variable for a column"
cases=$ROOT/tests/e2e/clients/conversions.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" conversions 2>&1 | diff "$cases" -)" '' \
	'values are converted as in MySQL'
for search in "REPEAT('pie ', 17000)" "CONCAT(REPEAT('(', 33), 'pie')"; do
	like "$(m recorded -e "SELECT id FROM post WHERE MATCH (body) AGAINST ($search IN BOOLEAN MODE)")" \
		'ERROR 1210.*shorten it' "a search for $search is rejected"
done
cases=$ROOT/tests/e2e/clients/words.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" words 2>&1 | diff "$cases" -)" '' \
	"full-text search finds the rows that MySQL does, in each collation and through views"
like "$(m words -e "SELECT MATCH (b, b) AGAINST ('wool') FROM f")" 'ERROR 1191' 'MATCH cannot name a column twice'
like "$(m scopes --show-warnings -e 'CREATE TABLE seat (n INT); CREATE FUNCTION seats() RETURNS INT RETURN (SELECT COUNT(*) FROM seat);
	INSERT INTO seat SELECT DISTINCT seats() FROM pen')" 'Warning.*earlier rows' \
	"without mysql_compat, a function that may miss its statement's rows gives a warning"
python_checks user_text.py
python_checks compression.py
like "$(m recorded -e "SELECT id FROM post WHERE MATCH (body) AGAINST ('pie' WITH QUERY EXPANSION)")" \
	'ERROR 1235.*QUERY EXPANSION' 'query expansion is rejected'
like "$(m recorded -e 'CREATE TABLE grams (body TEXT, FULLTEXT (body) WITH PARSER ngram)')" \
	'ERROR 1235.*WITH PARSER' 'and so is a full-text parser'
like "$(m recorded -e 'SELECT y, SUM(COUNT(*)) OVER () FROM sale GROUP BY y WITH ROLLUP')" \
	'ERROR 1235.*with ROLLUP' 'a window over a rollup is rejected'
like "$(m recorded -e 'SELECT RANK() OVER (ORDER BY y) > ALL (SELECT 1) FROM sale')" \
	'ERROR 1235.*before ANY or ALL' 'and so is one before ALL'
like "$(m recorded -e 'SELECT BIT_OR(b) FROM one')" 'ERROR 1235.*binary strings' \
	'a bit aggregate of binary strings is rejected'
like "$(m recorded -e 'SELECT RAND() > ANY (SELECT a FROM trio)')" 'ERROR 1235.*before ANY or ALL' \
	'a random value before ANY is rejected'
like "$(m recorded -e 'CREATE TABLE drawn (a CHAR(36) DEFAULT (UUID()), b CHAR(36) DEFAULT (a)); INSERT INTO drawn () VALUES ()')" \
	'ERROR 1235.*random default' 'and so is a default that reads a random one'
like "$(m recorded -e 'ALTER TABLE moments MODIFY ts TIMESTAMP NOT NULL')" "ERROR 1265.*'ts'" \
	'NULL does not become the current time'
like_without "$(m recorded -e 'SHOW CREATE VIEW portable')" trio recorded \
	"a view's definition does not name its own database"
like "$(m --show-warnings -e "SET sql_mode = 'ALLOW_INVALID_DATES'")" 'Warning.*no effect' 'a mode without effect gives a warning'
like "$(m --show-warnings -e "SELECT FORMAT(1234.5, 1, 'de')")" "1649.*Unknown locale: 'de'" 'so does an unknown locale'
is "$(m --show-warnings -e "SELECT FORMAT(1234.5, 1, 'ja_JP')")" 1,234.5 'but no known one'
load() { m recorded --local-infile -e "SET GLOBAL local_infile = 1; LOAD DATA LOCAL INFILE '/dev/null' INTO TABLE $1"; }
like "$(load "trio ($(printf '@v,%.0s' {1..2000})a)")" 'ERROR 1117.*at most 2000 fields' 'LOAD DATA names its limit of fields'
like "$(load 'missing SET a = 1')" 'ERROR 1235.*existing table' 'and a SET for an unknown table'
like "$(m recorded --show-warnings -e 'CREATE TABLE parts (a INT) PARTITION BY HASH (a)')" 'Warning.*no effect' 'partitions have no effect, and give a warning'
is "$(m -e "SELECT CONVERT_TZ('2024-03-10 02:30:00', 'America/New_York', '+00:00');
	SET time_zone = 'America/New_York'; SELECT UNIX_TIMESTAMP('2024-03-10 02:30:00')")" $'2024-03-10 07:00:00\n1710054000' \
	'a time that daylight saving skips is the moment of the switch'
# MySQL rejects these, because the names of their foreign keys would be too long.
long=$(printf 'l%.0s' {1..60})
like "$(m recorded -e "CREATE TABLE ${long}1 (a INT, s VARCHAR(3), FOREIGN KEY (a) REFERENCES parent (id));
	ALTER TABLE ${long}1 ADD FOREIGN KEY (a) REFERENCES buyer (id); RENAME TABLE ${long}1 TO brief;
	RENAME TABLE brief TO ${long}2; INSERT INTO ${long}2 VALUES (NULL, 'too long')")" 'ERROR 1406' \
	'a table with a long name and foreign keys keeps its rules'

must config set mysql_compat=8.4
has_compat() { [[ $(m -e 'SELECT VERSION()') = 8.4.* ]]; }
wait_for 60 has_compat
is "$(m -e "SET NAMES utf8; SELECT 'a' = 'A '")" 1 'with mysql_compat, literals in utf8mb3 ignore trailing spaces'
like "$(m conversions -e "CREATE TABLE zeros (a DATE, b DATE); INSERT IGNORE INTO zeros VALUES (NULL, 0);
	UPDATE zeros SET a = b")" 'ERROR 1292' 'and NO_ZERO_DATE applies to a copied date'
PYTHONPATH=$ROOT/tests/e2e/sqlfuzz python_checks eight_bytes.py
is "$(m main -e 'SELECT b + 0 FROM sources')" 0 'a binary string that begins with no digit is 0'
expect_failure 'the other result is a number, and all results of IF have one type' \
	is "$(m main -e 'SELECT IF(n, b, 0x01) + 0 FROM sources')" 0 'so is one that IF chooses over a hexadecimal literal'
expect_failure "in a trigger, a user variable's type is unknown" \
	is "$(m main -e "CREATE TRIGGER sums BEFORE INSERT ON sinks FOR EACH ROW SET @zero = @b + 0 = 0;
		SET sql_mode = ''; SELECT b INTO @b FROM sources; INSERT INTO sinks () VALUES (); SELECT @zero")" 1 \
	'so is a binary user variable in a trigger'
expect_failure 'FIELD takes the eight bytes of the number for a string' \
	is "$(m main -e 'SELECT FIELD(CONCAT(n), n) FROM sources')" 1 'FIELD finds a large number by its digits'
expect_failure 'its eight bytes are converted to latin1' \
	is "$(m conversions -e 'CREATE TABLE eight_latin (s VARCHAR(30) CHARSET latin1);
		INSERT INTO eight_latin SELECT bits FROM eight; SELECT s FROM eight_latin')" 17293822569102704705 \
	'a large BIT value is stored as its digits in a latin1 column'
finish

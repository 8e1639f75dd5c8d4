#!/bin/bash
# The correct results for faults that are not fixed yet. When one is, move its check to the test of its feature.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

mysql() { # STATEMENTS
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root -N -e "$1" 2>&1
}

http() { # USER STATEMENT [CURL_ARGUMENT...]
	curl -s -u "$1:secret" "http://127.0.0.1:$((base + 2))/v1/api/sql" -d "{\"sql\": \"$2\"}" "${@:3}"
}

make_cluster c --nodes 1 --mysql-compat 8.4
set_key 1 store sessions 100
must up --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [5-9]'
is "$(mysql "USE main;
	CREATE TABLE rate (r DECIMAL(10,6)); INSERT INTO rate VALUES (1.551149);
	CREATE TABLE note (text TEXT);
	CREATE VIEW marked AS SELECT text FROM note WHERE text = 'hidden condition';
	CREATE USER ann IDENTIFIED BY 'secret'; GRANT SELECT, INSERT ON main.* TO ann")" '' 'the tables and a user exist'

# Whether SQLite misreads this literal depends on its version and on the processor.
sql 'SELECT 1.551149 = 1551149 / 1e6'
check=(is)
[ "$value" = 1 ] || check=(expect_failure 'SQLite reads the literal, and the column has the nearest double' is)
sql 'SELECT count(*) FROM rate WHERE r = 1.551149'
"${check[@]}" "$value" 1 "a DECIMAL literal finds its row in SQLite's dialect"

is "$(mysql "USE main; CREATE TABLE wide (amount DECIMAL(30,2)); CREATE TABLE large (amount DECIMAL(30,2));
	CREATE TRIGGER watch BEFORE INSERT ON wide FOR EACH ROW
		INSERT INTO large SELECT 1 FROM DUAL WHERE NEW.amount = -666.66;
	INSERT INTO wide VALUES (-666.66); SELECT COUNT(*) FROM large")" 1 'a trigger compares a wide DECIMAL'
must_write 'INSERT INTO wide VALUES (-666.66)'
expect_failure 'it compares the stored form of its literal with a value that is not yet converted' \
	is "$(mysql 'SELECT COUNT(*) FROM main.large')" 2 "a trigger compares a wide DECIMAL from SQLite's dialect"

must_write 'CREATE TABLE loose (a INT)'
is "$(mysql 'USE main; CREATE INDEX i ON loose (a); RENAME TABLE loose TO moved')" '' 'an indexed SQLite table is renamed'
expect_failure "its name in SQLite still begins with the table's old name" \
	is "$(mysql 'DROP INDEX i ON main.moved')" '' "a MySQL client's index keeps its name"

answer=$(http ann "SELECT sql FROM sqlite_schema WHERE name = 'marked'")
like "$answer" '"status"' 'a user without SHOW VIEW gets an answer about a view'
expect_failure 'sqlite_schema has no privileges for single rows' \
	unlike "$answer" 'hidden condition' "HTTP hides the view's text from that user"

like "$(http ann "INSERT INTO note VALUES ('once')" -H 'Idempotency-Key: first')" '"success"' 'a write has a key'
for key in $(seq 150); do
	http ann "INSERT INTO note VALUES ('other')" -H "Idempotency-Key: $key" >/dev/null
done
http ann "INSERT INTO note VALUES ('once')" -H 'Idempotency-Key: first' >/dev/null
sql "SELECT count(*) FROM note WHERE text = 'other'"
is "$value" 150 'so have more writes than the cluster remembers'
sql "SELECT count(*) FROM note WHERE text = 'once'"
expect_failure 'a key does not say when it was first sent' is "$value" 1 'a forgotten key does not repeat its write'

expect_failure 'clients set it while they connect, so it cannot be rejected' \
	unlike "$(mysql "SET lc_messages = de_DE; SELECT 1 FROM main.missing")" "doesn't exist" \
	'lc_messages has its effect or is rejected'

expect_failure 'the planner converts literals when it prepares a statement' \
	is "$(mysql "USE main; CREATE TABLE due (day DATE); PREPARE s FROM 'INSERT INTO due VALUES (''0000-00-00'')'")" '' \
	'an invalid literal fails in EXECUTE, not in PREPARE'
expect_failure 'a subquery does not say that its column is a boolean' \
	is "$(mysql "SELECT JSON_ARRAY((SELECT r > 0)) FROM main.rate")" '[true]' 'a comparison in a subquery is true in JSON'

is "$(mysql "USE main; CREATE TABLE seat (id INT PRIMARY KEY, code INT UNIQUE); INSERT INTO seat VALUES (1, 7)")" '' \
	'a row has a unique value'
answer=$(mysql "USE main; BEGIN; SELECT id FROM seat;
system mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root main -e 'DELETE FROM seat'
INSERT INTO seat VALUES (2, 7); DELETE FROM seat WHERE id = 2; SELECT COUNT(*) FROM seat")
like "$answer" $'^1\n[01]$' 'a transaction uses that value after another has deleted the row'
expect_failure "a transaction's rows are added to its snapshot under the unique index" \
	is "$answer" $'1\n1' 'its snapshot still has the row'

is "$(mysql "USE main; CREATE TABLE sample (id INT, note TEXT, wide DECIMAL(30,10));
	INSERT INTO sample VALUES (1, '', 98765.4321098765)")" '' 'a row has an empty text and a large number'
expect_failure 'LCASE() of JSON is not compared in a binary collation' \
	is "$(mysql "SELECT id FROM (SELECT id, LCASE(CAST('{}' AS JSON)) BETWEEN note AND 'null' AS x FROM main.sample) q
		WHERE x")" '' 'a brace sorts after the letters in a string that comes from JSON'
expect_failure 'the quotient is rounded to zero first' \
	is "$(mysql 'SELECT id FROM (SELECT id, 3 / MAX(wide) AS x FROM main.sample GROUP BY id) q WHERE x')" 1 \
	'a tiny quotient of a derived table is true in a condition'
finish

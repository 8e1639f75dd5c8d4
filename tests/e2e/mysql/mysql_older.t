#!/bin/bash
# Tables without MySQL's definition, as earlier releases and SQLite's clients make them: what MariaDB
# answers, SQLite's own SQL beside it, and how they get such a definition.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

data=$ROOT/tests/data/mysql
start_beside_mariadb --nodes 1
run_is 0 'tables are made in SQLite'\''s SQL' d sql -f "$data/older.sql"
m() { # PORT [ARGUMENT...]
	local port=$1
	shift
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root --default-character-set=utf8mb4 "$@"
}
q() { # SQL: its rows, or its error
	m $((base + 3)) -N -B main -e "$1" 2>&1
}
m "${MARIADB##*:}" main <"$data/older_tables.txt"

answers() { # PORT: each statement with its rows; errors by their numbers
	m "$1" -B -v --force main <"$data/older.txt" 2>"$WORK/errors"
	sed -E 's/^(ERROR [0-9]+) .* (at line [0-9]+).*/\1 \2/' "$WORK/errors"
}
answers "${MARIADB##*:}" >"$WORK/wanted"
answers $((base + 3)) >"$WORK/got"
is "$(diff -U3 "$WORK/wanted" "$WORK/got" | head -n 40)" '' 'MariaDB answers the same'

# --- SQLite's SQL ---

is "$(q "INSERT OR REPLACE INTO kv(k, v) VALUES ('now', NOW()), ('it\\'s', @@autocommit);
	SELECT length(v) FROM kv WHERE k = 'now'; SELECT v FROM kv WHERE k = 'it''s'")" $'19\n1' \
	'INSERT OR REPLACE, with escapes, functions and variables of MySQL'
is "$(q "INSERT INTO kv VALUES ('a', 1) ON CONFLICT(k) DO UPDATE SET v = excluded.v RETURNING k, v")" $'a\t1' \
	'ON CONFLICT and RETURNING'
is "$(q "SELECT value FROM json_each('[3,4]'); SELECT rowid, typeof(v) FROM kv WHERE k = 'a';
	SELECT date('2024-01-31', '+1 day'), max(1, 2), printf('%03d', 7)")" \
	$'3\n4\n5\tinteger\n2024-02-01\t2\t007' 'functions and tables of SQLite'
is "$(q "SELECT \"k\" FROM \"kv\" WHERE [v] == 1 AND k = 'a'; PRAGMA user_version")" $'a\n0' 'names in its quotes, PRAGMA'
is "$(q "SET NAMES utf8mb4 COLLATE utf8mb4_unicode_ci; SELECT 'a' = 'A';
	SELECT SUBSTR(k, 1, 1) = 'A', CONCAT(k, '') = 'a' FROM kv WHERE k = 'a'")" $'1\n0\t1' \
	"the session's collation does not take the place of their columns'"

run_is 0 'SQLite takes any names' d sql -e \
	"CREATE TABLE imported(\"\" TEXT, \"$(printf 'x%.0s' {1..80})\" TEXT, \"n \" INT)"
is "$(q "INSERT INTO imported VALUES (1, 2, 3); SELECT * FROM imported; SHOW TABLES LIKE 'imp%'; DROP TABLE imported")" \
	$'1\t2\t3\nimported' 'and so do MySQL'\''s clients'

# --- a definition of MySQL's ---

run_is 0 'the release made ON UPDATE CURRENT_TIMESTAMP so' d sql -e \
	'CREATE TABLE seen(id INTEGER PRIMARY KEY, n INT, at TIMESTAMP DEFAULT CURRENT_TIMESTAMP);
	CREATE TRIGGER "seen.at.touch" AFTER UPDATE ON seen WHEN NEW.at IS OLD.at AND NEW.at IS NOT CURRENT_TIMESTAMP
	BEGIN UPDATE seen SET at = CURRENT_TIMESTAMP WHERE rowid = NEW.rowid; END'
is "$(q "INSERT INTO seen VALUES (1, 1, '2024-01-01 00:00:00'); SHOW COLUMNS FROM seen LIKE 'at'; ALTER TABLE seen FORCE;
	UPDATE seen SET n = 2; SELECT at > '2025' FROM seen; DROP TABLE seen")" \
	$'at\ttimestamp\tYES\t\tcurrent_timestamp()\ton update current_timestamp()\n1' 'and it stays'

like "$(q 'ALTER TABLE ev MODIFY txt VARCHAR(50)')" '1235 .*FORCE' 'other types need it'
like "$(q 'ALTER TABLE ev FORCE')" "1292 .*'yesterday' for column .*at. at row 2" 'a value that does not fit is told'
is "$(q 'SELECT at FROM ev WHERE id = 2')" yesterday 'and nothing is changed'
q "UPDATE ev SET at = '2024-1-2', n = NULL WHERE id = 2"
like "$(q 'ALTER TABLE ev FORCE')" "1265 .*'txt' at row 2" 'nor is a text cut'
is "$(q 'ALTER TABLE ev MODIFY txt VARCHAR(50), FORCE; SELECT at, price, txt FROM ev WHERE id < 3')" \
	$'2024-01-02 03:04:05\t1.50\tabc\n2024-01-02 00:00:00\t2.00\tlonger than five' 'values get their forms'
like "$(q "INSERT INTO ev(id, at) VALUES (9, 'tomorrow')")" '1292 ' 'from then on its types hold'
like "$(q 'INSERT INTO ev(id, price) VALUES (9, 5000)')" '4025 ' 'and its checks, as before'
is "$(q 'ALTER TABLE orders FORCE; ALTER TABLE users FORCE; ALTER TABLE wr2 FORCE; DELETE FROM users WHERE id = 1;
	SELECT id, user_id FROM orders')" $'3\t2' 'foreign keys lead to the same rows'
is "$(q "INSERT INTO orders(user_id, total) VALUES (2, '1.5'); SELECT id, total FROM orders WHERE id > 3")" \
	$'4\t1.50' 'rows are numbered on'

must_write "CREATE TABLE loose(id INTEGER, r REAL, s TEXT); INSERT INTO loose VALUES (2, 9.5, 'a'), (10000000000, 10.25, 'b')"
is "$(q 'CREATE TABLE copied AS SELECT * FROM loose; SELECT MAX(id), MAX(r), MAX(s) FROM copied')" \
	$'10000000000\t10.25\tb' 'in a copy of such a table, numbers stay numbers'
must_write 'CREATE TABLE huge(n NUMERIC); INSERT INTO huge VALUES (9007199254740993)'
like "$(q 'CREATE TABLE rounded AS SELECT * FROM huge')" '1264 .*CAST' 'and none is rounded'
is "$(q 'CREATE TABLE rounded AS SELECT CAST(n AS SIGNED) n FROM huge; SELECT * FROM rounded')" 9007199254740993 \
	'the remedy works'
is "$(q 'CREATE TABLE declared (n DOUBLE) SELECT n FROM huge; SELECT n = 9007199254740992e0 FROM declared')" 1 \
	'a column that is declared DOUBLE rounds, as in MySQL'

# --- columns that SQLite's SQL adds to a table of MySQL's ---
q 'CREATE TABLE mixed (id INT PRIMARY KEY, a INT, CHECK (a > 0)); INSERT INTO mixed VALUES (1, 1)'
must_write "ALTER TABLE mixed ADD n INTEGER NOT NULL DEFAULT 3 CHECK (n IN (3, 4)); ALTER TABLE mixed ADD free;
	ALTER TABLE mixed ADD [t,] TEXT DEFAULT 'a,)'"
id=1
for change in 'ADD KEY (a)' "COMMENT 'c'" 'ADD z INT FIRST' 'MODIFY a BIGINT' 'DROP z' 'RENAME COLUMN free TO f' \
	FORCE; do
	id=$((id + 1))
	is "$(q "ALTER TABLE mixed $change; INSERT INTO mixed (id) VALUES ($id);
		SELECT COUNT(*), n, typeof(n), \`t,\` FROM mixed GROUP BY 2, 3, 4")" "$id"$'\t3\tinteger\ta,)' \
		"their values, types and defaults outlast $change"
done
like "$(q 'UPDATE mixed SET n = 5')" '4025 ' 'and so do their checks'
like "$(q "ALTER TABLE mixed ALTER n SET DEFAULT '4'")" '1235 .*MODIFY' 'a change that would not take effect is rejected'
convert='ALTER TABLE mixed CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci'
like "$(q "$convert")" "1235 .*'f'.*MODIFY" 'so is a new collation for those that hold text'
is "$(q "ALTER TABLE mixed MODIFY f TEXT, MODIFY \`t,\` VARCHAR(9) DEFAULT 'a,)'; $convert;
	SELECT COUNT(*), n, typeof(n) FROM mixed WHERE \`t,\` = 'A,)' GROUP BY 2, 3")" "$id"$'\t3\tinteger' \
	'after MODIFY it takes effect, and leaves the numbers alone'
is "$(q 'ALTER TABLE mixed MODIFY n SMALLINT DEFAULT 5; INSERT INTO mixed (id) VALUES (99); SELECT DISTINCT n FROM mixed ORDER BY n')" \
	$'3\n5' 'MODIFY gives them a MySQL definition'

python_checks sqlite_tables.py
PYTHONPATH=$ROOT/tests/e2e/sqlfuzz python_checks storage_classes.py

finish

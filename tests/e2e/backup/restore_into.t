#!/bin/bash
# restore --into observes the rules that only MySQL's dialect enforces, and keeps full-text indexes right.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1
port=$(sed -n 's/^mysql = .*://p' "$C/node1/agent.ini")

my() { # STATEMENTS
	run mariadb --no-defaults --skip-ssl --default-character-set=utf8mb4 -h 127.0.0.1 -P "$port" -u root -N -B main -e "$1"
	[ "$code" = 0 ] || give_up "this succeeds: $1"
}
rows_are() { # QUERY ROWS NAME
	my "$1"
	is "$(tr '\t\n' ': ' <<<"$out")" "$2 " "$3"
}
into() { # TABLE [FLAG...]
	d restore "$WORK/main.db" --into main --table "$@"
}

CI='COLLATE utf8mb4_general_ci'
my "CREATE TABLE users(id INT PRIMARY KEY, email VARCHAR(40) $CI UNIQUE);
	INSERT INTO users VALUES(1, 'josé'), (2, 'MÜLLER'), (3, 'pad '), (4, 'free'), (5, NULL), (6, 'zoë'), (7, 'åsa');
	CREATE TABLE words(w VARCHAR(9) $CI PRIMARY KEY); INSERT INTO words VALUES('é'), ('x');
	CREATE TABLE keyless(n INT, p TEXT $CI, UNIQUE(n, p(2))); INSERT INTO keyless VALUES(1, 'éa1'), (2, 'éa1');
	CREATE TABLE later(id INT PRIMARY KEY, s VARCHAR(9) $CI); INSERT INTO later VALUES(1, 'é'), (2, 'e');
	CREATE TABLE checked(id INT PRIMARY KEY, s VARCHAR(9), CHECK(s REGEXP 'a')); INSERT INTO checked VALUES(1, 'bad');
	CREATE TABLE hashed(id INT PRIMARY KEY); INSERT INTO hashed VALUES(1);
	CREATE VIEW lost AS SELECT 1"
must_write "CREATE TABLE doc(id INTEGER PRIMARY KEY, b); CREATE TABLE audit(id);
	CREATE VIRTUAL TABLE search USING fts5(b, content=doc, content_rowid=id);
	CREATE TRIGGER added AFTER INSERT ON doc BEGIN INSERT INTO search(rowid, b) VALUES(new.id, new.b); END;
	CREATE TRIGGER removed AFTER DELETE ON doc BEGIN
		INSERT INTO search(search, rowid, b) VALUES('delete', old.id, old.b); END;
	CREATE TRIGGER audited AFTER INSERT ON doc BEGIN INSERT INTO audit VALUES(new.id); END;
	INSERT INTO doc VALUES(1, 'apple'), (2, 'pear')"
run_is 0 'a backup is made' d backup "$WORK/main.db"

my 'DROP VIEW lost'
run d restore "$WORK/main.db" --into main
like "$err" 'not compared or restored: search' 'a skipped full-text table is named'
like "$err" 'not restored: lost' 'and so is a dropped view'

# --- unique keys that ignore accents ---

my "DELETE FROM users WHERE id < 6; UPDATE users SET email = 'other' WHERE id = 6; UPDATE users SET email = 'asa' WHERE id = 7;
	INSERT INTO users VALUES(11, 'jose'), (12, 'müller'), (13, 'pad'), (15, NULL), (16, 'zoe');
	UPDATE words SET w = 'E' WHERE w = 'é'; DELETE FROM words WHERE w = 'x';
	DELETE FROM keyless; INSERT INTO keyless VALUES(1, 'EA2');
	DELETE FROM later; ALTER TABLE later ADD UNIQUE(s)"
run_is 1 'rows whose unique value is taken in another spelling are reported' into users --overwrite --yes
like "$err" '3 rows of users could not be restored' 'with their number'
rows_are 'SELECT * FROM users WHERE id < 10 ORDER BY id' '4:free 5:NULL 6:other 7:åsa' 'only the others are written'
run_is 1 'the same holds for a primary key' into words
rows_are 'SELECT w FROM words ORDER BY w' 'E x' 'whose live row stays alone'
run_is 1 'for a prefix in a table without one' into keyless
rows_are 'SELECT * FROM keyless ORDER BY n' '1:EA2 2:éa1' 'where all parts of the key count'
run_is 1 'and for a newer key' into later
rows_are 'SELECT * FROM later' '1:é' 'among the restored rows'

# --- checks and defaults ---

my 'DELETE FROM checked; ALTER TABLE checked ADD CHECK(id > 0), ADD n INT DEFAULT (1 + 1)'
run_is 0 'old checks, and rules that SQLite evaluates, are no obstacle' into checked
rows_are 'SELECT * FROM checked' '1:bad:2' 'the row gets the default'
my "DELETE FROM checked; ALTER TABLE checked ADD CHECK(s REGEXP '^ok');
	DELETE FROM hashed; ALTER TABLE hashed ADD h VARCHAR(40) DEFAULT (SHA1(id))"
run_is 8 'a new check that it cannot evaluate is refused' into checked
like "$err" 'the new CHECK .*regexp.* alter the table there' 'with a remedy'
run_is 8 'and so is a default that reads the row' into hashed
rows_are 'SELECT id FROM checked UNION ALL SELECT id FROM hashed UNION ALL SELECT 0' 0 'nothing is written'
my "ALTER TABLE hashed MODIFY h VARCHAR(40) DEFAULT (SHA1('a'))"
run_is 0 'a default with a function of MySQL is no obstacle' into hashed
rows_are 'SELECT LEFT(h, 8) FROM hashed' 86f7e437 'the row gets its value'

# --- full-text indexes ---

must_write 'DELETE FROM doc WHERE id = 1'
run_is 0 'a row of an indexed table is restored' into doc
holds 'the index finds it' sql_gives 1 "SELECT rowid FROM search('apple')"
holds 'and is intact' sql "INSERT INTO search(search, rank) VALUES('integrity-check', 1)"
holds 'other triggers have not run' sql_gives 2 'SELECT count(*) FROM audit'
must_write "DELETE FROM doc WHERE id = 1; DROP TRIGGER added; CREATE TRIGGER mixed AFTER INSERT ON doc BEGIN
	INSERT INTO search(rowid, b) VALUES(new.id, new.b); INSERT INTO audit VALUES(new.id); END"
run_is 8 'a trigger that also does something else needs a decision' into doc
like "$err" 'Without --run-triggers.* mixed' 'which is explained'
finish

#!/bin/bash
# restore --into observes the rules that only MySQL's dialect enforces, converts values as ALTER TABLE did,
# and keeps full-text indexes right.
# Needs: mariadb sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1
wait_for 60 log_has 1 'feature level [5-9]'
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
	CREATE TABLE stamped(id INT PRIMARY KEY, s VARCHAR(9), a DATETIME ON UPDATE NOW(), b DATETIME ON UPDATE NOW());
	INSERT INTO stamped VALUES(1, 'a', '2001-01-01', '2002-01-01'), (2, 'a', '2001-01-01', '2002-01-01');
	CREATE TABLE computed(id INT PRIMARY KEY, v INT, g INT AS (v * 2) STORED); INSERT INTO computed(id, v) VALUES(1, 1);
	CREATE TABLE prices(id INT PRIMARY KEY, v DECIMAL(10,3));
	INSERT INTO prices WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 600)
		SELECT i + j, i + j + 0.449 FROM n, (SELECT 0 AS j UNION SELECT 600) x;
	CREATE VIEW lost AS SELECT 1"
must_write "CREATE TABLE doc(id INTEGER PRIMARY KEY, b); CREATE TABLE audit(id);
	CREATE VIRTUAL TABLE search USING fts5(b, content=doc, content_rowid=id);
	CREATE TRIGGER added AFTER INSERT ON doc BEGIN INSERT INTO search(rowid, b) VALUES(new.id, new.b); END;
	CREATE TRIGGER removed AFTER DELETE ON doc BEGIN
		INSERT INTO search(search, rowid, b) VALUES('delete', old.id, old.b); END;
	CREATE TRIGGER audited AFTER INSERT ON doc BEGIN INSERT INTO audit VALUES(new.id); END;
	INSERT INTO doc VALUES(1, 'apple'), (2, 'pear')"
must_write "CREATE TABLE legacy(/*my1 CREATE TABLE legacy(id INT NOT NULL, s VARCHAR(9) $CI, PRIMARY KEY(id), UNIQUE KEY s(s))*/
	id INTEGER PRIMARY KEY, s TEXT COLLATE NOCASE, UNIQUE(s)); INSERT INTO legacy VALUES(1, 'josé'), (2, 'free'), (3, 'x')"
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
run_is 1 'a row that violates a new check with a function of MySQL fails the restore' into checked
like "$err" 'no rows were restored.*-d restores.*CHECK constraint failed' 'with the reason'
run_is 8 'a default that reads the row is refused' into hashed
like "$err" 'the default of the new column h.* alter the table there' 'with a remedy'
rows_are 'SELECT id FROM checked UNION ALL SELECT id FROM hashed UNION ALL SELECT 0' 0 'nothing is written'
my 'ALTER TABLE hashed ALTER h DROP DEFAULT'
run_is 8 'also if that default has since been dropped' into hashed
my "ALTER TABLE hashed DROP h; ALTER TABLE hashed ADD h VARCHAR(40) DEFAULT (SHA1('a'))"
run_is 0 'a default with a function of MySQL is no obstacle' into hashed
rows_are 'SELECT LEFT(h, 8) FROM hashed' 86f7e437 'the row gets its value'

my "ALTER TABLE stamped ADD CHECK(s REGEXP '^[ab]'); UPDATE stamped SET s = 'b', a = a"
run_is 0 'rows that satisfy a new check are written' into stamped --overwrite --yes
rows_are 'SELECT DISTINCT s, YEAR(a), YEAR(b) FROM stamped' 'a:2001:2002' 'with their own timestamps'
my 'ALTER TABLE stamped ADD g VARCHAR(40) AS (SHA1(s)) STORED; DELETE FROM stamped WHERE id = 1'
run_is 8 'which an overwrite cannot keep while it computes a new generated column' into stamped --overwrite --yes
run_is 0 'a missing row is inserted' into stamped
rows_are 'SELECT YEAR(a), LEFT(g, 4) FROM stamped WHERE id = 1' 2001:86f7 'with both'
my "ALTER TABLE computed MODIFY g INT AS (v * 3) STORED; UPDATE computed SET v = 5"
run_is 0 'a row is overwritten after its generated column has changed' into computed --overwrite --yes
rows_are 'SELECT v, g FROM computed' 1:3 'which follows the new expression'

my 'DELETE FROM later; ALTER TABLE later ADD n INT; ALTER TABLE later MODIFY n INT NOT NULL DEFAULT 5, DROP KEY s'
run_is 0 'a column was added with NULL, which it no longer accepts' into later
rows_are 'SELECT DISTINCT n FROM later' 5 'so it gets the current default'
my "ALTER TABLE later ALTER n DROP DEFAULT; UPDATE later SET s = 'x'"
run_is 0 'an overwrite needs no default' into later --overwrite --yes
my 'DELETE FROM later'
run_is 8 'but a missing row does' into later
like "$err" 'the new column n is NOT NULL and has no default' 'which is explained'

my 'ALTER TABLE words ADD size INT AS (CHAR_LENGTH(w)) STORED; ALTER TABLE words MODIFY size INT; DELETE FROM words'
run_is 8 'a new column that was generated for a while is refused' into words
like "$err" 'the new column size was generated.* alter the table there' 'with a remedy'
my "ALTER TABLE words DROP size; ALTER TABLE words ADD token CHAR(36) NOT NULL;
	ALTER TABLE words MODIFY token CHAR(36) NOT NULL DEFAULT (UUID()) UNIQUE"
run_is 0 'a new column has become unique' into words
rows_are 'SELECT LENGTH(token) FROM words' '36 36' 'so the rows get its default, not the value that it was added with'

# --- tables of format 1, where only MySQL clients are held to such rules ---

my "DELETE FROM legacy WHERE id < 3"
run d search wal table:main.legacy limit:1 -o json
deleted=$(j '$_->{matches}[0]{position}')
my "INSERT INTO legacy VALUES(4, 'jose')"
run_is 1 'a unique value in another spelling is noticed' into legacy
rows_are 'SELECT s FROM legacy ORDER BY id' 'free x jose' 'and only its row is skipped'
run d undo "$deleted" -d main --yes
expect_failure 'an undo compares such keys as SQLite does' \
	rows_are 'SELECT s FROM legacy ORDER BY id' 'free x jose' 'an undo skips it too'
my "DELETE FROM legacy; ALTER TABLE legacy ADD CHECK(s REGEXP '^ok')"
run_is 8 'a new check that it cannot evaluate is refused' into legacy
like "$err" 'the new CHECK .*regexp.* alter the table there' 'with a remedy'

# --- changed types ---

PRICES='SELECT count(*), min(v - id), max(v - id) FROM prices'
ROUND_TWICE='ALTER TABLE prices MODIFY v DECIMAL(10,2); ALTER TABLE prices MODIFY v DECIMAL(10,1)'
my "DELETE FROM prices WHERE id > 1; $ROUND_TWICE"
run_is 0 'many rows are converted' into prices
is "$err" '' 'without a warning'
rows_are "$PRICES" '1200:0.5:0.5' 'by each ALTER TABLE in turn, like the row that stayed'
my 'DELETE FROM prices WHERE id > 700; ALTER TABLE prices MODIFY v DECIMAL(4,1)'
run_is 8 'a value that no longer fits is found among many' into prices
rows_are "$PRICES" '700:0.5:0.5' 'and nothing is written'
my 'INSERT INTO prices SELECT id + 999, 0 FROM prices WHERE id <= 201'
run_is 0 'unless its row is not needed' into prices
rows_are "$PRICES WHERE id < 1000" '999:0.5:0.5' 'the values beside it are converted'

UNKNOWN='warning: the history of prices .* is not known'
my 'CREATE DATABASE other; CREATE TABLE other.prices(id INT PRIMARY KEY, v DECIMAL(10,1))'
run_is 0 'another namespace has no history for the file' d restore "$WORK/main.db" --into other --table prices
like "$err" "$UNKNOWN" 'which is said'
rows_are 'SELECT v FROM other.prices WHERE id = 1' 1.4 'the values are converted directly'

my "CREATE TABLE choices(id INT PRIMARY KEY, v ENUM('2', '1')); INSERT INTO choices VALUES(1, '2'), (2, '2')"
must backup "$WORK/early.db"
my "ALTER TABLE choices MODIFY v INT; ALTER TABLE choices MODIFY v ENUM('x', 'y')"
must backup "$WORK/late.db"
my 'DELETE FROM choices WHERE id = 1'
run_is 0 'a backup is brought forward past ALTER TABLE' d restore "$WORK/early.db" --into main --table choices \
	--until "$(sqlite3 "$WORK/late.db" 'SELECT seq FROM drover_backup')"
rows_are 'SELECT count(*), count(DISTINCT v) FROM choices' 2:1 'whose conversions are not made twice'

my "CREATE TABLE swapped(id INT PRIMARY KEY, a INT, b INT); INSERT INTO swapped VALUES(1, 10, 20)"
must backup "$WORK/unswapped.db"
my "ALTER TABLE swapped RENAME COLUMN a TO b, RENAME COLUMN b TO a"
must backup "$WORK/swapped.db"
my 'DELETE FROM swapped'
run_is 0 'a backup is brought forward past a swap of names' d restore "$WORK/unswapped.db" --into main --table swapped \
	--until "$(sqlite3 "$WORK/swapped.db" 'SELECT seq FROM drover_backup')"
rows_are 'SELECT a, b FROM swapped' 20:10 'which is not made twice either'

my "CREATE TABLE twice(id INT PRIMARY KEY, s INT, a DATETIME ON UPDATE NOW(), b DATETIME ON UPDATE NOW());
	INSERT INTO twice VALUES(1, 1, '2001-01-01', '2002-01-01'); UPDATE twice SET s = 2, a = a"
run d search wal table:main.twice op:update -o json
run_is 0 'an update of one of two timestamps is undone' d undo "$(j '$_->{matches}[0]{position}')" -d main --yes
rows_are 'SELECT s, YEAR(a), YEAR(b) FROM twice' 1:2001:2002 'and both are as before'

my "CREATE TABLE shifted(id INT PRIMARY KEY, a INT UNIQUE); INSERT INTO shifted VALUES(1, 1), (2, 2);
	CREATE TABLE owner(id INT PRIMARY KEY, n INT UNIQUE); INSERT INTO owner VALUES(1, 2), (2, 1);
	CREATE TABLE owned(id INT PRIMARY KEY, o INT, FOREIGN KEY(o) REFERENCES owner(id) ON DELETE CASCADE);
	INSERT INTO owned VALUES(1, 1), (2, 2)"
must backup "$WORK/keys.db"
from_keys() { d restore "$WORK/keys.db" --into main --table "$@"; }
my 'UPDATE shifted SET a = a - 1 ORDER BY a'
run_is 0 'a dry run counts different rows' from_keys shifted --overwrite -n
like "$out" '2 rows are different .* would be overwritten' 'and says what --overwrite does to them'
run_is 1 'a row that cannot be overwritten is a failure' from_keys shifted --overwrite --yes
like "$err" '1 row of shifted still differs: .* violate a key' 'with its cause'
my 'DROP TABLE owned; RENAME TABLE owner TO holder'
run_is 8 'a table is not recreated if its parent was renamed' from_keys owned
like "$err" 'names owner, which is now called holder' 'which is explained'
my 'RENAME TABLE holder TO owner; ALTER TABLE owner RENAME COLUMN id TO n, RENAME COLUMN n TO id'
run_is 8 'nor if its foreign key would refer to another column' from_keys owned
my 'ALTER TABLE owner RENAME COLUMN id TO n, RENAME COLUMN n TO id'
run_is 0 'until the old names are back' from_keys owned
rows_are 'DELETE FROM owner WHERE id = 1; SELECT * FROM owned' 2:2 'and then the right row cascades'
my 'DROP TABLE owned; ALTER TABLE owner DROP PRIMARY KEY, DROP id; ALTER TABLE owner RENAME COLUMN n TO id'
run_is 8 'nor is it recreated if another column has taken the name of a dropped one' from_keys owned
like "$err" 'names id, which no longer exists' 'which is explained'
my 'DROP TABLE owner; RENAME TABLE shifted TO owner'
run_is 8 'or another table of the file' from_keys owned
like "$err" 'names owner, which no longer exists' 'which is explained'
my 'CREATE TABLE other.owner(n INT PRIMARY KEY)'
run_is 8 'in another namespace, the referenced column must exist' d restore "$WORK/keys.db" --into other -t owned
my 'ALTER TABLE other.owner ADD id INT UNIQUE; INSERT INTO other.owner VALUES(1, 2), (2, 1)'
run_is 0 'and is found by its name' d restore "$WORK/keys.db" --into other -t owned
like "$err" 'warning: the columns of owner have changed, .* foreign key of owned' 'with a warning if it has moved'

my "CREATE TABLE totals(id INT PRIMARY KEY, total INT); CREATE TABLE items(id INT PRIMARY KEY, n INT);
	CREATE TRIGGER counted AFTER INSERT ON items FOR EACH ROW UPDATE totals SET total = total + NEW.n;
	INSERT INTO totals VALUES(1, 0); INSERT INTO items VALUES(1, 5)"
must backup "$WORK/totals.db"
my 'DELETE FROM items; UPDATE totals SET total = 0'
run_is 1 'a trigger that changes an overwritten row again is a failure' \
	d restore "$WORK/totals.db" --into main -t totals -t items --overwrite --run-triggers --yes
like "$err" '1 row of totals still differs: .* triggers' 'with its cause'

must backup enable "$WORK/repository"
my 'UPDATE computed SET v = 15; DELETE FROM computed'
run d search wal table:main.computed op:delete -o json
deleted=$(j '$_->{matches}[0]{position}')
my "ALTER TABLE computed DROP g, MODIFY v DECIMAL(5,2); ALTER TABLE computed MODIFY v VARCHAR(9)"
run_is 0 'the continuous backup has the versions of tables too' d restore --before "$deleted" --into main -t computed --yes
rows_are 'SELECT v FROM computed' 15.00 'so its rows take each step'

my "DELETE FROM prices; ALTER TABLE prices MODIFY v DECIMAL(10,1)"
must_write "$(printf 'ALTER TABLE prices RENAME v TO w; ALTER TABLE prices RENAME w TO v;%.0s' {1..100})"
run_is 0 'only the last changes of a table are kept' into prices
like "$err" "$UNKNOWN" 'so an older file gets the warning too'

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

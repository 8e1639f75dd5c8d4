#!/bin/bash
# What drover export reads from the cluster's log: stored values, the order of rows, and schema changes.
# needs: mariadb mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$ROOT/tests/e2e/migrate/migrate.sh"

same() { # NAME QUERY
	must_on_cluster "$2" app --binary-as-hex
	is "$(on_server "$2" app --binary-as-hex)" "${said:-some rows}" "$1"
}
catch_up() { must export "$URL/app,other"; }
refuses() { # NAME REGEX
	run d export "$URL/other"
	like "$code $err" "^8 .*$2" "$1"
}
copy_again() { must export "$URL/other" --restart; }

start_server --event-scheduler=ON
start_mysql_cluster 1 --shards 2
must config set store.online_rows=100
must_on_server "CREATE USER IF NOT EXISTS root@'%'; GRANT ALL ON *.* TO root@'%'; CREATE USER ann; GRANT ALL ON *.* TO ann"
must_on_cluster 'CREATE DATABASE app; CREATE DATABASE other; CREATE TABLE other.t(id INT PRIMARY KEY)'
catch_up

# --- values ---

must_on_cluster - app <<'SQL'
CREATE TABLE v(u BIGINT UNSIGNED, keyed DECIMAL(40, 10), spilled DECIMAL(20, 2), price DECIMAL(8, 2), b BIT(64),
  f FLOAT, fixed FLOAT(7, 3), d DOUBLE, y YEAR, at DATETIME(3), ts TIMESTAMP NULL, span TIME(2), bin BINARY(3), l VARCHAR(9) CHARSET latin1,
  e ENUM('red', 'it''s'), s SET('a', 'b'), j JSON, g POINT, tx TEXT, n INT, twice INT AS (n * 2));
SET time_zone = '+02:00';
INSERT INTO v VALUES
  (18446744073709551615, -123456789012345678901234567890.0123456789, 123456789012345678.91, 0.3, ~0,
   0.1, 1.234, 1e-300, 2155, '2020-01-02 03:04:05.678', '2020-01-01 01:00', '-838:00:00.5', x'00ff', 'ä€',
   'it''s', 'a,b', '{"a": [1, 2.5]}', POINT(1, 2), '😀\0\\', 1, DEFAULT),
  (0, 0, -1, 5, 5, 16777217, 0, 3, 0, NULL, NULL, 0, '', '', 'red', '', 'null', NULL, '', 2, DEFAULT);
SET sql_mode = '';
INSERT INTO v(e, at, n) VALUES('none', 0, 3), (NULL, NULL, 4);
UPDATE v SET n = n + 10;
DELETE FROM v WHERE n = 14;
SQL
must_write "INSERT INTO v(u, keyed, price, f, at, e, s, j, n) VALUES(x'fffffffffffffffe', -1.5, 0.1 + 0.2, 0.7,
	'2020-01-01T12:00:00+02:00', 'RED', 'b,a', '{\"b\":1,\"a\":2}', 20.4)" -d app
catch_up
same 'values of all forms arrive, also from other protocols, and find rows without a key' \
	"SET time_zone = '+00:00'; SELECT u, keyed, spilled, price, HEX(b), CAST(f AS DOUBLE), fixed, d, y + 0, at, ts, span, bin, l,
	e, s, CAST(j AS CHAR), ST_AsText(g), tx, n, twice FROM v ORDER BY n"

# --- the order of rows ---

must_on_cluster - app <<'SQL'
CREATE TABLE p(id INT AUTO_INCREMENT PRIMARY KEY, pos BIGINT UNSIGNED UNIQUE, name VARCHAR(5) NOT NULL UNIQUE,
  at DATETIME(6) ON UPDATE NOW(6));
CREATE TABLE c(id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p(id) ON UPDATE CASCADE ON DELETE CASCADE);
INSERT INTO p(pos, name) VALUES(1, 'a'), (2, 'b'), (3, 'c'), (18446744073709551610, 'd');
INSERT INTO c VALUES(1, 1), (2, 2), (3, 3);
UPDATE p SET id = id + 1 ORDER BY id DESC;
REPLACE INTO p(id, pos, name) VALUES(9, 1, 'b');
CREATE TABLE shifted(id INT PRIMARY KEY, pos BIGINT UNSIGNED UNIQUE);
INSERT INTO shifted VALUES(1, 1), (2, 2), (3, 18446744073709551610);
CREATE TRIGGER cut BEFORE INSERT ON p FOR EACH ROW SET NEW.name = UPPER(LEFT(NEW.name, 2));
CREATE TRIGGER child AFTER INSERT ON p FOR EACH ROW INSERT INTO c VALUES(NEW.id, NEW.id);
BEGIN; INSERT INTO p(name) VALUES('kept'); SAVEPOINT s; DELETE FROM p; ROLLBACK TO s; COMMIT;
SQL
must_write "INSERT INTO p(name) VALUES('xyz'); UPDATE p SET pos = 7 WHERE name = 'c'" -d app
must_on_cluster "BEGIN; INSERT INTO p(name) VALUES('first');
	system $DROVER -c $C/cluster.ini sql -d app -e \"INSERT INTO p(name) VALUES('next')\"
	UPDATE p SET pos = 8 WHERE name = 'FI'; COMMIT" app
# Only the older rules move keys out of their range and back.
must config set transactions.mysql_compat=no transactions.mysql_defaults=no
must_on_cluster 'UPDATE shifted SET id = id + 1 ORDER BY id DESC; UPDATE shifted SET pos = pos + 1 ORDER BY pos DESC;
	CREATE PROCEDURE callers() SELECT 1' app
must config set transactions.mysql_compat=8.4 transactions.mysql_defaults=yes
run d wal all -d app -o json --from 1
like_without "$out" '"id":-46116860184' 'origin' 'the feed has keys out of range, and no origins'
catch_up
same 'shifted keys, REPLACE, cascades, triggers and interleaved transactions' \
	'SELECT * FROM p ORDER BY id; SELECT * FROM c ORDER BY id; SELECT * FROM shifted ORDER BY id'

# --- schema changes ---

must_on_cluster - app --comments <<'SQL'
CREATE TABLE big(PRIMARY KEY (id)) WITH RECURSIVE n(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < 400)
  SELECT id, CAST(REPEAT(MD5(id), 1600) AS CHAR) AS body FROM n;
UPDATE big SET body = LEFT(body, 9);
SET time_zone = '-03:00', sql_mode = 'ANSI_QUOTES';
ALTER TABLE "big" ADD made DATETIME(6) DEFAULT NOW(6) FIRST, ADD word CHAR(1) CHARSET utf8mb4 DEFAULT 'ß';
CREATE INDEX made ON big(made);
CREATE TABLE zoned(id INT, ts TIMESTAMP DEFAULT '2020-01-01 00:00:00');
SET sql_mode = DEFAULT;
CREATE TABLE alike LIKE shifted;
CREATE TABLE IF NOT EXISTS alike SELECT 1 AS x;
INSERT INTO alike VALUES(1, 1); TRUNCATE alike; INSERT INTO alike VALUES(2, 2);
RENAME TABLE alike TO x, shifted TO alike, x TO shifted;
CREATE TEMPORARY TABLE zoned SELECT 1 AS a;
ALTER TABLE zoned ADD b INT FIRST, MODIFY a TEXT; TRUNCATE zoned; INSERT INTO zoned VALUES(1, 2);
CREATE TABLE from_temporary SELECT * FROM zoned;
CREATE TABLE dropped(a INT); DROP TABLE zoned, dropped; DROP TABLE IF EXISTS dropped;
CREATE TEMPORARY TABLE left_over(id INT AUTO_INCREMENT PRIMARY KEY, a CHAR(1) UNIQUE, b INT AS (a + 1)) AUTO_INCREMENT = 5;
CREATE TABLE _drover_migration_x(a INT); INSERT INTO _drover_migration_x VALUES(1);
LOCK TABLES p WRITE; UNLOCK TABLES; ANALYZE TABLE p; OPTIMIZE TABLE p;
/*!50001 CREATE ALGORITHM = MERGE */ /*!50013 DEFINER = ann SQL SECURITY INVOKER */ /*!50001 VIEW w AS SELECT 1 AS a */;
ALTER VIEW w AS SELECT id /*!99999 + 1 */ FROM p;
CREATE PROCEDURE widen() ALTER TABLE c ADD note INT DEFAULT 4; CALL widen();
ALTER PROCEDURE widen COMMENT 'once';
CREATE DEFINER = CURRENT_USER FUNCTION unit() RETURNS INT DETERMINISTIC RETURN 1;
PREPARE s FROM 'ALTER TABLE c RENAME COLUMN note TO remark'; EXECUTE s; UPDATE c SET remark = id;
DROP TRIGGER cut;
ALTER DATABASE CHARACTER SET latin1;
SET @n = 2;
CREATE EVENT later ON SCHEDULE EVERY @n DAY STARTS NOW() + INTERVAL @n YEAR DO DELETE FROM c;
CREATE EVENT gone ON SCHEDULE AT NOW() DO INSERT INTO zoned(id) VALUES(1);
CREATE EVENT kept ON SCHEDULE AT NOW() ON COMPLETION PRESERVE DO INSERT INTO zoned(id) VALUES(2);
USE other; ALTER TABLE app.alike ADD z INT DEFAULT 99 REFERENCES p(id); INSERT INTO t VALUES(1);
SQL
wait_for 60 cluster_gives later "SELECT event_name FROM information_schema.events WHERE status = 'ENABLED'"
catch_up
same 'large statements, and an online ALTER TABLE at its own time' "SELECT *, word = 'ss' FROM big ORDER BY id"
same 'rows between schema changes' \
	'SELECT * FROM alike ORDER BY id; SELECT * FROM shifted; SELECT * FROM from_temporary; SELECT * FROM c ORDER BY id;
	SELECT id, UNIX_TIMESTAMP(DEFAULT(ts)) FROM zoned ORDER BY id; SELECT id + unit() FROM w ORDER BY 1; SELECT * FROM other.t'
same 'definers, security and the default collation' \
	"SELECT definer, security_type FROM information_schema.views WHERE table_schema = 'app'; SELECT @@collation_database;
	SELECT routine_name, security_type, routine_comment FROM information_schema.routines WHERE routine_schema = 'app' ORDER BY 1"
is "$(on_server "SHOW TABLES WHERE Tables_in_app IN ('dropped', 'left_over', '_drover_migration_x')" app)" '' \
	'temporary tables and those of a migration stay behind'
run_is 0 'the cutover finds both sides equal' d export "$URL/app" --cutover --watch 0
same 'events keep their schedules, and those that have run are over' \
	"SELECT event_name, status, interval_value, starts FROM information_schema.events ORDER BY 1"

# --- what cannot be delivered ---

must_write 'BEGIN; CREATE INDEX i ON t(id); DROP INDEX i; COMMIT' -d other
refuses "a schema change in SQLite's dialect is refused" "SQLite's dialect"
run_is 0 'and can be skipped' d export "$URL/other" --skip-schema-change "$(grep -o '0:[0-9]*' <<<"$err")"
must_on_server 'ALTER TABLE other.t MODIFY id TINYINT'
must_on_cluster 'INSERT INTO other.t VALUES(2), (1000)'
refuses 'so is a value that does not fit' 'does not fit column t.id'
is "$(on_server 'SELECT * FROM other.t')" 1 'with the rest of its transaction'
copy_again
must_on_cluster 'ALTER TABLE other.t ADD u CHAR(36) DEFAULT (UUID())'
refuses 'a column of random values' UUID
copy_again
must_write "ALTER NAMESPACE other WITH (FEED_ROWS = 'CHANGED')"
must_on_cluster 'DELETE FROM other.t'
refuses 'an entry without whole rows' FEED_ROWS
copy_again
must_on_cluster 'INSERT INTO t(id) VALUES(3); CREATE TRIGGER marks BEFORE INSERT ON t FOR EACH ROW SET NEW.u = 1' other
must backup "$WORK/other.db" -d other
must_on_cluster 'DELETE FROM other.t'
must restore "$WORK/other.db" --into other --table t
expect_failure "the restore drops and creates the table's triggers in SQLite's dialect" \
	run_is 0 'an export follows restore --into' d export "$URL/other"
copy_again
must_on_cluster 'CREATE TABLE child(id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t(id), n INT);
	ALTER TABLE child MODIFY n BIGINT, RENAME TO renamed' other
run_is 0 'a retyped and renamed table keeps its foreign keys' d export "$URL/other" --verify
must_on_cluster 'CREATE TABLE unnamed(n INT PRIMARY KEY CHECK (n > 0)); RENAME TABLE unnamed TO moved;
	ALTER TABLE moved DROP CONSTRAINT moved_chk_1' other
check=(run_is)
[ "$SERVER" != mariadb ] || check=(expect_failure "MariaDB does not rename a table's checks with it" run_is)
"${check[@]}" 0 'an unnamed check is dropped after its table was renamed' d export "$URL/other"
copy_again
must_write "CREATE TABLE notes(body TEXT) WITH (TYPE = 'USER')" -d other
refuses 'a per-user table' per-user
must_on_cluster 'DROP DATABASE other; CREATE DATABASE other'
refuses 'and another database of the same name' 'dropped and created again'

finish

#!/bin/bash
# drover_replication_role: triggers do not fire, while rules and foreign keys still act.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$ROOT/tests/e2e/migrate/migrate.sh"

start_mysql_cluster 1
replica() { on_cluster_as_replica "$1" app; }
ORIGIN="SET drover_replication_role = 'origin'" REPLICA="SET drover_replication_role = 'replica'"
OLD="'2001-01-01 00:00:00'"

must_on_cluster - <<SQL
CREATE DATABASE app; USE app;
CREATE TABLE log (what TEXT);
CREATE TABLE t (id INT PRIMARY KEY, v INT NOT NULL, twice INT AS (v * 2), sum INT AS (id + v) STORED,
	at DATETIME DEFAULT $OLD ON UPDATE CURRENT_TIMESTAMP, KEY ((v + 1)), CHECK (v < 1000));
CREATE TABLE child (id INT PRIMARY KEY, t INT, next INT AS (t + 1),
	FOREIGN KEY (t) REFERENCES t (id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TRIGGER bi BEFORE INSERT ON t FOR EACH ROW SET NEW.v = NEW.v + 100;
CREATE TRIGGER bu BEFORE UPDATE ON t FOR EACH ROW SET NEW.v = 100 + (SELECT COUNT(*) FROM log), @fired = 1;
CREATE TRIGGER bd BEFORE DELETE ON t FOR EACH ROW SIGNAL SQLSTATE '45000';
CREATE TRIGGER ai AFTER INSERT ON t FOR EACH ROW INSERT INTO log VALUES (NEW.id);
CREATE TRIGGER ad AFTER DELETE ON child FOR EACH ROW INSERT INTO missing VALUES (1);
DELIMITER //
CREATE TRIGGER au AFTER UPDATE ON t FOR EACH ROW
	WHILE (SELECT COUNT(*) FROM log) < 9 DO INSERT INTO log VALUES ('loop'); END WHILE//
SQL

while IFS='|' read -r wanted statement; do
	is "$(replica "$statement; SELECT GROUP_CONCAT(id, ':', v ORDER BY id),
		MIN(twice = v * 2 AND sum = id + v AND at = $OLD), (SELECT COUNT(*) FROM log), @fired FROM t")" \
		"$wanted"$'\t1\t0\tNULL' "$statement"
done <<SQL
1:1|INSERT INTO t (id, v) VALUES (1, 1)
1:1,2:2,3:3|INSERT INTO t (id, v) VALUES (2, 2), (3, 3)
1:1,2:2,3:3,4:3|INSERT IGNORE INTO t (id, v) SELECT id + 1, v FROM t
1:1,2:2,3:3|DELETE FROM t ORDER BY id DESC LIMIT 1
1:1,2:2,3:4|REPLACE INTO t (id, v) VALUES (3, 4)
1:5,2:2,3:4|UPDATE t SET v = 5, at = $OLD WHERE id = 1
1:6,2:2,3:4|UPDATE t SET v = 6, at = at WHERE v + 1 = 6 LIMIT 1
1:6,2:7,3:4|INSERT INTO t (id, v) VALUES (2, 7) ON DUPLICATE KEY UPDATE v = VALUES(v), at = VALUES(at)
1:6,2:7,3:8|UPDATE t JOIN (SELECT 3 AS id) x USING (id) SET v = 8, at = $OLD
2:6,3:7,4:8|UPDATE t SET id = id + 1, at = $OLD ORDER BY id DESC
2:6,3:9|BEGIN; UPDATE t SET v = 9, at = $OLD WHERE id = 3; DELETE FROM t WHERE id = 4; COMMIT
SQL

like "$(replica 'INSERT INTO t (id, v) VALUES (9, 1000)')" 'ERROR 3819' 'checks apply'
like "$(replica 'INSERT INTO child (id, t) VALUES (1, 77)')" 'ERROR 1452' 'so do foreign keys'
is "$(replica 'INSERT INTO child (id, t) VALUES (1, 2), (2, 3), (3, 3); DELETE FROM child WHERE id = 3;
	DELETE FROM t WHERE id = 2; UPDATE t SET id = 5; SELECT * FROM child')" $'2\t5\t6' 'they cascade'
is "$(replica 'SET foreign_key_checks = 0; DELETE FROM t; SELECT COUNT(*) FROM child')" 1 'unless they are off'

insert() { echo "INSERT INTO t (id, v) VALUES (${1}1, 1); INSERT INTO t (id, v) VALUES (${1}2, 1); SET @i = ${1}3; EXECUTE p USING @i"; }
is "$(replica "PREPARE p FROM 'INSERT INTO t (id, v) VALUES (?, 1)'; $(insert 1); $ORIGIN; $(insert 2); $REPLICA; $(insert 3);
	SELECT GROUP_CONCAT(id) FROM t WHERE v > 100; SELECT GROUP_CONCAT(what) FROM log")" $'21,22,23\n21,22,23' \
	'cached and prepared statements follow the role'
is "$(on_cluster_as_replica - app <<SQL
DELETE FROM log; BEGIN; INSERT INTO t (id, v) VALUES (41, 1);
system "$DROVER" -c "$C/cluster.ini" sql -d app 'INSERT INTO t (id, v) VALUES (42, 1)' >/dev/null 2>&1
INSERT INTO t (id, v) VALUES (43, 1); COMMIT; SELECT * FROM log
SQL
)" 42 "another client's write during a transaction fires its own triggers only"

must_write 'CREATE TRIGGER native AFTER INSERT ON log BEGIN DELETE FROM t; END' -d app
like "$(replica 'INSERT INTO log VALUES (1)')" "ERROR 1235.*cannot disable trigger 'native'" \
	"a trigger in SQLite's dialect stops the write"

must_on_cluster "CREATE USER ann IDENTIFIED BY 'a long password'; GRANT ALL ON *.* TO ann;
	CREATE PROCEDURE app.p() SQL SECURITY DEFINER $REPLICA"
ann() { on_cluster "$1" app -u ann '-pa long password'; }
for statement in "$REPLICA" 'SET @a = 1, @@SESSION.Drover_Replication_Role = 1' 'CALL p()'; do
	like "$(ann "$statement")" 'ERROR 1227' "only for admins: $statement"
done
like "$(ann 'SET STATEMENT drover_replication_role = 1 FOR DELETE FROM t')" 'ERROR 1971' 'not for one statement'
like "$(on_cluster 'SET GLOBAL drover_replication_role = 1')" 'ERROR 1228' 'nor for all sessions'

LISTED="SHOW TABLES LIKE '%migr%'; SELECT COUNT(*) FROM information_schema.columns WHERE table_name LIKE '%migr%'"
is "$(replica "CREATE TABLE _drover_migration (a INT); $LISTED")" $'_drover_migration\n1' "the role lists a migration's tables"
is "$(on_cluster "$LISTED" app)" 0 'other sessions do not'
for statement in 'INSERT INTO _drover_migration VALUES (1)' 'TRUNCATE _drover_migration' 'DROP TABLE _Drover_Migration' \
	'ALTER TABLE _drover_migration ADD b INT' 'RENAME TABLE child TO _drover_migration_2'; do
	like "$(ann "$statement")" 'only an admin may change' "only for admins: $statement"
done
holds 'an admin needs no role to drop them' on_cluster 'DROP TABLE _drover_migration' app

must_on_cluster 'CREATE TABLE n (a INT); INSERT INTO n WITH RECURSIVE r (a) AS
	(SELECT 1 UNION ALL SELECT a + 1 FROM r WHERE a < 150) SELECT a FROM r' app
for setting in transactions.idle_ms transactions.total_ms; do
	must config set $setting 100
done
must config set limits.statement_ms 100
LONG='SELECT COUNT(*) FROM n x, n y, n z WHERE x.a + y.a <> -z.a'
IDLE=$'START TRANSACTION READ ONLY; SELECT MIN(a) FROM n;\nsystem sleep 0.3\nSELECT MAX(a) FROM n;'
like "$(on_cluster - app <<<"$IDLE")" 'ERROR' 'an ordinary snapshot expires'
like "$(on_cluster "$LONG" app)" 'ERROR' 'and an ordinary query is limited'
is "$(on_cluster_as_replica - app <<<"$IDLE $LONG; COMMIT; $LONG")" $'1\n150\n3375000\n3375000' "the role's are not"
is "$(replica "INSERT INTO n $LONG; SELECT MAX(a) FROM n")" 3375000 'its writes get limits.write_ms'

finish

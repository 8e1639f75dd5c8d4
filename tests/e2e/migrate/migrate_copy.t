#!/bin/bash
# The copy of drover import and export: definitions, the snapshot, faults of the target, and guards.
# Needs: mariadbd python3
# shellcheck disable=SC2016 # backquotes are SQL's
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

start_server --event-scheduler=OFF
start_mysql_cluster 3
proxy=$(free_base)
to_server="mariadb --no-defaults -h 127.0.0.1 -P $SERVER_PORT -u root"

disturbed() { # PATTERNS FAULT SCRIPT import|export DATABASE [FLAG...]
	run timeout $((240 * ${E2E_PATIENCE:-1})) /usr/bin/python3 "$ROOT/tests/e2e/migrate/migrate_tripwire.py" "$proxy" "$SERVER_PORT" \
		"$1" "$2" "$3" "$DROVER" -c "$C/cluster.ini" "$4" "mysql://root@127.0.0.1:$proxy/$5?ssl-mode=DISABLED" "${@:6}"
}

# The last command has succeeded with so many restarts, and both sides give the same result.
copied() { # RESTARTS DATABASE QUERY NAME
	is "$code $(grep -c 'starts again' <<<"$err") $(on_cluster "$3" "$2")" "0 $1 $(on_server "$3" "$2" || echo failed)" "$4"
}

# --- definitions ---

must_on_server - --comments <<'SQL'
CREATE DATABASE shop COLLATE latin1_swedish_ci;
USE shop;
SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO', NAMES utf8mb4 COLLATE utf8mb4_unicode_ci;
CREATE TABLE parent(id INT AUTO_INCREMENT PRIMARY KEY, hidden INT INVISIBLE, size ENUM('s', 'l'),
  twice INT AS (hidden * 2) STORED, trail VARCHAR(20) DEFAULT '') AUTO_INCREMENT = 70;
INSERT INTO parent(id, hidden, size) VALUES (0, 1, 's'), (1, 2, 'invalid'), (2, 3, NULL);
CREATE TABLE child(parent INT, FOREIGN KEY (parent) REFERENCES parent(id));
INSERT INTO child VALUES (0), (0), (NULL);
CREATE TABLE `odd ``é'`(b LONGBLOB) ENGINE = MyISAM;
INSERT INTO `odd ``é'` VALUES (REPEAT(x'005c27ff', 500000));
CREATE TRIGGER a BEFORE INSERT ON parent FOR EACH ROW SET NEW.trail = CONCAT(NEW.trail, 'a') -- the last
;
CREATE FUNCTION plus(n INT) RETURNS INT DETERMINISTIC RETURN n + 1;
ALTER DATABASE COLLATE utf8mb4_unicode_ci;
CREATE VIEW z AS SELECT plus(id) AS m FROM parent;
CREATE VIEW m AS SELECT * FROM z;
CREATE SQL SECURITY INVOKER VIEW b AS SELECT SUM(m) AS total FROM m;
CREATE USER ann;
GRANT ALL ON shop.* TO ann;
SET sql_mode = 'PIPES_AS_CONCAT,ANSI_QUOTES,NO_BACKSLASH_ESCAPES', NAMES latin1, time_zone = '+05:00';
DELIMITER //
CREATE DEFINER = ann TRIGGER "for each row" BEFORE INSERT ON parent FOR EACH ROW PRECEDES a
body: BEGIN SET NEW."trail" = NEW.trail || 'b'; END//
DELIMITER ;
CREATE DEFINER = ann PROCEDURE greet() SELECT 'h' || 'i';
CREATE DEFINER = ann EVENT enable ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' COMMENT 'DISABLE' DO DELETE FROM child;
CREATE EVENT paused ON SCHEDULE AT '2037-01-01' DISABLE DO DELETE FROM child;
CREATE EVENT standby ON SCHEDULE AT '2037-01-01' DISABLE ON SLAVE DO DELETE FROM child;
SQL
rows='SELECT id, hidden, size + 0, twice, trail FROM parent ORDER BY id; SELECT * FROM child ORDER BY 1;
	SELECT MD5(b) FROM `odd ``é'"'"'`; SELECT * FROM b; CALL greet(); SELECT @@collation_database'
session='definer, sql_mode, character_set_client, collation_connection'
events="SELECT event_name, LEFT(REPLACE(status, 'SLAVE', 'REPLICA'), 7) FROM information_schema.events ORDER BY 1"
definitions="SHOW TABLES WHERE Tables_in_shop <> '_drover_migration'; SHOW CREATE TABLE parent; SHOW CREATE TABLE child;
	SHOW CREATE VIEW b; SHOW CREATE FUNCTION plus; SHOW CREATE PROCEDURE greet; $events;
	SELECT event_name, time_zone, starts, event_comment, $session FROM information_schema.events ORDER BY 1;
	SELECT trigger_name, action_order, action_statement, database_collation, $session
	FROM information_schema.triggers WHERE trigger_schema = 'shop' ORDER BY 1"
must_on_server "$definitions" shop
original=$said

run d import "$URL/shop" --cutover --quiet-time 0 --watch 0
copied 0 shop "$rows; $events" 'an import has the rows, views, routines and events'

is_guarded() { # NAME
	local insert='BEGIN; INSERT INTO parent(id) VALUES (5); SELECT QUOTE(trail) FROM parent WHERE id = 5; ROLLBACK'
	is "$code $(on_server "$events; $insert; SET @drover_applies = 1; $insert" shop | tr '\t\n' '  ')" \
		"0 enable REPLICA paused DISABLE standby REPLICA 'ba' '' " "$1"
}

disturbed '^DROP TRIGGER => ^DROP TRIGGER' kill : export shop
is "$code" 137 'a return is killed while a trigger is missing'
run d export "$URL/shop"
is_guarded 'the next run guards all triggers and events'
for step in '^INSERT INTO `_drover_migration_journal' '^DROP TRIGGER' '^ALTER DATABASE.*latin1' '^ALTER.* EVENT.* ENABLE'; do
	disturbed "$step" kill : export shop --cutover --watch 0
	is "$code" 137 "a cutover is killed after $step"
done
run d export "$URL/shop" --cutover --watch 0
is "$code$(diff <(echo "$original") <(on_server "$definitions" shop))" 0 'the next one restores the definitions'

must import "$URL/shop" --cutover --quiet-time 0 --watch 0
must_on_server 'DROP DATABASE shop'
run d export "$URL/shop"
is_guarded 'a new copy is guarded'
run d export "$URL/shop" --cutover --watch 0
copied 0 shop "$rows" 'it has the rows'
# The cluster keeps no comment after the end of a body.
is "$(diff <(echo "${original/ -- the last/}") <(on_server "$definitions" shop))" '' 'and the original definitions'

# --- the snapshot ---

must_on_server 'CREATE DATABASE live; USE live; CREATE TABLE a(n INT); CREATE TABLE b(n INT);
	CREATE TABLE log(n INT) ENGINE = MyISAM; INSERT INTO a VALUES (1); INSERT INTO b VALUES (2)'
rows='SELECT * FROM a ORDER BY 1; SELECT * FROM b; SELECT * FROM log'
for change in 'ALTER TABLE b ADD m INT DEFAULT 3; ALTER TABLE a ADD m INT' 'RENAME TABLE a TO x, b TO a, x TO b'; do
	disturbed 'CONSISTENT SNAPSHOT => ^SELECT 1 FROM `live`.`a`' before "$to_server live -e '$change'" import live --restart
	[ "$code" != 0 ] || run d import "$URL/live"
	copied 0 live "$rows" "just after the snapshot: $change"
done
write="$to_server live -e 'SET lock_wait_timeout = 1; INSERT INTO a(n) VALUES (7); INSERT INTO log VALUES (7)'"
disturbed 'CONSISTENT SNAPSHOT => FROM `log`$' before "$write 2>&1 | grep 1205" import live --restart
is "$code" 0 'a MyISAM table is locked until it is copied'
disturbed 'CONSISTENT SNAPSHOT => FROM `a`$' before "$write" import live --restart
is "$code" 0 'and no longer'
run d import "$URL/live"
copied 0 live "$rows" 'writes during the copy arrive once'

must_on_server "SET NAMES latin1; CREATE EVENT accent ON SCHEDULE AT '2037-01-01' DO SET @a = '"$'\xe9'"';
	SET timestamp = 1e9; CREATE EVENT past ON SCHEDULE AT '2010-01-01' DO SET @a = 1" live
run d import "$URL/live" --restart
like "$code $err" '^0 .*live.past has expired' 'an event whose time has passed is reported'
like "$(on_cluster 'SHOW CREATE EVENT accent' live)" "'é'.utf8mb4" 'one from a latin1 session names the character set of its text'

# --- faults of the target ---

must_on_server "CREATE DATABASE big; USE big; CREATE TABLE ten(n INT PRIMARY KEY);
	INSERT INTO ten VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9);
	CREATE TABLE keyed(id INT AUTO_INCREMENT PRIMARY KEY, n INT, m INT, pad TEXT,
		KEY by_n(n), KEY second(m DESC, n) COMMENT 'late', KEY first(m), FOREIGN KEY (n) REFERENCES ten(n));
	INSERT INTO keyed(n, m, pad) SELECT a.n, b.n, REPEAT('x', 40) FROM ten a, ten b, ten c, ten d, ten e;
	INSERT INTO keyed(n, m, pad) SELECT n, m, pad FROM keyed LIMIT 20000;
	CREATE TABLE keyless SELECT REPEAT('y', 6000) AS pad FROM ten a, ten b, ten c; ANALYZE TABLE keyed"
rows="SELECT COUNT(*), SUM(id * m) FROM keyed; SELECT COUNT(*) FROM keyless"
drover="$DROVER -c $C/cluster.ini"
disturbed 'CONSISTENT SNAPSHOT => FROM `keyed`$' during "$drover kill leader --yes && $drover up" import big
copied 0 big "$rows" 'an import continues after a failover'
keys() { "$1" 'SHOW CREATE TABLE keyed' big --raw | grep -o '.*KEY.*\|AUTO_INCREMENT=[0-9]*'; }
is "$(keys on_cluster)" "$(keys on_server)" 'keys that are added after the rows keep their order'

must_on_server 'DROP TABLE keyed; ALTER TABLE keyless ADD id INT AUTO_INCREMENT PRIMARY KEY, RENAME keyed' big
replica="mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root -N big --init-command='SET drover_replication_role = \"replica\"'"
disturbed 'CONSISTENT SNAPSHOT => FROM `keyed`$' during \
	"$replica -e 'SHOW TABLES' | sed -n 's/^_drover_migration_/DROP TABLE &/p' | $replica" import big --restart
copied 1 big 'SELECT COUNT(*) FROM keyed' 'a run that has lost its fence starts again'

must_on_cluster "CREATE DATABASE away; USE away; CREATE TABLE t(pad LONGTEXT);
	INSERT INTO t WITH RECURSIVE s(n) AS (SELECT 1 UNION SELECT n + 1 FROM s WHERE n < 500) SELECT REPEAT('é', 3000) FROM s;
	CREATE VIEW v AS SELECT COUNT(*) AS n FROM t WHERE pad LIKE 'E%'"
second='^INSERT INTO `t` => ^INSERT INTO `t`'
for fault in "unseen $second" "unsent $second => ^COMMIT" "unseen $second => ^COMMIT" 'unseen ^CREATE.* VIEW `v`'; do
	disturbed "${fault#* }" "${fault%% *}" : export away --restart
	copied 0 away 'SELECT * FROM v' "an export continues: $fault"
done
disturbed "$second => ^COMMIT" unseen \
	"$to_server -N away -e 'SHOW TABLES' | sed -n 's/^_drover_migration_.*/UPDATE & SET counter = 0; DELETE FROM t/p' | $to_server away" \
	export away --restart
copied 1 away 'SELECT * FROM v' 'it starts again if the server has lost commits'

# --- refusals ---

must_on_server "CREATE DATABASE clash; CREATE TABLE clash.t(id INT PRIMARY KEY, s CHAR(1) COLLATE utf8mb4_croatian_ci UNIQUE);
	INSERT INTO clash.t VALUES (1, 'c'), (2, 'č')"
run d import "$URL/clash"
like "$code $err" '^1 .*clash.t.*Duplicate entry' "strings that are equal in the target's collation stop the copy"
must_on_server 'SET GLOBAL max_allowed_packet = 1048576'
must_on_cluster "INSERT INTO t VALUES (REPEAT('\\0', 600000))" away
run d export "$URL/away" --restart
like "$code $err" '^1 .*away.t.*raise max_allowed_packet' 'so does a row beyond the packet limit'
disturbed '^DROP TABLE IF EXISTS `t`' before "$drover sql -d away -e 'CREATE TABLE loose(a)'" export away
like "$code ${err##*$'\n'}" '^8 .*loose.*SQLite.*FORCE' "and a table in SQLite's dialect"

finish

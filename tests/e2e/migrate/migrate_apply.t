#!/bin/bash
# An import and an export apply each row and schema change exactly once, or stop and say why.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

TZ=XYZ-3 start_server --event-scheduler=ON
start_mysql_cluster 1

on_source() { if [ "$way" = import ]; then on_server "$1" "$db"; else on_cluster "$1" "$db"; fi; }
on_target() { if [ "$way" = import ]; then on_cluster_as_replica "$1" "$db"; else on_server "$1" "$db"; fi; }
change() { said=$(on_source "$1") || give_up "the source runs this: $1"; }
tamper() { said=$(on_target "$1") || give_up "the target runs this: $1"; }
target_gives() { said=$(on_target "$2") && [ "$said" = "$1" ]; }
move() { d "$way" "$URL/$db,${db}2" "$@"; }

arrives() { # NAME QUERY [FLAG...]
	local query="SET time_zone = '+00:00'; $2"
	run move "${@:3}"
	[ "$code" = 0 ] || give_up "$way: $1"
	change "$query"
	is "$(on_target "$query")" "${said:-some rows}" "$way: $1"
}

stops() { # NAME REGEX
	run move
	like "$code $err" "^8 .*$2" "$way: $1"
}

rows() {
	change "INSERT INTO parent VALUES (1), (2), (3); INSERT INTO child(id, p) VALUES (1, 1), (2, 2), (3, 3);
		DELETE FROM parent WHERE id = 1; UPDATE parent SET id = 20 WHERE id = 2;
		SET foreign_key_checks = 0; DELETE FROM parent WHERE id = 3; SET foreign_key_checks = 1;
		UPDATE child SET n = 5, touched = touched"
	arrives 'cascades, triggers and ON UPDATE act once' 'SELECT * FROM child ORDER BY id; SELECT * FROM audit ORDER BY 1'

	change "INSERT INTO heap VALUES ('a', 'x'), ('A', 'x'), ('a ', 'x'), ('a', 'x'), ('a', 'x'), (NULL, NULL);
		DELETE FROM heap WHERE HEX(s) = '41'; DELETE FROM heap WHERE HEX(s) = '61' LIMIT 1;
		SET sql_mode = ''; INSERT INTO heap VALUES ('b', 'wrong'), ('c', 'wrong'); DELETE FROM heap WHERE s = 'c';
		UPDATE heap SET s = '' WHERE s IS NULL"
	arrives 'rows without a key, and invalid members' 'SELECT HEX(s), e FROM heap ORDER BY 1'

	change 'INSERT INTO t VALUES (1, 1, 2); INSERT INTO t VALUES (2, 3, 4), (3, 5, 6); INSERT INTO t VALUES (4, 7, 8)'
	tamper 'INSERT INTO t VALUES (3, 0, 0)'
	stops 'a duplicate is named' "after (binary log|log entry) .*\(3\) of $db.t: .*already has"
	is "$(on_target 'SELECT GROUP_CONCAT(id ORDER BY id) FROM t')" 1,3 "$way: exactly the earlier transactions are committed"
	change 'UPDATE t SET a = 9 WHERE id = 1'
	tamper 'DELETE FROM t'
	stops 'a missing row is named' "\(1\) of $db.t: .*no such row"
	tamper 'INSERT INTO t VALUES (1, 1, 2)'
	arrives 'it goes on after a repair' 'SELECT * FROM t ORDER BY id'

	# A zero byte takes two in SQL.
	change "BEGIN; $(printf 'INSERT INTO big VALUES (%d, REPEAT(0x00, 1000000));' {1..36}) COMMIT"
	tamper "INSERT INTO big VALUES (36, '')"
	stops 'a large transaction stops in its last part' "\(36\) of $db.big"
	is "$(on_target 'SELECT parts FROM _drover_migration')" 34 "$way: its first part is committed"
	tamper 'DELETE FROM big WHERE id = 36'
	arrives 'and it resumes there' 'SELECT COUNT(*), SUM(LENGTH(b)) FROM big'
	change 'TRUNCATE big'
}

# Only a server has these.
transactions() {
	change "CREATE TABLE plain(n INT) ENGINE = MyISAM;
		BEGIN; INSERT INTO parent VALUES (30); SAVEPOINT a; INSERT INTO parent VALUES (31); SAVEPOINT b;
		INSERT INTO plain VALUES (1); INSERT INTO ${db}2.t VALUES (9); ROLLBACK TO A; INSERT INTO parent VALUES (32);
		INSERT INTO ${db}2.t VALUES (1); COMMIT"
	tamper "INSERT INTO ${db}2.t VALUES (1)"
	stops 'a transaction stops between two databases' "\(1\) of ${db}2.t"
	tamper "DELETE FROM ${db}2.t"
	arrives 'and resumes, without what it rolled back' \
		"SELECT * FROM parent ORDER BY id; SELECT * FROM plain; SELECT * FROM ${db}2.t"
}

definitions() {
	local check=d_chk_2
	[ "$way $SERVER" != 'import mariadb' ] || check=CONSTRAINT_1
	change "CREATE TABLE d(id INT PRIMARY KEY CHECK (id > 0), s VARCHAR(9), l CHAR(3) CHARACTER SET latin1, j JSON,
			p INT REFERENCES parent(id), at DATETIME(6), CHECK (id < 5)) CHARSET utf8mb4;
		INSERT INTO d VALUES (1, 'ß', 'é', '{\"b\":1,  \"a\":2}', NULL, '2020-01-01 10:00:00.7');
		SET timestamp = 1600000000; ALTER TABLE d ADD made DATETIME DEFAULT NOW(), MODIFY at DATETIME;
		SET time_zone = '+05:00'; ALTER TABLE d MODIFY at TIMESTAMP NULL;
		ALTER TABLE d DROP CONSTRAINT $check; ALTER TABLE d MODIFY j TEXT; INSERT INTO d(id, j) VALUES (7, '{');
		SET NAMES latin1, sql_mode = 'ANSI_QUOTES'; ALTER TABLE \"d\" ADD \"é\" CHAR(2) DEFAULT 'é' AFTER id"
	arrives 'a definition means what it meant in the source' "SELECT *, s = 'ss', s = 'S', l = 'E' FROM d ORDER BY id;
		SELECT COUNT(*) FROM information_schema.referential_constraints WHERE constraint_schema = '$db'"

	# shellcheck disable=SC2016 # these quote names
	local odd='`a``b`'
	change "CREATE TABLE $odd($odd INT PRIMARY KEY); INSERT INTO $odd VALUES (1); ALTER TABLE $odd ADD n INT FIRST"
	arrives 'names with a quote' "SELECT * FROM $odd"

	change "CREATE TABLE _t_new LIKE t; ALTER TABLE _t_new ADD c INT DEFAULT 1;
		CREATE TRIGGER osc AFTER INSERT ON t FOR EACH ROW REPLACE INTO _t_new(id, a, b) VALUES (NEW.id, NEW.a, NEW.b);
		INSERT INTO t VALUES (5, 1, 2); INSERT IGNORE INTO _t_new(id, a, b) SELECT * FROM t; ANALYZE TABLE _t_new;
		RENAME TABLE t TO _t_old, _t_new TO t; DROP TABLE _t_old; DROP TRIGGER IF EXISTS osc;
		ALTER TABLE t COMMENT 'it''s é'; CREATE TABLE u LIKE t; CREATE TABLE s(PRIMARY KEY (id)) SELECT id, UUID() AS r FROM t"
	arrives 'an online schema change, and CREATE TABLE ... SELECT' 'SELECT * FROM t JOIN s USING (id) ORDER BY id'

	change 'UPDATE s SET r = UUID(); ALTER TABLE s ADD x INT AUTO_INCREMENT UNIQUE; ALTER TABLE s ADD y INT; UPDATE s SET x = -id'
	stops 'new numbers for old rows are refused' 'not in the log.*--skip-schema-change [0-9]+:[0-9]+'
	[[ $err =~ change\ ([0-9]+:[0-9]+) ]] && position=${BASH_REMATCH[1]}
	tamper 'ALTER TABLE s ADD x INT'
	arrives 'only that change is skipped' 'SELECT * FROM s ORDER BY id' --skip-schema-change "$position"
	arrives 'and the command can be repeated' 'SELECT * FROM s ORDER BY id' --skip-schema-change "$position"
	for wrong in "${position%:*}:$((${position#*:} - 1))" "${position%:*}:99999999" 99:4; do
		run_is 2 "a position without a schema change is rejected: $wrong" move --skip-schema-change "$wrong"
	done

	change 'ALTER TABLE s ADD z INT DEFAULT 4'
	tamper 'ALTER TABLE s ADD z INT'
	stops 'a rejected change is named' 'ADD.*1060'
	tamper 'ALTER TABLE s DROP z'
	arrives 'a repair is not taken for its effect' 'SELECT * FROM s ORDER BY id'
	change 'DROP TABLE s'
	must "$way" "$URL/$db,${db}2"
}

# The command ends between the statement and its bookmark.
interrupted() { # STATEMENT QUERY
	change "$1"
	tamper 'ALTER TABLE _drover_migration ADD CONSTRAINT interruption CHECK (parts = 0)'
	run move
	[[ $err = *interruption* ]] || give_up "$way is interrupted after $1"
	tamper 'ALTER TABLE _drover_migration DROP CONSTRAINT interruption'
	arrives "once: ${1:0:60}" "$2"
}

interruptions() {
	local indexes="SELECT COUNT(*) FROM information_schema.statistics WHERE table_schema = '$db' AND table_name = 'u'"
	interrupted 'ALTER TABLE t CHANGE b a INT AFTER id, CHANGE a b INT AFTER a' "SELECT * FROM t ORDER BY id;
		SELECT table_comment FROM information_schema.tables WHERE table_schema = '$db' AND table_name = 't'"
	interrupted 'RENAME TABLE t TO x, u TO t, x TO u' 'SELECT * FROM u ORDER BY id'
	interrupted 'ALTER TABLE u ADD INDEX (a)' "$indexes"
	interrupted 'TRUNCATE audit; INSERT INTO audit VALUES (1)' 'SELECT * FROM audit'
	interrupted 'CREATE TRIGGER more BEFORE INSERT ON t FOR EACH ROW SET NEW.a = NEW.a + 1; INSERT INTO t VALUES (1, 1, 1, 1)' \
		'SELECT * FROM t'
	interrupted 'CREATE FUNCTION f() RETURNS INT DETERMINISTIC RETURN 3' 'SELECT f()'
	interrupted 'CREATE VIEW v AS SELECT id FROM t' 'SELECT * FROM v'
	interrupted 'CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1' \
		"SELECT event_name FROM information_schema.events WHERE event_schema = '$db'"
	[ "$way" = import ] || like "$(on_target 'SHOW EVENTS')" SIDE_DISABLED 'export: the event cannot run'
	interrupted 'DROP TABLE heap, big' "SELECT COUNT(*) FROM information_schema.tables
		WHERE table_schema = '$db' AND table_name NOT IN ('_drover_migration', '_drover_migration_events')"

	# The statement of a killed command still waits for a transaction when its successor starts.
	rm -f "$WORK/release"
	{
		echo "BEGIN; UPDATE u SET c = 2; DO GET_LOCK('blocks', 0);"
		wait_for 120 test -e "$WORK/release" >&2
	} | on_target - &
	wait_for 60 target_gives 0 "SELECT IS_FREE_LOCK('blocks')"
	change 'ALTER TABLE u ADD INDEX (b)'
	start_follower "$way" "$db,${db}2"
	wait_for 60 target_gives 1 "SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'ALTER TABLE%'"
	owner=$(on_target 'SELECT owner FROM _drover_migration')
	stop_follower KILL
	start_follower "$way" "$db,${db}2"
	wait_for 60 target_gives 0 "SELECT owner IN ('', '$owner') FROM _drover_migration"
	touch "$WORK/release"
	arrives 'once: the statement of a killed command' "$indexes" --verify
	stop_follower TERM
}

for way in ${WAYS:-import export}; do
	db='' change "CREATE DATABASE ${way}ed; CREATE DATABASE ${way}ed2; USE ${way}ed2; CREATE TABLE t(id INT PRIMARY KEY)"
	db=${way}ed
	change "CREATE TABLE parent(id INT PRIMARY KEY); CREATE TABLE audit(n INT);
		CREATE TABLE child(id INT PRIMARY KEY, p INT, n INT, touched TIMESTAMP DEFAULT '2020-01-01' ON UPDATE NOW(),
			FOREIGN KEY (p) REFERENCES parent(id) ON DELETE CASCADE ON UPDATE CASCADE);
		CREATE TRIGGER audits AFTER INSERT ON child FOR EACH ROW INSERT INTO audit VALUES (NEW.id);
		CREATE TABLE heap(s VARCHAR(5), e ENUM('x')); CREATE TABLE big(id INT PRIMARY KEY, b LONGBLOB);
		CREATE TABLE t(id INT PRIMARY KEY, a INT, b INT)"
	start_follower "$way" "$db,${db}2"
	until_true 60 grep -q Following "$WORK/follower.out" || said=$(<"$WORK/follower.err") give_up "$way follows"
	stop_follower TERM
	rows
	[ "$way" = export ] || transactions
	definitions
	interruptions
	if [ "$way $SERVER" = 'import mariadb' ]; then # MySQL rejects it
		change 'ALTER TABLE t ADD r DOUBLE DEFAULT (RAND())'
		stops 'random values for old rows are refused' 'not in the log'
	elif [ "$way" = export ]; then
		change 'CREATE TABLE plain(n INT) ENGINE = MyISAM; INSERT INTO plain VALUES (1)'
		stops 'a table without transactions is refused' 'ENGINE = InnoDB'
	fi
done
finish

#!/bin/bash
# A rolling upgrade from release 0.2.0 under load through MySQL, HTTP and the native protocol, with old
# and new leaders. Nothing that was acknowledged is lost, and the nodes never differ.
# Needs: mariadb pymysql 0.2.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/releases/upgrade.sh
. "$(dirname "$0")/upgrade.sh"

OLD=$("$ROOT/scripts/released" 0.2.0) || give_up 'release 0.2.0 is built'

# A schema change and a file, both written while the cluster is as the caller left it.
steps=0
still_serves() { # WHEN
	steps=$((steps + 1))
	holds "$1: every client writes" every_client_writes
	is "$(my 3 "ALTER TABLE changing MODIFY v VARCHAR($((10 + steps))), ADD COLUMN c$steps INT DEFAULT $steps;
		SELECT v, c$steps FROM changing")" $'kept\t'$steps "$1: a table is altered"
	head -c 50000 /dev/urandom >"$WORK/file$steps"
	run_is 0 "$1: a file is stored" d fs put "$WORK/file$steps" docs:
	verify_ok "$1: the nodes hold the same"
}

DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd start_cluster c --nodes 3 --replicas 1
until_true 60 log_has 3 'feature level 2 now' || give_up 'the old cluster reaches its feature level'
until_true 60 old_drover fs create docs >/dev/null 2>&1 || give_up 'a file system is created'
must_write "CREATE USER old@localhost PASSWORD 'p'"
must_write 'GRANT INSERT ON main.* TO old'
is "$(my 1 "CREATE TABLE changing (v VARCHAR(10) COLLATE utf8mb4_general_ci UNIQUE); INSERT INTO changing VALUES ('kept')")" \
	'' '0.2.0 creates a table to alter'
start_load main ann

restart_with "$NEW" 3
lead 1
still_serves 'an old leader'
is "$(my 3 "CREATE DATABASE a; SHOW DATABASES LIKE 'a'; DROP DATABASE a; SHOW DATABASES LIKE 'a'")" a \
	'a session on the new follower sees the databases that it creates and drops'
for statement in 'GRANT INSERT ON docs.* TO old' 'REVOKE DELETE ON main.* FROM old' "CREATE USER far@'10.9.9.9' PASSWORD 'p'"; do
	like "$(my 3 "$statement")" 'ERROR 1235.* need drover 0.3.0' "it does not get to widen: $statement"
done
is "$(my 3 'GRANT SELECT ON main.* TO old; SHOW GRANTS FOR old' | grep -c 'ALL PRIVILEGES ON .main')" 1 'nor to take rights away'
lead 3
# The leader merges a full-text index by its own rules; the old nodes must get the same index.
must_write "CREATE VIRTUAL TABLE words USING fts4(s); INSERT INTO words(words) VALUES('automerge=2')"
for _ in {1..10}; do
	must_write "INSERT INTO words VALUES('common ' || hex(randomblob(3000)))"
done
holds 'an old node finds words in a merged index' until_true 60 \
	sql_gives 10 "SELECT count(*) FROM words WHERE words MATCH 'common'" 1 --read stale
still_serves 'a new leader'
like "$(my 1 "CREATE TABLE stamps (at TIMESTAMP NULL); SET time_zone = 'Asia/Tokyo'; ALTER TABLE stamps MODIFY at DATETIME")" \
	'named time zone need drover 0.3.0' 'an ALTER that old nodes would compute from their zone files is rejected'
run_is 1 'a pin that old leaders would ignore is rejected' d transfer n3 --pin
like "$err" 'pins need drover 0.3.0' 'with the reason'
for option in "CONFLICTS = 'MERGE'" 'USER_SHARDS = 2' "FEED_ROWS = 'FULL'"; do
	like "$(my 3 "CREATE NAMESPACE later WITH ($option)")" 'options need drover 0.3.0' "so is $option"
done
like "$(my 3 'FLUSH TABLES WITH READ LOCK')" 'nodes of an older version' 'and so is a lock that they would ignore'
spelled='CREATE TABLE spelled (v VARCHAR(10) COLLATE utf8mb4_general_ci UNIQUE); INSERT INTO spelled VALUES'
is "$(my 1 "SET NAMES utf8mb4; $spelled ('kept'); CREATE DATABASE other; USE other; $spelled ('képt');
	CREATE TABLE money (n DECIMAL(18, 2), s VARCHAR(9), loud VARCHAR(9) AS (UPPER(s)) STORED);
	INSERT INTO money (n, s) VALUES (1.5, 'é'); CREATE VIEW old_pipes AS SELECT 1||0 a;
	SET sql_mode = 'ANSI_QUOTES'; CREATE VIEW old_quotes AS SELECT \"a\" FROM (SELECT 5 a) x")" '' '0.2.0 creates a second database'
is "$(my 1 "USE other; CREATE TABLE moves (id INT); CREATE TABLE list (id INT PRIMARY KEY, place INT UNIQUE);
	CREATE TRIGGER moved AFTER UPDATE ON list FOR EACH ROW INSERT INTO moves VALUES (NEW.id);
	INSERT INTO list VALUES (1, 1), (2, 2)")" '' 'and a list with a trigger'
across="SELECT count(*) FROM spelled x JOIN other.spelled y ON x.v = y.v WHERE y.v = 'KEPT' AND y.v < 'kf'"
like "$(my 3 "$across")" 'ERROR 1235.*upgrade all nodes' 'a query of both waits for the upgrade'
is "$(my 3 "SET sql_mode = ''; CREATE VIEW marked AS SELECT 7 a")$(my 1 'INSERT INTO stamps VALUES (NULL); SELECT * FROM marked')" 7 \
	'an old node reads a view with stored modes'
restart_with "$OLD" 3
still_serves 'after going back'
restart_with "$NEW" 3
restart_with "$NEW" 2
restart_with "$NEW" 1
still_serves 'an old replica'
holds 'the feature level waits for the last member' level_is 2
restart_with "$NEW" 4
for n in 1 2 3 4; do
	holds "node $n raises the feature level" until_true 60 log_has $n 'feature level [3-9] now'
done
still_serves 'all new'
is "$(my 3 "$across")" 1 'a query of two databases finds other spellings in old tables'
is "$(my 3 'UPDATE other.list SET place = place + 1 ORDER BY place DESC; SELECT * FROM other.moves' | xargs)" '2 1' \
	'an old table is updated in order, and its trigger fires once for each row'
is "$(my 3 "SET sql_mode = ''; SELECT * FROM other.old_pipes")" 10 'an old view has the default modes'
is "$(my 3 "SET sql_mode = 'ANSI_QUOTES'; SELECT * FROM other.old_quotes")" 5 "and reads quotes by the session's"
is "$(my 3 "SET NAMES utf8mb4; INSERT INTO other.money (n, s) VALUES (2, 'ñ'); SELECT loud FROM other.money WHERE n = 2")" ñ \
	'an old table keeps its rules'
is "$(my 3 "SET NAMES utf8mb4; USE other; ALTER TABLE money FORCE; INSERT INTO money (n, s) VALUES (1234567890123456.78, 'ü');
	SELECT n, loud FROM money ORDER BY n" | xargs)" '1.50 É 2.00 Ñ 1234567890123456.78 Ü' 'until FORCE converts it'
like "$(my 3 "REVOKE DELETE ON main.* FROM old@'%'; SHOW GRANTS FOR old")" 'SELECT, INSERT, UPDATE, CREATE, .*@.%' \
	'a stored role keeps its meaning and has the host %'

must_write "ALTER NAMESPACE other WITH (CONFLICTS = 'MERGE')"
must_write 'INSERT INTO list VALUES(3, 9)' -d other
wait_for 60 sql_gives 3 'SELECT count(*) FROM list' 4 -d other --read stale
must partition isolate 4 --for 10m --yes
like "$(my 4 'UPDATE other.list SET place = 10 WHERE id = 3; SHOW WARNINGS')" 'is queued' \
	'an old table is written offline'
must heal
holds 'and merged, with the row of its trigger' until_true 60 \
	sql_gives 13 'SELECT place + (SELECT count(*) FROM moves) FROM list WHERE id = 3' -d other

stop_load
for ((i = 1; i <= steps; i++)); do
	is "$(d fs cat "docs:file$i" | md5sum)" "$(md5sum <"$WORK/file$i")" "file $i is whole"
done
run_is 0 "0.2.0's command line works with the new cluster" old_drover verify

run d stop 3 --yes
run timeout 60 "$OLD/droverd" -c "$C/node3/agent.ini"
is "$code" 1 '0.2.0 does not start on the upgraded data'
like "$err" 'feature level [3-9], .* Nothing was changed' 'and says why'

finish

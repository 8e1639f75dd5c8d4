#!/bin/bash
# The namespace option ACCESS, through every protocol, at two voters and a replica.
# Needs: mariadb curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$ROOT/tests/e2e/migrate/migrate.sh"

start_mysql_cluster 2 --replicas 1
wait_for 60 log_has 3 'feature level [4-9]'
READ_ONLY="database 'app' is read-only" LOADING='import is unfinished'
http() { curl -s "http://127.0.0.1:$((base + 4 * NODE - 2))/v1/api/sql" -d "{\"sql\":\"$1\"}"; }
ann() { on_cluster "$1" -u ann '-pa long password'; }
dump() { mariadb-dump --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root "$@"; }
replica_knows() { NODE=3 wait_for 60 cluster_gives "$1" "SELECT access FROM system.namespaces WHERE name = 'app'"; }
set_access() {
	must_on_cluster "ALTER NAMESPACE app WITH (ACCESS = '$1')"
	replica_knows "$1"
}
fails_everywhere() { # SQL REGEX
	local NODE
	for NODE in 1 2 3; do
		like "$(on_cluster "$1")" "ERROR 3989.*$2" "node $NODE rejects $1: MySQL"
		like "$(http "$1")" "$2" 'HTTP'
		like "$(d sql $NODE -e "$1" 2>&1)" "$2" 'native'
	done
}

# --- LOADING ---

must_on_cluster "CREATE USER ann IDENTIFIED BY 'a long password'; GRANT ALL ON *.* TO ann; CREATE TABLE main.other (a INT);
	CREATE NAMESPACE app WITH (ACCESS = 'LOADING', CONFLICTS = 'MERGE')"
replica_knows LOADING
like "$(dump app 2>&1)" "$LOADING" 'a dump fails even without tables'
is "$(on_cluster_as_replica - app <<'SQL'
ALTER DATABASE app COLLATE utf8mb4_general_ci;
CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 1);
CREATE TABLE _drover_migration (a INT);
CREATE TABLE runs (name TEXT);
CREATE EVENT often ON SCHEDULE EVERY 1 SECOND DO INSERT INTO runs VALUES ('often');
CREATE EVENT daily ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 2 SECOND DO INSERT INTO runs VALUES ('daily');
SELECT @@collation_database, v FROM t;
DELIMITER //
CREATE FUNCTION f(a INT) RETURNS INT BEGIN INSERT INTO t (v) VALUES (a); RETURN a; END//
SQL
)" $'utf8mb4_general_ci\t1' 'the replication role loads it'
once_s=$((EPOCHSECONDS + 5))
on_cluster_as_replica "SET timestamp = $((once_s - 5));
	CREATE EVENT once ON SCHEDULE AT FROM_UNIXTIME($once_s) DO INSERT INTO runs VALUES ('once')" app
fails_everywhere 'SELECT v FROM app.t' "$LOADING"
like "$(on_cluster 'SELECT * FROM other, app.t' main)" "$LOADING" 'so does a join from another database'
holds 'other databases can be dumped' exits_with 0 dump --single-transaction main
holds 'also under a global lock' exits_with 0 dump --lock-all-tables main
holds 'and all tables listed' exits_with 0 on_cluster "SELECT * FROM information_schema.tables WHERE table_schema <> 'main'"
run_is 0 'a backup succeeds' d backup "$WORK/all/"
like "$err" "app is incomplete" 'with a warning'
run_is 8 'it is not restored' d restore "$WORK/all/app.db" -d half
like "$err" 'import was unfinished' 'for that reason'
verify_ok 'the nodes can be compared'

# --- READ_ONLY ---

set_access READ_ONLY
fails_everywhere 'DELETE FROM app.t' "$READ_ONLY"
TEMPORARY='CREATE TEMPORARY TABLE x (id INT AUTO_INCREMENT PRIMARY KEY, v INT, KEY (v))'
for statement in 'CREATE TABLE u (a INT)' 'CREATE TABLE u SELECT 1 a' 'DROP TABLE t' 'TRUNCATE t' 'RENAME TABLE t TO u' \
	"ALTER TABLE t COMMENT 'a'" 'ALTER TABLE t AUTO_INCREMENT = 9' 'CREATE INDEX k ON t (v)' 'DROP FUNCTION f' \
	'DROP EVENT often' 'ALTER DATABASE app COLLATE utf8mb4_bin' 'SELECT f(1)' 'LOCK TABLES t WRITE' \
	'BEGIN; UPDATE t SET v = 2' 'BEGIN; SELECT * FROM t FOR UPDATE' "$TEMPORARY; INSERT INTO x (v) VALUES (f(1))"; do
	like "$(on_cluster "$statement" app)" "ERROR 3989.*$READ_ONLY" "rejected: $statement"
done
for statement in 'PRAGMA user_version = 1' 'DELETE FROM sqlite_sequence' 'ALTER TABLE runs ADD b'; do
	like "$(d sql -d app -e "$statement" 2>&1)" "$READ_ONLY" "rejected: $statement"
done
for node in 1 2 3; do
	like "$(NODE=$node ann 'DROP DATABASE app')" "$READ_ONLY" "a writer cannot drop it at node $node"
	like "$(NODE=$node ann "ALTER NAMESPACE app WITH (ACCESS = 'READ_WRITE')")" 'only an admin' 'nor open it'
	is "$(NODE=$node on_cluster_as_replica "BEGIN; UPDATE t SET v = $node; COMMIT; SELECT v FROM t" app)" $node 'the role writes'
done
is "$(on_cluster "$TEMPORARY; BEGIN; INSERT INTO x (v) SELECT v FROM t; COMMIT; ALTER TABLE x MODIFY v BIGINT;
	SELECT v FROM x; TRUNCATE x; DROP TABLE x" app)" 3 'temporary tables work'
is "$(on_cluster 'SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SELECT v FROM t; COMMIT' app)" 3 'so do transactions that read'
like "$(on_cluster 'ANALYZE TABLE t' app)" 'status.OK' 'and statistics'

run_is 0 'it can be dumped' dump --databases app
like_without "$out" 'INSERT INTO `t`' '_drover_migration' "without the migration's table"
is "$(on_cluster - <<<"${out//\`app\`/loaded}"$'\nSELECT v FROM loaded.t')" 3 'the dump loads'
must backup -d app "$WORK/app.db"
run_is 0 'a backup is restored' d restore "$WORK/app.db" -d restored
is "$(on_cluster 'UPDATE t SET v = v + 1; SELECT v FROM t' restored)" 4 'as a writable database'
holds 'an admin can drop a read-only database' on_cluster "ALTER NAMESPACE loaded WITH (ACCESS = 'READ_ONLY'); DROP DATABASE loaded"

must fs create files
must_write "ALTER NAMESPACE files WITH (ACCESS = 'READ_ONLY')"
like "$(d fs mkdir files:/a 2>&1)" 'read-only' 'files cannot be changed either'

must stop all --yes
must start all
wait_for 60 cluster_gives 3 'SELECT v FROM app.t'
like "$(on_cluster 'DELETE FROM app.t')" "$READ_ONLY" 'the option outlasts a restart'

# --- changing it ---

wait_for 60 cluster_gives 1 "SELECT UNIX_TIMESTAMP() > $once_s"
is "$(on_cluster "SELECT SUM(runs) FROM system.scheduled_events")" 0 'no event has been started'
set_access READ_WRITE
wait_for 60 cluster_gives 1 'SELECT COUNT(*) > 1 FROM app.runs'
is "$(on_cluster 'DROP EVENT often; SELECT DISTINCT name FROM runs' app)" often 'events run again, without catching up'

like "$(on_cluster - app --force <<SQL
BEGIN; UPDATE t SET v = 9;
system "$DROVER" -c "$C/cluster.ini" sql -e "ALTER NAMESPACE app WITH (ACCESS = 'READ_ONLY')" >/dev/null 2>&1
COMMIT;
SQL
)" "ERROR 3989.*$READ_ONLY" 'an open transaction cannot commit'
is "$(on_cluster_as_replica 'SELECT v FROM app.t FOR UPDATE NOWAIT')" 3 'it is rolled back'

is_cut_off() { run d status -o json; [ "$(j '$N{3}{offline}{cut_off} ? 1 : 0')" = 1 ]; }
cut_off() {
	must partition isolate 3 --for 10m --yes
	wait_for 60 is_cut_off
}
replica_knows READ_ONLY
cut_off
like "$(NODE=3 on_cluster 'UPDATE app.t SET v = 7')" "ERROR 3989.*$READ_ONLY" 'a replica that is cut off queues nothing'
must heal
set_access READ_WRITE
cut_off
NODE=3 must_on_cluster 'UPDATE app.t SET v = 8'
must_on_cluster "ALTER NAMESPACE app WITH (ACCESS = 'READ_ONLY')"
must heal
wait_for 60 log_has 3 "$READ_ONLY"
is "$(on_cluster 'SELECT v FROM app.t')" 3 'an earlier offline write is not merged'
set_access READ_WRITE
holds 'until the database is writable' until_true 60 cluster_gives 8 'SELECT v FROM app.t'
is "$(for node in 1 2; do log_has $node "$READ_ONLY|$LOADING" && echo $node; done)" '' "the voters' own work was never rejected"

finish

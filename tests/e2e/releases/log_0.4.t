#!/bin/bash
# The log across an upgrade from release 0.4.0. Its console reads a log of feature level 5, and an undo reads
# a log that begins at level 4.
# Needs: mariadb mariadbd 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/../migrate/migrate.sh"
# shellcheck source=tests/e2e/admin/doctor.sh
. "$(dirname "$0")/../admin/doctor.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'
old() { DROVER=$OLD/drover d "$@"; }
last_write() { # SQL DATABASE; prints its position
	must_on_cluster "$1" "$2"
	run old search wal "$2." limit:1 -o json
	j '$_->{matches}[0]{position}'
}

DROVER=$OLD/drover make_cluster c --nodes 1 --mysql-defaults
DROVER_AGENT=$OLD/droverd must start all
wait_for 60 log_has 1 'feature level 4'
must_on_cluster "CREATE DATABASE app; ALTER NAMESPACE app WITH (FEED_ROWS = 'FULL'); USE app;
	CREATE TABLE t(id INT PRIMARY KEY, n INT); CREATE TABLE u LIKE t; INSERT INTO t VALUES (1, 1); INSERT INTO u VALUES (1, 1)"
in_t=$(last_write 'UPDATE t SET n = 0' app) in_u=$(last_write 'UPDATE u SET n = 0' app)
must_on_cluster 'RENAME TABLE t TO v; ALTER TABLE u MODIFY n DECIMAL(30, 2)' app
run_is 0 "a new console follows a table through an old node's log" d undo "$in_t" -d app --dry-run
run_is 8 'but not through a change that only the statements show' d undo "$in_u" -d app --yes
like "$err" 'table u was dropped or rebuilt since' 'and says so'
run d search wal table:v op:update
like "$out" 'agents before 0.5.0 miss the former names' 'a search says what an old node misses'
must backup "$WORK/old.db" -d app

must stop all --yes
must start all
wait_for 60 log_has 1 'feature level [5-9] now'
must_on_cluster 'ALTER TABLE v CHANGE n m BIGINT UNSIGNED' app
run_is 0 'after the upgrade, an undo follows the changes of both levels' d undo "$in_t" -d app --yes
is "$(on_cluster 'SELECT m FROM v' app)" 1 'and restores the value'
run d search wal table:v op:update
like "$out" "$in_t .* app.t " 'a search follows a rename of level 4'
must_on_cluster 'DELETE FROM u; ALTER TABLE u RENAME COLUMN n TO renamed' app
run_is 0 'a backup from before the upgrade is restored' d restore "$WORK/old.db" --into app --table u --yes
is "$(on_cluster 'SELECT renamed FROM u' app)" 0.00 'into a column that was renamed after it'

must_on_cluster 'CREATE TABLE t(id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)' main
run_is 8 'an upgraded namespace logs no old values' d undo "$(last_write 'UPDATE t SET n = 2' main)" -d main --yes
finds undo=warning 'doctor suggests them'
is "$(findings undo detail)" 'an undo in main needs the backup for the old values' 'for that namespace alone'
follow undo
finds undo=ok 'its command ends the warning'
position=$(last_write 'UPDATE t SET n = 3' main)
run_is 0 'and lets an undo succeed' d undo "$position" -d main --yes
must_on_cluster 'CREATE DATABASE fresh; CREATE TABLE fresh.t(n INT); INSERT INTO fresh.t VALUES (1)'
run_is 0 'a new namespace needs no option' d undo "$(last_write 'DELETE FROM t' fresh)" -d fresh --yes

# --- the old console at level 5 ---

must_on_cluster 'CREATE TABLE ids(id INT AUTO_INCREMENT PRIMARY KEY); BEGIN; INSERT INTO ids VALUES (); COMMIT' main
run_is 0 'wal reads the whole log' old wal leader --from 1 -o json
# The node may append a mark between two reads.
consoles_agree() { diff <(old wal leader --from 1 -o json) <(d wal leader --from 1 -o json); }
wait_for 30 consoles_agree
run_is 0 'search finds a change by its user' old search wal table:main.t op:update user:root
like "$out" "$position" 'with its position'
run_is 0 'undo works with whole rows' old undo "$(last_write 'DELETE FROM v' app)" -d app --yes
is "$(on_cluster 'SELECT m FROM v' app)" 1 'and restores the row'
start_server --skip-log-bin
run_is 0 'export copies' old export "$URL/app"
must_on_cluster 'ALTER TABLE v ADD note TEXT; INSERT INTO v VALUES (2, 2, "new")' app
run_is 0 'and follows' old export "$URL/app"
is "$(on_server 'SELECT note FROM app.v WHERE id = 2')" new 'also a schema change'
finish

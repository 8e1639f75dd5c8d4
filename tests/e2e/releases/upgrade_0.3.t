#!/bin/bash
# A rolling upgrade from release 0.3.0, with old and new leaders. Meanwhile there are transactions through
# every node, writes to user shards, online schema changes, offline writes and a continuous backup. Nothing
# that was acknowledged is lost, and the nodes never differ. What needs feature level 4 waits for it.
# Needs: long early mariadb pymysql 0.3.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/releases/upgrade_steps.sh
. "$(dirname "$0")/upgrade_steps.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

OLD=$("$ROOT/scripts/released" 0.3.0) || give_up 'release 0.3.0 is built'

start_old_cluster 3
run_is 3 'old agents cannot search by user' d search wal user:admin
run_is 0 'their repository is found without a URL' d backup list
is "$(my 1 "CREATE TABLE places (p POINT SRID 4326); INSERT INTO places VALUES ('here')")" '' '0.3.0 creates a table with geometry'
NANOS="'2024-01-01 00:00:00.123456789'"
is "$(my 1 "CREATE TABLE ticks (s TEXT, t TEXT, us INT AS (MICROSECOND(s))); INSERT INTO ticks (s, t) VALUES ($NANOS, $NANOS)")" \
	'' 'and one with nanoseconds'
lead 1
must stop 3 --yes
rm -r "$C/node3/data"
run_is 0 'a new node with an empty directory starts beside an old leader' d start 3
holds 'and catches up' wait_health healthy

python_checks errors.py 3 # from an old leader
lead 3
python_checks errors.py 1 # to an old follower
lead 1

start_load app amy bob # they are in different shards
still_serves 'an old leader' 3
is "$(my 3 "ALTER TABLE places ADD q POINT SRID 0, ADD j JSON; UPDATE places SET q = p")" '' \
	'a new geometry column takes any bytes until the upgrade ends'
like "$(my 3 'CREATE INDEX k ON places ((CAST(j AS SIGNED ARRAY)))')" 'needs feature level 4' \
	'and a multi-valued index has to wait'
like "$(my 3 'SELECT ST_AsText(POINT(1, 2))')" 'needs feature level 4' 'as do spatial functions'
like "$(my 3 'CREATE TRIGGER g AFTER INSERT ON places FOR EACH ROW CALL p()')" 'needs feature level 4' 'and CALL in a trigger'
like "$(my 3 'SELECT ST_Buffer(1, 2)')" 'yet support' 'but not what the upgrade will not bring'
like "$(d config set mysql_compat=8.4 2>&1)" 'finish the upgrade first' 'a setting that the leader does not know has to wait'
like "$(d backup enable "$REPOSITORY" --verify-every 1d 2>&1)" 'upgrade the cluster first' 'also one of the backup'
lead 3
like "$(my 3 "SET drover_replication_role = 'replica'")" 'needs feature level 4' 'so does the replication role'
like "$(my 3 "ALTER NAMESPACE main WITH (ACCESS = 'READ_ONLY')")" 'drover upgrade n1' 'and the option ACCESS'
like "$(my 3 'GRANT SELECT ON main.places TO amy')" 'drover upgrade n1' 'so does a privilege on a table'
like "$(my 3 "CREATE USER bea IDENTIFIED BY PASSWORD '*$(printf %040d 1)'")" 'drover upgrade n1' "and MySQL's hash of a password"
like "$(d backup enable "$REPOSITORY" --verify-every 1d 2>&1)" 'drover upgrade n1' 'and scheduled verification'
run_is 1 'mysql_compat cannot be set yet' d config set transactions.mysql_compat=8.4
like "$err" 'drover upgrade n1' 'and the error says what to do'
is "$(my 3 'ALTER TABLE ticks MODIFY t DATETIME(6); SELECT MICROSECOND(t) FROM ticks')" 123456 'all nodes still cut nanoseconds'
still_serves 'a new leader' 1
# A request for a user shard is forwarded, not redirected. The new client asks for the detail of errors,
# which the old replica could not decode.
run_is 1 "an old replica forwards a new client's write" d sql 4 -d app -e 'INSERT INTO "notes@amy" VALUES (0), (0)'
like "$err" 'UNIQUE constraint failed: notes@amy' "and returns the new leader's error"
sell_offline 'an old replica'
is_merged 'by a new leader'
restart_with "$OLD" 3
lead 3
still_serves 'after going back' 2

sell_offline 'before the replica is upgraded'
must kill 4 --yes
run_is 0 'the replica is upgraded with its queue' d start 4
is_merged 'by an old leader'
set_key 1 raft lease_ms 1000
restart_with "$NEW" 1
restart_with "$NEW" 2
lead 1
still_serves 'one old follower' 3
holds 'the feature level waits for the last member' level_is 3
holds 'and so does the leader lease' lease_is 1 'needs upgrade'
restart_with "$NEW" 3
for n in 1 2 3 4; do
	holds "node $n raises the feature level" until_true 60 log_has $n 'feature level [4-9] now'
done
lead 1
holds 'the leader gets its lease' until_true 60 lease_is 1 held
still_serves 'all new' 2
is "$(my 2 "ALTER TABLE ticks MODIFY s VARCHAR(40); UPDATE ticks SET t = s; SELECT CONCAT(us, ' ', MICROSECOND(t)) FROM ticks")" \
	'123456 123457' 'nanoseconds are rounded now, except in an earlier generated column'
is "$(my 2 "ALTER TABLE places ADD n INT FIRST; UPDATE places SET q = '!'; SELECT CONCAT(p, q) FROM places")" \
	'here!' 'earlier geometry columns keep their data and their rules'
like "$(my 2 'ALTER TABLE places MODIFY p POINT')" 'ERROR 1416' 'MODIFY checks their values'

nothing_is_lost
DROVER=$OLD/drover run_is 0 '0.3.0 reads a log that has users' d wal all -d main2
like "$out" insert 'with its rows'
must backup enable "$REPOSITORY" --verify-every 1d
DROVER=$OLD/drover must backup enable "$REPOSITORY" --retain 3d
holds "0.3.0's command line keeps the schedule" backup_has '$_->{verify_every_ms} == 86400000'

finish

#!/bin/bash
# A restore into a cluster that has never run installs the database files. The source has every column
# type and collation, triggers, routines, per-user tables, users and files (tests/data/0.2.0).
# Needs: curl jq mariadb sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/data/0.2.0/contents.sh
. "$ROOT/tests/data/0.2.0/contents.sh"

C=$WORK/old
BACKUP=$WORK/backup
base=$(free_base) || give_up 'no free ports'
mkdir "$C"
tar -C "$C" --no-same-owner -xzf "$DATA/stopped.tar.gz" || give_up 'the archive unpacks'
perl -i -pe "s/(?<=127\\.0\\.0\\.1:)\\d+/\$& - $MADE_AT + $base/e" "$C/cluster.ini" "$C/node1/agent.ini"
run_is 0 'the source starts' d start 1
wait_for 60 log_has 1 'feature level [3-9]'
must_write 'CREATE NAMESPACE quiet'
must_write 'CREATE NAMESPACE repacked'
must_write 'CREATE NAMESPACE unused'
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(7)' -d quiet
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(8)' -d repacked
# SQL could not restore this row.
must_write "CREATE VIRTUAL TABLE words USING fts5(w, content=''); INSERT INTO words(rowid, w) VALUES(5, 'wool')"
run_is 0 'it is backed up' d backup "$BACKUP/"
run d stop 1 --yes
sqlite3 "$BACKUP/repacked.db" 'PRAGMA page_size = 1024; VACUUM'
sums=$(md5sum "$BACKUP"/*.db)

make_cluster new --nodes 3 --shards 2 --replicas 1
run_is 0 'a dry run succeeds' d restore "$BACKUP" -n
is "$(ls "$C/node1/data")" founding 'and changes nothing'
run_is 0 'the backup is restored into other numbers of nodes and data groups' d restore "$BACKUP" -o json
[ "$code" = 0 ] || finish
is "$(jq -r 'select(.installed).namespace' <<<"$out" | xargs)" 'main quiet shop unused' \
	'file systems and files with another page size go through the log'
is "$(jq -c 'select(.namespace == "quiet") | [.tables, .rows]' <<<"$out")" '[1,1]' 'rows are counted'
is "$(md5sum "$BACKUP"/*.db)" "$sums" 'the backup is unchanged'
holds 'the cluster is healthy' wait_health healthy
is "$err" '' 'and there is no warning'
is "$(print_contents 2>&1 | diff "$DATA/expected.txt" -)" '' 'reads and writes give the results of the source'
holds 'the repacked file is restored too' sql_gives 8 'SELECT x FROM t' -d repacked
holds 'so is a contentless index' sql_gives 5 "SELECT rowid FROM words('wool')"
holds 'the stamp is gone' sql_gives 0 "SELECT count(*) FROM sqlite_schema WHERE name = 'drover_backup'" -d quiet
is "$(cut -d ' ' -f 1 "$WORK"/{old,new}/node1/data/incarnation | grep -v '^0$' | uniq | wc -l)" 2 \
	'the cluster has a new incarnation'
verify_ok 'all nodes have the same data'

must_write 'CREATE TABLE later(x); INSERT INTO later VALUES(4711)'
run_is 0 'the feed can be read' d wal leader --from 2 -o json
like "$out" 4711 'and has the writes since the restore'
run_is 8 'it does not claim to contain the restored rows' d wal leader --from 1 -o json

run_is 8 'a second restore is refused' d restore "$BACKUP"
run d kill all --yes
run_is 8 'so is seeding a node that has run' "$DROVERD" seed begin "$C/node1/agent.ini"
rm -r "$C/node3/data"
run_is 0 'the cluster starts after a kill, with one node emptied' d start all
wait_for 60 has_health healthy
holds 'later writes are kept' sql_gives 4711 'SELECT x FROM later'
run_is 0 'a member is added' d member add n5 --yes
for node in n3 n4 n5; do
	holds "$node has a namespace that no log entry has changed" \
		until_true 60 sql_gives 7 'SELECT x FROM t' -d quiet --read stale $node
done
verify_ok 'all nodes still have the same data'

finish

#!/bin/bash
# The cluster keeps its log for drover export, within a bound, and any node can supply it.
# needs: mariadb mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$ROOT/tests/e2e/migrate/migrate.sh"

outgrow_log() { # in another database of the group
	local write='UPDATE filler SET x = randomblob(200000);'
	for _ in 1 2 3 4 5; do
		write_after_fault "$write$write$write$write$write"
	done
}
kept_after() { on_cluster "SELECT keep_log_after FROM system.namespaces WHERE name = 'app'"; }
logs_begin() { # CONDITION
	local node
	for node in 1 2 3; do
		NODE=$node cluster_gives 1 "SELECT first_index $1 FROM system.cluster_groups WHERE group_id = 1" || return
	done
}
status_has_gap() { run d status && [[ $out == *'the export of'* ]]; }
status_has_no_gap() { run d status && [[ $out == *healthy* && $out != *'the export of'* ]]; }
keep_writing() {
	until [ -e "$WORK/enough" ] || [ "$SECONDS" -gt 600 ]; do
		on_cluster "$(printf "$1%.0s" {1..10})" app
	done
}

start_server --skip-log-bin
SEGMENT_MB=1
start_mysql_cluster 3 --shards 1
must config set wal.keep_mb=1 wal.keep_entries=16
must_write 'CREATE TABLE filler(x); INSERT INTO filler VALUES(0)'
must_on_cluster 'CREATE DATABASE app; CREATE TABLE app.t(n INT)'
last=$(on_cluster 'SELECT committed FROM system.cluster_groups WHERE group_id = 1')
outgrow_log
wait_for 60 logs_begin "> $last + 1"
run_is 0 'a database whose last change has left the log is exported' d export "$URL/app"

background keep_writing 'INSERT INTO t VALUES(1);'
writer=$!
must export "$URL/app" --restart
for n in 1 2 3; do
	must_on_cluster "CREATE TABLE t$n SELECT 1 AS a; ALTER TABLE t ADD c$n INT INVISIBLE" app
done
touch "$WORK/enough"
wait $writer
must export "$URL/app"
is "$(on_server 'SELECT COUNT(*) FROM app.t')" "$(on_cluster 'SELECT COUNT(*) FROM app.t')" \
	'a snapshot under writes continues at exactly its position'

must_on_cluster 'DELETE FROM app.t'
kept=$(kept_after)
outgrow_log
must restart all --yes
outgrow_log
must snapshot all
holds 'all nodes keep the log, also across a restart' logs_begin "<= $kept + 1"
start_follower export app
holds 'so the export catches up' until_true 60 server_gives 0 'SELECT COUNT(*) FROM app.t'
kill -KILL "$(pid_of "$(leader)")"
write_after_fault 'INSERT INTO t(n) VALUES(2)' -d app
holds 'and outlives the leader' until_true 60 server_gives 2 'SELECT DISTINCT n FROM app.t'
must start all
holds 'what it has applied is freed' until_true 60 logs_begin "> $kept + 1"
stop_follower TERM
verify_ok 'all nodes have applied the schema changes alike'

must config set wal.unshipped_mb=0
last=$(on_cluster 'SELECT committed FROM system.cluster_groups WHERE group_id = 1')
outgrow_log
holds 'the bound cuts the log' until_true 60 logs_begin "> $last + 1"
holds 'which the status reports' until_true 60 status_has_gap
run d export "$URL/app"
like "$code $err" '^8 .*wal.unshipped_mb' 'and the export too'
run d sql -e 'ALTER NAMESPACE app WITH (KEEP_LOG_AFTER = -1)'
like "$err" 'takes one log position' 'an invalid position is rejected'
must_on_cluster "CREATE USER ann IDENTIFIED BY 'secret'; GRANT ALL ON app.* TO ann"
like "$(on_cluster 'ALTER NAMESPACE app WITH (KEEP_LOG_AFTER = 0)' app -u ann -psecret)" 'only an admin' \
	'other users cannot release the log'
must_write 'DROP NAMESPACE app'
holds 'dropping the database does' until_true 60 status_has_no_gap

finish

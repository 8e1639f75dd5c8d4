#!/bin/bash
# An export is not cut over while a replica may have offline writes.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

start_server --event-scheduler=OFF
start_mysql_cluster 1 --replicas 1
for db in tills forced strict; do
	must_on_cluster "CREATE DATABASE $db; CREATE TABLE $db.t(id BIGINT PRIMARY KEY)"
	[ $db = strict ] || must sql -e "ALTER NAMESPACE $db WITH (CONFLICTS = 'MERGE')"
done
is_connected() { d member remove n2 --dry-run >/dev/null 2>&1; }
is_cut_off() { [[ $(d status -o json) = *'"cut_off":true'* ]]; }
has_table() { d sql n2 -d strict --read stale -e 'SELECT * FROM t' >/dev/null 2>&1; }

wait_for 60 has_table
must stop n2 --yes
run d export "$URL/tills" --cutover
like "$code: ${err//$'\n'/ }" '^8: .*n2 does not respond' 'a replica that is away prevents the cutover'
run_is 0 'and the cluster stays writable' d sql -d tills -e 'INSERT INTO t VALUES(1)'
run_is 0 'other databases are cut over' d export "$URL/strict" --cutover
must export "$URL/forced"
run d export "$URL/forced" --cutover --force
like "$code: ${err//$'\n'/ }" '^0: .*offline writes may be missing' '--force only warns'
must stop n1 --yes
must start n2
wait_for 60 is_cut_off
must sql n2 -d tills -e 'INSERT INTO t VALUES(2)'
must start n1
wait_for 60 is_connected
run_is 0 'the cutover works when the replica is back' d export "$URL/tills" --cutover
is "$(on_server 'SELECT GROUP_CONCAT(id ORDER BY id) FROM t' tills)" 1,2 'and includes its writes'
finish

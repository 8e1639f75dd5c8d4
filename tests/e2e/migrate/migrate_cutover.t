#!/bin/bash
# A cutover waits until the source has really stopped, and at most one side takes writes.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

start_server --event-scheduler=OFF
start_mysql_cluster 1
for db in a b lost taken; do
	must_on_server "CREATE DATABASE $db; CREATE TABLE $db.t(id INT AUTO_INCREMENT PRIMARY KEY, n INT);
		INSERT INTO $db.t VALUES(1, 1)"
done
must_on_server 'CREATE EVENT a.later ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DELETE FROM t'
quickly=(--cutover --quiet-time 0 --watch 0)

fails() { # CODE REGEX NAME ARGUMENT...
	run d "${@:4}"
	like "$code: ${out//$'\n'/ } ${err//$'\n'/ }" "^$1: .*$2" "$3"
}
is_open() { on_cluster 'UPDATE t SET n = n' "$1" >/dev/null; }
is_closed() { [[ $(on_cluster 'UPDATE t SET n = n' "$1") = *read-only* ]]; }

must_on_cluster 'CREATE DATABASE taken; CREATE TABLE taken.own(n INT)'
fails 8 'exists in the cluster' "another's database is not overwritten" import "$URL/taken" --restart
fails 8 'is not empty' 'which the check reports' import "$URL/taken" --check
fails 7 own 'but it can be compared' import "$URL/taken" --verify

fails 2 'no effect' '--force needs a cutover or a return' import "$URL/a,b" --force
fails 2 'no effect' 'a new copy has no schema change to skip' import "$URL/a,b" --skip-schema-change 1:4
start_follower import a,b -o json
wait_for 120 grep -q '"event":"following".*"lag_ms"' "$WORK/follower.out"
fails 8 "process $FOLLOWER is already" 'a second follower is refused' import "$URL/b" --follow
fails 8 "use 'drover import'" 'so is the wrong direction' export "$URL/a" --cutover

# --- a source that has not stopped ---

sleeper() { on_server "SELECT id FROM information_schema.processlist WHERE info LIKE 'DO SLEEP%'" | grep .; }
blocks() { # SQL REGEX NAME
	on_server "$1; DO SLEEP(200)" a >/dev/null &
	wait_for 60 sleeper >/dev/null
	sleep 0.2 # InnoDB caches its list of transactions
	fails 8 "has not stopped: .*$2" "$3" import "$URL/a,b" "${quickly[@]}" --timeout 0
	must_on_server "KILL $(sleeper)"
	wait $!
}
blocks 'DO 1' 'is connected and may write' 'a connected client prevents the cutover'
must_on_server 'SET GLOBAL read_only = ON'
blocks 'BEGIN; INSERT INTO t(n) VALUES(2)' 'uncommitted changes' "so does an admin's transaction, despite read_only"
must_on_server 'SET GLOBAL event_scheduler = ON'
fails 8 'event a.later may run' 'and an event' import "$URL/a,b" "${quickly[@]}" --timeout 0
must_on_server 'SET GLOBAL event_scheduler = OFF'
while [ ! -e "$WORK/stop" ] && on_server 'UPDATE b.t SET n = n + 1'; do sleep 0.05; done &
fails 8 'has not stopped' 'and an admin who keeps writing' import "$URL/a,b" --cutover --quiet-time 60s --timeout 0
touch "$WORK/stop"
wait $!
holds 'the copy stays read-only' is_closed a

must_on_server 'UPDATE a.t SET n = 5; SET sql_log_bin = 0; UPDATE a.t SET n = 6'
fails 7 'a.t' 'a difference prevents it' import "$URL/a,b" "${quickly[@]}"
fails 7 'a.t' 'also at the second try' import "$URL/a,b" "${quickly[@]}"
is "$(on_cluster_as_replica 'UPDATE t SET n = 6' a)" '' 'an admin can repair the copy'

# --- the cutover, and later writes ---

run_is 0 'one of the databases is cut over' d import "$URL/a" "${quickly[@]}"
wait_follower
like "$code: $err" '^8: .*a is cut over' 'which stops the follower of both'
run_is 0 'the cutover of both finishes the other' d import "$URL/a,b" "${quickly[@]}"
holds 'and opens it' is_open b
is "$(on_cluster 'INSERT INTO t(n) VALUES(7); SELECT LAST_INSERT_ID()' a)" 3 'no number of the source is used again'
fails 7 'a.t' '--verify still compares, and finds that row' import "$URL/a" --verify "${quickly[@]}"
fails 8 'the only copy' '--restart does not discard a database in use' import "$URL/a" --restart

must_on_server 'INSERT INTO b.t VALUES(9, 9)'
fails 7 'written to after the cutover.*b.t' 'a later write is reported' import "$URL/a,b" "${quickly[@]}"
fails 8 'written to after the cutover' 'and prevents the return' export "$URL/a,b"
fails 8 'written to after the cutover' 'as the check says' export "$URL/a,b" --check
fails 8 'without --cutover' 'one --force does not also skip the comparison' export "$URL/a,b" --force --cutover
run_is 0 'the return alone can be forced' d export "$URL/a,b" --force
fails 7 'b.t' 'the cutover then compares all rows' export "$URL/a,b" --cutover
holds 'and leaves the cluster writable' is_open a
must_on_server 'DELETE FROM b.t WHERE id = 9'
fails 8 'moves the other way' 'the import does not interfere' import "$URL/a,b" "${quickly[@]}"
must export "$URL/a,b" --verify
must_on_server 'INSERT INTO b.t VALUES(9, 9)'
fails 7 'b.t.*changed rows .tables: 1,' "an admin's write to the copy is found in the server's log" export "$URL/a,b" --cutover
must_on_server 'DELETE FROM b.t WHERE id = 9'

# --- an export's cutover that does not finish ---

# Holds one up after it has made the cluster read-only, stops its process, and ends its connections.
stall_cutover() {
	must_on_cluster 'UPDATE t SET n = n + 1' b
	on_server 'BEGIN; SELECT * FROM t FOR UPDATE; DO SLEEP(200)' b >/dev/null &
	wait_for 60 sleeper >/dev/null
	start_follower export a,b --cutover --force
	wait_for 60 server_gives $'Innodb_row_lock_current_waits\t1' "SHOW STATUS LIKE 'Innodb_row_lock_current_waits'"
	kill -STOP "$FOLLOWER"
	must_on_server "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist
		WHERE user = 'root' AND id <> CONNECTION_ID() ORDER BY id DESC"
	on_server - --force <<<"$said" >/dev/null
}
stall_cutover
holds 'a cutover makes the cluster read-only' is_closed a
kill -TERM "$FOLLOWER"
stop_follower CONT
like "$code: $err" '^130: .*accepts writes again' 'an interruption undoes that'
holds 'so the application goes on' is_open a
stall_cutover
kill_server KILL
kill -TERM "$FOLLOWER"
stop_follower CONT
like "$code: $err" '^130: .*still read-only' 'but not if the server cannot say whether the cutover is done'
holds 'which keeps the cluster read-only' is_closed a
revive_server
must_on_cluster "ALTER NAMESPACE a WITH (ACCESS = 'READ_WRITE'); ALTER NAMESPACE b WITH (ACCESS = 'READ_WRITE')"
stall_cutover
run_is 0 'another command takes the databases back' d export "$URL/a,b" --cutover
kill -TERM "$FOLLOWER"
stop_follower CONT
holds 'and the first one leaves them read-only in the cluster' is_closed a

must_on_cluster "ALTER NAMESPACE b WITH (ACCESS = 'READ_WRITE')"
fails 0 'Make sure that nothing writes' 'one that was opened by hand is not called read-only' export "$URL/a,b" --cutover

must_on_server 'INSERT INTO a.t(n) VALUES(8)'
run d import "$URL/a,b" --verify "${quickly[@]}"
like_without "$code: ${out//$'\n'/ } ${err//$'\n'/ }" '^0: .*without copying' Copied 'they move a second time, without a copy'
is "$(on_cluster 'SELECT GROUP_CONCAT(n ORDER BY id) FROM t' a)" 6,7,8 'with the writes of both sides'
run_is 0 'the way back can be given up' d export "$URL/a,b" --release-log

# --- a lost source, and one without a log ---

must import "$URL/lost"
kill_server KILL
fails 5 "$SERVER_PORT" 'a cutover needs the source' import "$URL/lost" --cutover
fails 5 'need the source' 'a forced one cannot copy again' import "$URL/lost" --cutover --force --restart
fails 2 'does not wait' 'or wait' import "$URL/lost" --cutover --force --timeout 1s
fails 0 'last writes may be missing' 'but works by itself' import "$URL/lost" --cutover --force
holds 'which opens the copy' is_open lost

revive_server --binlog-format=MIXED
must_on_cluster 'DROP DATABASE taken'
must import "$URL/taken"
must_on_server 'SET GLOBAL binlog_format = ROW'
fails 8 'add --restart' 'a log that was unusable during the copy is not followed' import "$URL/taken" --follow
restart_server --skip-log-bin
must_on_server 'INSERT INTO taken.t VALUES(2, 2)'
fails 8 'cannot be updated' 'without a log, the copy is not reported as current' import "$URL/taken"
fails 7 'taken.t' 'and a write since the copy prevents the cutover' import "$URL/taken" "${quickly[@]}"
fails 0 'cannot be detected' 'one command copies again and cuts over' import "$URL/taken" --restart "${quickly[@]}"
is "$(on_cluster 'SELECT count(*) FROM t' taken)" 2 'with that write'
finish

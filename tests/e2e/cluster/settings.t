#!/bin/bash
# drover config: validation, live changes, restarts, overrides, and the nodes that inherit settings.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

reports() { # SETTING FIELD NODES
	run d config get "$1" -o json
	[ "$(j "join ' ', @{\$_->{settings}[0]{$2}}")" = "$3" ]
}

# Asks the agent's own configuration, not the bookkeeping of `config`.
uses() { # NODE KEY VALUE
	sql_gives "$3" "SELECT value FROM system.settings WHERE name = '$2'" --read stale "$1"
}

rejects() { # REGEX ARGUMENT...
	run d config set "${@:2}"
	like "$code $err" "^2 .*$1" "rejected: ${*:2}"
}

make_cluster c --nodes 3
set_key 3 raft heartbeat_ms 100
set_key 3 limits slow_ms 1000
run_is 0 'the cluster starts' d start all
wait_health healthy || give_up 'a healthy cluster'
run_is 0 'a difference does not change the exit code' when_not_slow d status
like "$out" 'heartbeat_ms differs: 50 on n1, 50 on n2, 100 on n3 \(agent.ini\)' 'but is reported'

rejects 'unknown setting' nonsense=1
rejects ambiguous rows=5
rejects 'needs a value' slow_ms
rejects 'given twice' slow_ms=1 limits.slow_ms=2
rejects "each node's agent.ini" listen.http=off
rejects 'use 20..60000' slow_ms=7 election_ms=1
rejects 'twice heartbeat_ms' heartbeat_ms=200
rejects "n3's agent.ini" election_ms=150
rejects 'could make the cluster unreachable' connections=8 silence_ms=100
rejects 'needs limits.request_ms = 17334' lock_wait_ms=13000
is "$(d config list -o tsv | cut -f3 | sort -u | xargs)" 'default source' 'nothing was stored'

is "$(d completion words -- config set raft.el)" raft.election_ms 'names are completed'

run_is 0 'the log level is raised' d config set log.level=error
must_write 'CREATE NAMESPACE quiet'
holds 'administrative events are still recorded' until_true 60 story_has "'admin' created namespace quiet"
run_is 0 'and the level is reset' d config unset log.level

must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1), (2), (3)'
holds 'a reader has opened the namespace' sql 'SELECT x FROM t'
run_is 0 'live settings are changed' d config set limits.rows=2 statement_ms 200 SLOW_MS = 77
like "$out" 'slow_ms .*overridden by agent.ini on n3' 'an override counts even if it is the default'
is "$(d config get limits.rows)" 2 'get prints the value'
endless='WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c) SELECT max(i) FROM c'
for statement in "$endless" "INSERT INTO t $endless"; do
	run d sql -e "$statement"
	like "$err" 'longer than 200 ms' "the time limit applies to ${statement%% *}"
done
run d sql -o tsv -e 'SELECT x + 70 FROM t'
like_without "$out" 72 73 'so does the row limit'
run_is 0 'the time limit is lifted' d config unset statement_ms
must_write "CREATE TABLE a(x INTEGER PRIMARY KEY, y, z); CREATE TABLE b(x); INSERT INTO a(x) SELECT x FROM t;
	CREATE USER u1 PASSWORD 'x' ROLE reader; CREATE USER u2 PASSWORD 'x' ROLE reader; CREATE USER u3 PASSWORD 'x' ROLE reader"
is "$(d user list -o tsv | grep -c '^u[123]')" 3 "the row limit does not cut off drover's own queries"
holds 'nor the tables that system.tables counts' until_true 30 sql_gives 3 'SELECT count(*) FROM system.tables'
run_is 0 'nor a backup' d backup "$WORK/main.db"
must_write 'UPDATE a SET z = 1'
run d restore "$WORK/main.db" --into main --overwrite --yes
like "$out" '0 rows were restored into main.*; 3 changed rows were overwritten' 'nor a restore of rows'
run_is 0 'nor one of the namespace' d restore "$WORK/main.db" --yes
run_is 0 'it is unset' d config unset limits.rows
run d sql -o tsv -e 'SELECT x + 70 FROM t'
like "$out" 73 'which also applies at once'
holds 'changes are events' until_true 30 story_has "user 'admin' set limits.rows = 2"
sed -i '/^slow_ms/d' "$C/node3/agent.ini"
kill -HUP "$(pid_of 3)"
holds 'SIGHUP drops a removed override' until_true 30 uses 3 slow_ms 77

d config set append_kb=8192 >/dev/null 2>&1 &
run d config set inflight_mb=4
wait $!
is "$(($? + code))" 2 'of two concurrent changes that conflict, one is rejected'
run_is 0 'both are unset' d config unset append_kb inflight_mb

run_is 0 'a node is stopped' d stop 3 --yes
run_is 0 'settings that need a restart' d config set cache_mb=99 election_ms=190
like "$out" 'cache_mb .*needs a restart of n1, n2; not yet confirmed by n3' 'name the nodes'
holds 'and are not in use yet' uses 1 cache_mb 256
run_is 0 'the node starts despite a conflict with its agent.ini' d start 3
holds 'with the setting that it missed' until_true 30 uses 3 cache_mb 99
holds 'and reports the conflict' reports election_ms ignored n3
run d status
like "$out" 'cache_mb needs a restart of n1, n2' 'status names the nodes to restart'
run_is 0 'the conflict is removed' d config unset election_ms

run_is 0 'all stop' d stop all --yes
run_is 0 'one starts alone' d start 1
holds 'from its own copy' until_true 30 uses 1 cache_mb 99
echo '{"sto' >"$C/node2/data/settings"
rm -r "$C/node3/data"
run_is 0 'one starts with a damaged copy, and one emptied' d start 2 3
wait_health healthy || give_up 'a healthy cluster'
run_is 0 'a replica is added' d member add n4 --replica
d member token >"$WORK/token" 2>/dev/null
background "$DROVERD" --join "127.0.0.1:$((base + 1))" --token "$WORK/token" --dir "$C/node5" \
	--peer "127.0.0.1:$((base + 20))" --rpc "127.0.0.1:$((base + 21))" --learner 2>"$WORK/join.log"
all_run_it() {
	reports cache_mb restart '' &&
		[ "$(j 'join " ", values %{$_->{settings}[0]{running}}')" = '99 99 99 99 99' ]
}
holds 'they and a joined node have the setting from their first start' until_true 30 all_run_it

run_is 0 'a backup' d backup "$WORK/backup/"
run_is 0 'the settings are lost' d config unset cache_mb slow_ms
run_is 0 'a restore' d restore "$WORK/backup" --yes
is "$(d config get cache_mb)" 99 'brings them back'

finish

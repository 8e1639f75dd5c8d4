#!/bin/bash
# Read replicas: they follow under load, come back by themselves from a cut network, a dead source, a
# change of leadership and their own death, and miss and repeat nothing; they serve reads and send
# writes on to the leader.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

# A session's first read is the leader's, since nothing is known of what it must see; the next ones
# are answered by the node that is named, once it has what the first one saw.

# A field of a replica's "replication".
replication() { # NODE FIELD
	run d status -o json
	j "\$N{$1}{replication}{$2}"
}

source_is() { # NODE SOURCE
	[ "$(replication "$1" source_id)" = "$2" ]
}

source_is_not() { # NODE SOURCE
	local now
	now=$(replication "$1" source_id)
	[ "$now" != null ] && [ "$now" != "$2" ]
}

state_is() { # NODE STATE
	run d status -o json
	[ "$(j "\$N{$1}{sync_state}")" = "$2" ]
}

caught_up() { # NODE
	run d status -o json
	[ "$(j "my \$top = 0; for (1..3) { \$top = \$G{\$_}{committed} if \$G{\$_} && \$G{\$_}{committed} > \$top }
		\$N{$1}{sync_state} eq 'synced' && \$G{$1}{applied} >= \$top ? 1 : 0")" = 1 ]
}

load() {
	start_stress --concurrency 4 --batch 5 --hot-keys 10
}

# n4 follows n1; n5 follows n4; n6 follows anybody.
make_cluster c --nodes 3 --replicas 3
set_key 4 replica source '1, 2, 3'
set_key 4 store flush_ms 60000
set_key 5 replica source 4
# Sources first, so that nobody has to look for another one.
run_is 0 'three nodes are started' d start 1 2 3
run_is 0 'and three replicas' d start 4 5 6
holds 'the cluster is healthy' wait_health healthy
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
must_write "INSERT INTO t VALUES(1, 'one')"

run d status
like "$out" 'n4 +[0-9]+ +replica' 'status shows a replica as such'
for n in 4 5 6; do
	holds "n$n has what was written" until_true 60 caught_up "$n"
	holds "n$n serves session reads" sql_gives one 'SELECT 1; SELECT v FROM t' "$n"
	holds "and stale ones" until_true 60 sql_gives one 'SELECT v FROM t' "$n" --read stale
done
is "$(replication 4 source_id)" 1 'n4 follows the first of its sources'
is "$(replication 5 source_id)" 4 'n5 is chained to n4'
run d status -o json
is "$(j 'join ",", sort map { $_->{id} } @{$N{4}{replicas}}')" 5 'n4 knows who follows it'
like "$(j 'join ",", map { $_->{id} } @{$N{1}{replicas}}')" '4' 'and n1 as well'

# --- writes and linearizable reads go on to the leader ---
run_is 0 'a write sent to a replica is done by the leader' d sql 4 -e "INSERT INTO t VALUES(2, 'two')"
holds 'and comes back' until_true 60 sql_gives 2 'SELECT 1; SELECT count(*) FROM t' 4
holds 'a linearizable read is answered' sql_gives 2 'SELECT count(*) FROM t' 5 --read linearizable

# --- where readers wait for what is new, it becomes visible early: n4 could take a minute ---
written=0
seen_unasked() {
	written=$((written + 1))
	sql "INSERT INTO seen VALUES($written); SELECT count(*) FROM seen" 4 &&
		sql "INSERT INTO seen VALUES(-$written)" &&
		sql_gives "-$written" 'SELECT min(x) FROM seen' 4 --read stale
}
must_write 'CREATE TABLE seen(x INTEGER PRIMARY KEY)'
holds 'after a reader has waited, the next write is there without one' until_true 60 seen_unasked

# --- under load ---
load
holds 'replicas follow under load' until_true 60 state_is 5 synced
stop_stress 'a load with replicas'
for n in 4 5 6; do
	holds "n$n has all of it" until_true 60 caught_up "$n"
done
verify_ok 'replicas hold the same as the voters'

# --- the log of a replica, as it grows ---
must_write "INSERT INTO t VALUES(3, 'three')"
background timeout 100 "$DROVER" -c "$C/cluster.ini" wal 5 -f -n 1 -o json >"$WORK/wal.out" 2>&1
follower_pid=$!
must_write "INSERT INTO t VALUES(4, 'followed')"
holds 'drover wal -f follows a replica' until_true 60 grep -q followed "$WORK/wal.out"
kill -INT "$follower_pid"

# --- the network to a replica is cut ---
must_write "INSERT INTO t VALUES(5, 'before')"
wait_for 60 caught_up 6
run_is 0 'a replica is cut off' d partition isolate 6 --for 10m --yes
holds 'it says that it is' until_true 60 state_is 6 disconnected
must_write "INSERT INTO t VALUES(6, 'meanwhile')"
holds 'what it has it serves' until_true 60 sql_gives 5 'SELECT max(x) FROM t' 6 --read stale
like "$(replication 6 error)" 'nothing received' 'the status says why'
run_is 0 'the cut is healed' d heal
holds 'it comes back by itself' until_true 120 caught_up 6
holds 'and has what it missed' sql_gives meanwhile 'SELECT 1; SELECT v FROM t WHERE x = 6' 6

# --- the source dies ---
load
run_is 0 'the source is killed' d kill 1 --yes
holds 'its replica goes to another' until_true 60 source_is_not 4 1
stop_stress 'without the source'
run_is 0 'the source comes back' d start 1
holds 'all are well' wait_health healthy
holds 'the replica has all' until_true 60 caught_up 4
holds 'and so has the one behind it' until_true 60 caught_up 5
verify_ok 'nothing was missed or repeated'

# --- leadership changes at the source ---
must_write "INSERT INTO t VALUES(7, 'seven')"
old=$(leader)
load
run_is 0 'the leader is killed' d kill "$old" --yes
holds 'another leads' wait_leader "$old"
stop_stress 'with another leader'
run_is 0 'the old leader comes back' d start "$old"
holds 'all are well again' wait_health healthy
for n in 4 5 6; do
	holds "n$n follows through it" until_true 60 caught_up "$n"
done
verify_ok 'and nothing was missed or repeated'

# --- a replica dies ---
load
run_is 0 'two replicas are killed, one of them a source' d kill 4 6 --yes
must_write "INSERT INTO t VALUES(8, 'eight')"
run_is 0 'they are started' d start 4 6
stop_stress 'after the replicas were killed'
for n in 4 5 6; do
	holds "n$n is whole" until_true 120 caught_up "$n"
done
verify_ok 'replicas that were killed hold the same'

# --- a replica without its data is made anew ---
run_is 0 'a replica is stopped' d stop 6
rm -rf "$C/node6/data"
run_is 0 'it starts with nothing' d start 6
holds 'and has everything again' until_true 60 caught_up 6
verify_ok 'the same as the others'

# --- nobody to follow ---
run_is 0 'a replica is stopped again' d stop 5
set_key 5 replica max_retries 2
run d stop 4
run_is 0 'it starts without its only source' d start 5
holds 'it says loudly that it follows nobody' until_true 60 log_has 5 'error .*HAS NO SOURCE'
gave_up() {
	[ "$(replication 5 gave_up)" = 1 ] && [ "$(replication 5 retries)" -ge 2 ]
}
holds 'and in the status, with the attempts made' until_true 60 gave_up
holds 'and still serves what it has' sql_gives eight 'SELECT v FROM t WHERE x = 8' 5 --read stale

# --- it cannot be the cluster ---
run_is 0 'a replica is stopped once more' d stop 5
run timeout 60 "$DROVERD" recover -c "$C/node5/agent.ini" --force-new-cluster --yes
is "$code" 8 'a replica is not made a cluster of its own'
like "$err" 'is a replica, and a cluster can only be recovered from a voter' 'with the reason'

finish

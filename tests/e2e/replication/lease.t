#!/bin/bash
# The leader lease: its setting and status, and that a leader that is cut off or frozen returns no stale row.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

n1_has_lease() {
	run d transfer n1
	lease_is 1 held
}

reads() { # SCENE NAME
	run_is 0 "$2" /usr/bin/python3 -B "$ROOT/tests/e2e/replication/lease_reads.py" "$DROVER" "$C/cluster.ini" "$base" "$1"
}

run_is 2 'a lease shorter than two heartbeats is rejected' "$DROVER" up "$WORK/none" --lease-ms 60
like "$err" 'at least twice heartbeat_ms' 'with the reason'
holds 'before anything is created' test ! -e "$WORK/none"

make_cluster c --nodes 3 --mysql-defaults
# n1 does not notice that it has been replaced, so only the end of its lease stops its reads.
set_key 1 raft election_ms 60000
must start all
wait_for 60 has_leader
holds '--mysql-defaults leaves the lease off' lease_is 1 off
write_after_fault 'CREATE TABLE t(v INTEGER); INSERT INTO t VALUES (0)'
run_is 0 'drover up turns it on' d up --lease-ms 1000
holds 'the leader has a lease' until_true 60 n1_has_lease
holds 'a follower says why it has none' until_true 60 lease_is 2 'not leader'
like "$(d status)" 'lease of shard-1 on n1: [a-z ]+, [0-9]+ reads' 'the status shows it'
reads counted 'every kind of linearizable read uses it'
reads partition 'a leader that is cut off returns no stale row'
wait_for 60 n1_has_lease
reads pause 'nor does one that was frozen'
wait_for 60 n1_has_lease

# Grants now arrive so late that the lease ends before each renewal.
must config set lease_ms=100
must fault add n1:n2 delay 50ms
must fault add n1:n3 delay 50ms
reads long 'reads during which the lease ends succeed'
must heal

must config unset lease_ms
holds 'it is turned off without a restart' until_true 60 lease_is 1 off

lease_is_blamed() {
	run d status
	[[ $out = *'lease delays the election'* ]]
}
must config set lease_ms=10000
must_write 'UPDATE t SET v = 0'
verify_ok 'the voters have heard of a longer lease'
wait_for 60 n1_has_lease
must kill n1 --yes
holds 'the status says why no leader is elected' until_true 60 lease_is_blamed
finish

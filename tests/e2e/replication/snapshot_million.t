#!/bin/bash
# A follower that lost everything while a million entries passed comes back by snapshot, since the
# log was cut behind them; and a new node joins by snapshot.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3
for id in 1 2 3; do
	set_key "$id" wal segment_mb 1
	set_key "$id" wal keep_mb 4
	set_key "$id" wal keep_entries 20
done
run d start all
[ "$code" = 0 ] || give_up 'drover start all starts the cluster'
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE NAMESPACE stress'
must_write "CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT); INSERT INTO t VALUES(7, 'old')" -d stress

first_index() { # NODE
	run d status -o json
	j "\$G{$1}{first_index}"
}
log_was_cut() { # NODE BEYOND
	[ "$(first_index "$1")" -gt "$2" ]
}
came_by_snapshot() { # NODE NAME
	holds "$2 is brought a snapshot" log_has "$1" 'shard-1: installed the snapshot at [0-9]+'
	# What is in the snapshot never was in this node's log.
	holds "$2 has no log before it" test "$(first_index "$1")" -gt 1
}
not_rejoining() { # NODE
	[ ! -e "$C/node$1/data/rejoining" ]
}

# --- a million entries, while a follower is away and empty ---

away=$(follower)
run d status -o json
last=$(j "\$G{$away}{last_index}")
run_is 0 'a follower is stopped' d stop "$away"
rm -rf "$C/node$away/data"
run_is 0 'a million rows are written' d stress --fill --keys 1000000 --value-bytes 12 --concurrency 4 \
	--hot-keys 0 --read-ratio 0 --batch 1000 --duration 500ms --keep -o json
out=$(tail -n 1 <<<"$out")
is "$(j '$_->{verified} ? 1 : 0')" 1 'and are there, as they were acknowledged'
table=$(grep -o 'stress_[0-9a-f]*_keys' <<<"$err" | head -n 1)
must_write "UPDATE t SET v = 'new' WHERE x = 7" -d stress
lead=$(leader)
holds 'the log is cut behind what the follower had, and most of what came since' \
	until_true 60 log_was_cut "$lead" $((last + 50))

run_is 0 'it starts with an empty data directory' d start "$away"
holds 'and the cluster is healthy again' wait_health healthy
holds 'it has the newest row' until_true 60 sql_gives new 'SELECT v FROM t WHERE x = 7' "$away" --read stale -d stress
sql "SELECT count(*) FROM $table" "$away" --read stale -d stress
is "$value" 1000000 'and the million'
came_by_snapshot "$away" it
holds 'it takes part in full again' until_true 60 not_rejoining "$away"
verify_ok 'all nodes hold the same'

# --- a new node ---

run_is 0 'a node is added' d member add n4
holds 'all are well' wait_health healthy
came_by_snapshot 4 'the new node'
sql "SELECT count(*) FROM $table" 4 --read stale -d stress
is "$value" 1000000 'it has the million'
must_write "UPDATE t SET v = 'newer' WHERE x = 7" -d stress
holds 'and follows from there' until_true 60 sql_gives newer 'SELECT v FROM t WHERE x = 7' 4 --read stale -d stress
verify_ok 'all four hold the same'

finish

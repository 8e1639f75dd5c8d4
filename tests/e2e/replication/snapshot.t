#!/bin/bash
# The log is cut behind the data; a node that needs what was cut off gets a snapshot.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3 --shards 2
for id in 1 2 3; do
	set_key "$id" wal segment_mb 1
	set_key "$id" wal keep_mb 4
	set_key "$id" wal keep_entries 100
	set_key "$id" raft election_ms 300
done
run d start all
[ "$code" = 0 ] || give_up 'drover start all starts the cluster'
wait_health healthy || give_up 'the cluster becomes healthy'

# A namespace in each of the two data groups; in the one of q nothing happens after this.
must_write 'CREATE NAMESPACE q'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
must_write 'CREATE TABLE quiet(x INTEGER PRIMARY KEY)' -d q
must_write 'INSERT INTO quiet VALUES(1), (2), (3)' -d q
must_write "INSERT INTO t WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
	WHERE i < 1000) SELECT i, hex(randomblob(100)) FROM n"

first_index() { # NODE
	run d status -o json
	j "\$G{$1}{first_index}"
}
# shellcheck disable=SC2317
was_cut() { # NODE
	[ "$(first_index "$1")" -gt 100 ]
}
log_small() {
	run d status -o json
	[ "$(j 'my $most = 0; for (values %N) { $most = $_->{log}{bytes} if $_->{log}{bytes} > $most }
		$most <= 6 * 1048576 ? 1 : 0')" = 1 ]
}

# A follower loses everything while far more passes than the log keeps.
away=$(follower)
run_is 0 'a follower is stopped' d stop "$away"
rm -rf "$C/node$away/data"
run_is 0 'the others are written to' d stress --fill --keys 60000 --duration 500ms --concurrency 8 \
	--batch 5 --value-bytes 200 -d main --keep --hot-keys 4
# How many entries that makes depends on the machine; these make sure of enough.
must_write 'CREATE TABLE filler(v)'
must_write "$(for _ in {1..250}; do echo 'INSERT INTO filler VALUES(randomblob(30000));'; done)"
must_write "UPDATE t SET v = 'new' WHERE x = 7"
lead=$(leader)
holds 'the log was cut behind the data' until_true 60 was_cut "$lead"
run d status -o json
is "$(j "\$G{$lead}{first_index} - \$G{$lead}{snapshot_index}")" 1 'the status says how far as snapshot_index'
holds 'the log stays small, though one group is quiet' until_true 60 log_small
run_is 0 'it starts with an empty data directory' d start "$away"
holds 'and the cluster is healthy again' wait_health healthy
holds 'it has every row' until_true 60 sql_gives 1000 'SELECT count(*) FROM t' "$away" --read stale
holds 'and the newest' until_true 60 sql_gives new 'SELECT v FROM t WHERE x = 7' "$away" --read stale
holds 'and what a quiet namespace holds' \
	until_true 60 sql_gives 3 'SELECT count(*) FROM quiet' "$away" --read stale -d q
holds 'it was brought a snapshot' log_has "$away" 'installed the snapshot at [0-9]+'
# shellcheck disable=SC2317
not_rejoining() {
	[ ! -e "$C/node$away/data/rejoining" ]
}
holds 'it takes part in full again' until_true 60 not_rejoining
verify_ok 'all nodes hold the same'

# It lives with what it got: over a restart, and over a kill.
run_is 0 'it is killed' d kill "$away" --yes
run_is 0 'and started' d start "$away"
holds 'and all are well' wait_health healthy
must_write "UPDATE t SET v = 'newer' WHERE x = 7"
holds 'it follows' until_true 60 sql_gives newer 'SELECT v FROM t WHERE x = 7' "$away" --read stale
verify_ok 'all nodes hold the same'

# One that was away for a little is sent entries.
run_is 0 'a follower is stopped for a moment' d stop "$away"
must_write "UPDATE t SET v = 'newest' WHERE x = 7"
before=$(grep -c 'fetching a snapshot' "$C/node$away/droverd.log")
run_is 0 'and started' d start "$away"
holds 'it catches up' until_true 60 sql_gives newest 'SELECT v FROM t WHERE x = 7' "$away" --read stale
is "$(grep -c 'fetching a snapshot' "$C/node$away/droverd.log")" "$before" 'without a snapshot'

# The databases are gone, and so is the log that could make them again.
run_is 0 'a follower is stopped' d stop "$away"
rm -rf "$C/node$away/data"/group-1*
run_agent "$C/node$away/agent.ini"
[ "$code" = 1 ] || give_up 'with its databases deleted and its log cut a node does not start'
pass 'with its databases deleted and its log cut a node does not start'
like "$err" 'no snapshot in .*snapshots fills the gap' 'it says what is wrong'
like "$err" 'remove the whole data directory' 'and what to do'
rm -rf "$C/node$away/data"
run_is 0 'that done it starts' d start "$away"
holds 'and has everything' until_true 60 sql_gives newest 'SELECT v FROM t WHERE x = 7' "$away" --read stale

finish

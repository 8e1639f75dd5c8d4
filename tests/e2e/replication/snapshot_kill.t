#!/bin/bash
# Snapshots under way when somebody dies: the one who fetches it, the one who sends it. Whoever comes
# back has its old data or the new ones, never a part of both. And drover snapshot.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3
for id in 1 2 3; do
	set_key "$id" wal segment_mb 4
	set_key "$id" wal keep_mb 12
	set_key "$id" wal keep_entries 10
done
run d start all
[ "$code" = 0 ] || give_up 'drover start all starts the cluster'
wait_health healthy || give_up 'the cluster becomes healthy'

must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
fill() { # FIRST: 400 rows from there on
	must_write "INSERT INTO t WITH RECURSIVE n(i) AS (VALUES($1) UNION ALL SELECT i + 1 FROM n
		WHERE i < $1 + 399) SELECT i, hex(randomblob(1000)) FROM n"
}
for ((i = 0; i < 30; i++)); do
	fill $((i * 400 + 1))
done

# --- drover snapshot ---

lead=$(leader)
run_is 0 'a node copies its data' d snapshot "$lead"
like "$out" 'n[123] +1 +shard-1 +[0-9]+ +[0-9]+ +1' 'a line for each group'
run_is 0 'of one group' d snapshot "$lead" --group 1 -o json
is "$(j '@$_ == 1 && $_->[0]{group} == 1 && $_->[0]{bytes} > 1000000 && $_->[0]{node_id}')" "$lead" \
	'JSON tells the same'
index=$(j '$_->[0]{index}')
run d status -o json
holds 'the status shows it' test "$(j "\$G{$lead}{snapshot_index}")" -ge "$index"
run_is 0 'of several nodes, as TSV' d snapshot 1 2 3 -o tsv
is "$(wc -l <<<"$out")" 7 'a line for each group of each'
run_is 2 'a node must be named' d snapshot
run_is 2 'and a group that is there' d snapshot "$lead" --group 9
like "$err" 'no group 9' 'says so'
# shellcheck disable=SC2317
cut_off() {
	run d status -o json
	[ "$(j "\$G{$lead}{first_index}")" -gt 15 ]
}
holds 'the log is cut behind it' until_true 60 cut_off

# --- the one who fetches dies, again and again ---

away=$(follower)
run_is 0 'a follower is stopped' d stop "$away"
rm -rf "$C/node$away/data"
fill 20001
for ((i = 0; i < 8; i++)); do
	background "$DROVERD" -c "$C/node$away/agent.ini" 2>>"$C/node$away/droverd.log"
	pid=$!
	sleep "0.$((18 + 4 * i))"
	kill -KILL "$pid" 2>/dev/null
	wait "$pid" 2>/dev/null
	must_write "INSERT INTO t VALUES($((30000 + i)), 'while it was away')"
done
run_is 0 'it is started and stays' d start "$away"
holds 'all are well' wait_health healthy
holds 'it has every row' until_true 60 sql_gives 12408 'SELECT count(*) FROM t' "$away" --read stale
verify_ok 'all nodes hold the same'
left() {
	local each
	for each in "$C/node$away/data/snapshots"/in-* "$C/node$away/data/snapshots"/whole-*; do
		echo "$each"
	done
}
nothing_left() {
	[ -z "$(left)" ]
}
holds 'nothing is left of what was received' until_true 60 nothing_left

# --- the one who sends dies ---

run_is 0 'a follower is stopped' d stop "$away"
rm -rf "$C/node$away/data"
fill 40001
for ((i = 0; i < 4; i++)); do
	run d start "$away"
	sleep "0.$((1 + 2 * i))"
	lead=$(leader)
	if [ -z "$lead" ] || [ "$lead" = "$away" ]; then
		continue
	fi
	run d kill "$lead" --yes
	run d start "$lead"
	wait_health healthy || give_up 'the cluster recovers'
	run d stop "$away"
	rm -rf "$C/node$away/data"
	write_after_fault "INSERT INTO t VALUES($((50000 + i)), 'while it was away')"
done
run d start "$away"
holds 'all are well' wait_health healthy
sql 'SELECT count(*) FROM t'
want=$value
holds 'it has every row' until_true 60 sql_gives "$want" 'SELECT count(*) FROM t' "$away" --read stale
verify_ok 'all nodes hold the same'

finish

#!/bin/bash
# Contents of files on the agents' disks: what was acknowledged survives a killed agent, and copies
# that are damaged, deleted, emptied or gone with their node are made again. A new node gets its share.
# Needs: e2e/chunk_client
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 4
for n in 1 2 3 4; do
	set_key $n store files_away_s 1
	set_key $n store files_reserve_mb 64
done
run d start all
[ "$code" = 0 ] || give_up 'the cluster starts'
wait_health healthy || give_up 'the cluster becomes healthy'

client() { # NODE VERB...
	"$(dirname "$DROVER")/e2e/chunk_client" "$C/cluster.ini" "$@"
}
chunks_of() { # NODE: their files, one a line
	find "$C/node$1/data/chunks" -mindepth 3 -name '*-*' ! -name '*-*-*'
}

# Every chunk has two good copies, and nobody complains. The cluster notices what it was not told
# within seconds; `check` reads all copies.
whole() { # healthy|degraded: then a node is away, and `check` says so
	run d fs check docs -o json
	[ "$code" = "$([ "$1" = healthy ] && echo 0 || echo 3)" ] &&
		[ "$(j '$_->[0]{ok} && $_->[0]{copies} == 2 * $_->[0]{chunks} && !$_->[0]{spare} && $_->[0]{chunks} > 0 ? 1 : 0')" = 1 ] &&
		has_health "$1"
}
heals() { # NAME [HEALTH]
	if until_true 60 whole "${2:-healthy}"; then
		pass "$1"
	else
		fail "$1" "$said" "$(d fs check docs 2>&1)" "$(d status 2>&1)"
	fi
}

# --- acknowledged is on the disk ---

background client 2 put 77 1 1 700000 2000 >"$WORK/acknowledged" 2>/dev/null
has_some() {
	[ "$(wc -l <"$WORK/acknowledged")" -ge 20 ]
}
until_true 60 has_some || give_up 'chunks are written'
must kill 2 --yes
wait $! 2>/dev/null
last=$(tail -n 1 "$WORK/acknowledged")
run d start n2
wait_health healthy || give_up 'the cluster is healthy again'
run_is 0 'what was acknowledged before kill -9 is there' client 2 get 77 1 1 700000 "$last"
run client 2 get 77 1 $((last + 50)) 700000
like "$code $err" '^1 .*NOT_FOUND$' 'and nothing else'

run d fault add n2 disk-full
run client 2 put 77 1 9999 700000
like "$code $err" '^1 .*DISK_FULL$' 'a full disk takes no chunk'
run d heal
wait_health healthy || give_up 'the cluster is healthy again'

# --- copies are made again ---

run_is 0 'a file system is made' d fs create docs --trash 0h
mkdir "$WORK/src"
for i in {1..12}; do
	head -c 200000 /dev/urandom >"$WORK/src/$i"
done
head -c 9000000 /dev/urandom >"$WORK/src/large"
run_is 0 'files are stored' d fs put -r "$WORK/src" docs:/
heals 'with two copies each'

all_chunks() {
	for n in 1 2 3 4; do
		chunks_of "$n"
	done
}
garbled=$(all_chunks | head -n 1)
printf garbled | dd of="$garbled" bs=1 seek=70000 conv=notrunc status=none
heals 'a damaged copy is replaced'

rm "$(all_chunks | tail -n 1)"
heals 'a deleted copy is made again'

run d stop n4
rm -rf "$C/node4/data/chunks"
run d start n4
heals 'a node whose chunks were removed gets copies again'

# There are so few chunks that a node may have none, and `check` would not miss that one.
fullest_node() {
	for n in 1 2 3 4; do
		echo "$(chunks_of "$n" | wc -l) $n"
	done | sort -n | awk 'END { print $2 }'
}
two_each() {
	run d fs check docs -o json
	[ "$(all_chunks | wc -l)" = "$(j '2 * $_->[0]{chunks}')" ]
}
until_true 60 two_each || give_up 'the disks have only the copies that are needed'
away=$(fullest_node)
kill -KILL "$(pid_of "$away")"
heals 'the copies of a node that stays away are made elsewhere' degraded
run d start "n$away"
heals 'and given up when it is back'
holds 'so that no disk has more than it needs' until_true 60 two_each

run_is 0 'a node is removed' d member remove n4 --yes
heals 'its copies are made again on those that stay'

head -c 32000000 /dev/urandom >"$WORK/src/larger"
run d fs put "$WORK/src/larger" docs:/src/
run_is 0 'another one joins' d member add n5
has_share() {
	[ "$(chunks_of 5 | wc -l)" -gt 0 ]
}
holds 'it gets some of the copies that there are' until_true 60 has_share
run_is 0 'and nothing is missing meanwhile' d fs check docs
run d fs get -r docs:/src "$WORK/got"
holds 'all files are as they were' diff -r "$WORK/src" "$WORK/got"

# --- and go when nobody needs them ---

# The new node has the default settings, with which it would keep a spare copy for up to an hour.
set_key 5 store files_away_s 1
run_is 0 'the new node restarts' d restart n5 --yes
run d fs rm -r docs:/src/large
heals 'the others stay when a file is removed'
gone() {
	[ "$(for n in 1 2 3; do chunks_of "$n"; done | wc -l)" = 0 ]
}
run d fs drop docs --yes
holds 'the chunks of a file system that was dropped go' until_true 60 gone
finish

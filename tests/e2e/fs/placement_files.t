#!/bin/bash
# Copies of chunks go to different zones: when they are written, when zones are set later, and when a
# node is removed.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

head -c 20000 /dev/urandom >"$WORK/file"
# One command for each file, because a command packs small files into one chunk.
put_files() { # PREFIX
	seq 16 | xargs -P 4 -I {} "$DROVER" -c "$C/cluster.ini" fs put "$WORK/file" "files:/$1{}" \
		>"$WORK/puts" 2>&1 || give_up "files are written: $(cat "$WORK/puts")"
}
# Zone a has nodes 1 to 3, and zone b the others.
in_both_zones() { # NUMBER OF CHUNKS
	sql_gives "$1" "SELECT count(*) FROM fs_chunk WHERE refs > 0
		AND ' ' || copies || ' ' GLOB '* [123] *' AND ' ' || copies || ' ' GLOB '* [45] *'" -d files
}

start_cluster c --nodes 4
must fs create files
put_files old
for node in 1 2 3; do
	must member set "n$node" --zone a
done
must member set n4 --zone b
holds 'copies that share a zone are moved apart' until_true 60 in_both_zones 16

run_is 0 'a node is added with a zone and a priority' d member add n5 --zone b --priority 0
run d member list
like "$out" ' n5 .* 0 +b$' 'which the list shows'
put_files new
holds 'new chunks are written to both zones' in_both_zones 32

run_is 0 'a node is removed' d member remove n4 --yes
holds 'and its copies stay in its zone' sql_gives 32 "SELECT count(*) FROM fs_chunk
	WHERE refs > 0 AND ' ' || copies || ' ' GLOB '* 5 *'" -d files
finish

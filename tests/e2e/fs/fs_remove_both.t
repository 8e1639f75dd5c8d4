#!/bin/bash
# A removal does not rely on copies on a node that is being removed too, and reports trash that it cannot move.
# Needs: e2e/chunk_client
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

announce() { # NODE leave|stay
	exits_with 0 "$(dirname "$DROVER")/e2e/chunk_client" "$C/cluster.ini" "$@" || give_up "n$1 is told to $2"
}
trash_is_on() { # ID ID
	sql_gives 1 "SELECT count(*) FROM fs_chunk WHERE refs = 0 AND len > 0
		AND ' ' || copies GLOB '* $1*' AND ' ' || copies GLOB '* $2*'" -d two
}
# The cluster refuses a removal until the previous one is complete.
remove() { # NODE
	until_true 60 exits_with 0 d member remove "$1" --yes
}

start_cluster c --nodes 4
must fs create two
head -c 20000 /dev/urandom >"$WORK/file"
announce 3 leave
announce 4 leave
must fs put "$WORK/file" two:
must fs rm two:/file
announce 3 stay
announce 4 stay
holds 'a chunk in the trash is on n1 and n2' trash_is_on 1 2

announce 2 leave
holds 'n1 is removed while n2 is leaving' remove n1
like_without "$err" 'all chunks are on other nodes \(1,' 'in the trash' 'it reports that all was moved'
holds 'both copies are on the nodes that stay' trash_is_on 3 4

announce 4 leave
holds 'trash that no node accepts does not prevent a removal' remove n3
like_without "$err" 'without n3, 1 chunks in the trash have no available copy' 'are on other nodes' 'but is reported'

finish

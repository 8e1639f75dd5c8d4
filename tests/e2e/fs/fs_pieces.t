#!/bin/bash
# A file with more pieces than one answer can list is read and checked to its end.
# Needs: e2e/fs_volume
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1
run_is 0 'a file system is created' d fs create docs --copies 1
run_is 0 'and a file of 60,001 pieces' timeout 240 "$(dirname "$DROVERD")/e2e/fs_volume" "$C/cluster.ini" docs pieces
perl -e 'print "x\0" x 60000, "the last chunk"' >"$WORK/wanted"

run_is 0 'its pieces are located' d fs where docs:/pieces -o json
is "$(j '$_->[0]{stored_bytes}')" 60014 'all of them'
# It lists the pieces as fs where does, but fetches them one by one, which is slow beside other tests.
if [ -n "${THOROUGH:-}" ]; then
	run_is 0 'it is printed' d fs cat docs:/pieces
	holds 'completely' cmp "$WORK/out" "$WORK/wanted"
fi
run_is 0 'it is copied' d fs get docs:/pieces "$WORK/got"
holds 'completely' cmp "$WORK/got" "$WORK/wanted"

chunk=$(grep -rlF 'the last chunk' "$C/node1/data/chunks")
holds 'its last chunk is lost' rm "$chunk"
run_is 7 'which the check finds' d fs check docs
like "$out" '^docs:/pieces: ' 'and it names the file'

finish

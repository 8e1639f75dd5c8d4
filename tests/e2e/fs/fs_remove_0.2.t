#!/bin/bash
# The command line of 0.2.0 moves no chunks, so it must not remove a node that has the last copy of one.
# Needs: 0.2.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.2.0) || give_up 'release 0.2.0 is built'

start_cluster c --nodes 3
run_is 0 'a file system with one copy is made' d fs create one --copies 1
head -c 20000 /dev/urandom >"$WORK/file"
run_is 0 'a file is stored' d fs put "$WORK/file" one:/
run d fs where one:/file -o json
holder=$(j '(grep { $_->{held_bytes} } @$_)[0]{node}')

run_is 8 'its node is not removed' "$OLD/drover" -c "$C/cluster.ini" member remove "$holder" --yes
like "$err" 'last available copy of [0-9]+ chunks? of file system one' 'with the reason'
run d fs get one:/file "$WORK/got"
holds 'the file is whole' cmp "$WORK/file" "$WORK/got"

finish

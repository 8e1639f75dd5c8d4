#!/bin/bash
# Whole trees of files, into a file system and out of it: everything that files have, and what must not
# matter: nodes that are killed, full or have damaged copies, and commands that are interrupted.
# Needs: pymysql e2e/fs_volume
# shellcheck source=tests/e2e/lib.sh

# A small disk is a mount, so this wants a root, be it one in a namespace of its own.
if [ "$(id -u)" != 0 ] && [ -z "${E2E_UNSHARED:-}" ]; then
	if unshare --user --map-root-user --mount true 2>/dev/null; then
		E2E_UNSHARED=1 exec unshare --user --map-root-user --mount "$0" "$@"
	fi
fi
. "$(dirname "$0")/../lib.sh"

tree() { # make|tell DIR
	/usr/bin/python3 "$ROOT/tests/e2e/fs/fs_tree.py" "$@"
}
# Gets a directory of the file system; is it the same as one here?
gets() { # PATH DIR
	rm -rf "$WORK/got"
	run d fs get -r "docs:$1" "$WORK/got"
	[ "$code" = 0 ] || return 1
	[ -s "$2.listing" ] || tree tell "$2" >"$2.listing"
	tree tell "$WORK/got" >"$WORK/told"
	run diff "$2.listing" "$WORK/told"
	[ "$code" = 0 ]
}
small_disk() { # DIR MIB
	mkdir -p "$1"
	mount -t tmpfs -o "size=$2m,mode=700" drover-e2e "$1" 2>/dev/null || return 1
	mounts+=("$1")
}
chunks_of() { # NODE
	find "$C/node$1/data/chunks" -type f -size +100k 2>/dev/null
}

start_cluster c --nodes 3
run_is 0 'a file system is made' d fs create docs

volume() { # CASE [FILE...]
	timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) "$(dirname "$DROVERD")/e2e/fs_volume" "$C/cluster.ini" docs "$@"
}
run_is 0 'who changes something sees it at once' volume own
run_is 0 'a session that has ended is replaced' volume ended
mkfifo "$WORK/go"
volume close <"$WORK/go" >"$WORK/closed" &
closing=$!
children+=("$closing")
exec 5>"$WORK/go"
wait_for 60 grep -q ready "$WORK/closed"
for n in 1 2 3; do
	kill -STOP "$(pid_of $n)"
done
echo >&5
wait "$closing"
is "$?" 0 'a file system is closed although no node answers'
for n in 1 2 3; do
	kill -CONT "$(pid_of $n)"
done
holds 'the cluster is healthy' wait_health healthy

tree make "$WORK/all"
run_is 0 'a tree with all that files have is put' d fs put -r "$WORK/all" docs:
holds 'and comes back the same' gets /all "$WORK/all"
run_is 0 'it is put again, over itself' d fs put -r "$WORK/all" docs:/
holds 'which changes nothing' gets /all "$WORK/all"
run_is 0 'what is in it is put elsewhere' d fs put -r "$WORK/all/." docs:/new
holds 'and is the same' gets /new "$WORK/all"

mkdir -p "$WORK/other/empty" "$WORK/other/none"
echo new >"$WORK/other/two"
echo file >"$WORK/other/a"
run_is 1 'files do not replace directories, nor directories files' d fs put -r "$WORK/other/." docs:/new
like "$err" "other/./a.*cannot replace a directory with a file" 'the file is named'
like "$err" "other/./none.*cannot replace a file with a directory" 'so is the directory'
run d fs cat docs:/new/two
is "$out" new 'the others are there'
run d fs ls docs:/new/a/b/c
is "$out" "closed
none2" 'and the directory is as it was'
run_is 0 'a tree is removed' d fs rm -r docs:/new
run d fs ls docs:/
is "$out" all 'and nothing else'

# The last chunk of the first file is confirmed while its earlier pieces are being recorded.
run_is 0 'a file of many pieces is put slowly' volume put "$WORK/all/sieve" "$WORK/all/inline"
holds 'and has all of them' cmp "$WORK/all/sieve" <(d fs cat docs:/sieve)

mkdir "$WORK/large"
for n in 1 2 3 4 5 6 7 8 9; do
	head -c 9000000 /dev/urandom >"$WORK/large/$n"
done
# Starts to put it and returns when the first contents are on a node.
start_copy() { # PATH
	before=$(chunks_of 1 | wc -l)
	background "$DROVER" -c "$C/cluster.ini" fs put -r "$WORK/large/." "docs:$1"
	copy=$!
	wait_for 60 more_chunks
}
more_chunks() {
	[ "$(chunks_of 1 | wc -l)" -gt "$before" ]
}

run d fs mkdir docs:/ended
start_copy /ended
kill -TERM "$copy" 2>/dev/null
wait "$copy"
run_is 0 'what an interrupted copy has put can be got' d fs get -r docs:/ended "$WORK/ended"
run diff -r "$WORK/large" "$WORK/ended"
is "$err" '' 'and compared'
unlike "$out" 'differ|Only in .*ended' 'every file is whole, and there are no others'

victim=$(follower)
start_copy /killed
kill -KILL "$(pid_of "$victim")"
wait "$copy"
is "$?" 0 'a node is killed while files are put, which ends well'
holds 'and all is there' gets /killed "$WORK/large"
run_is 0 'the node starts again' d start "$victim"
holds 'the cluster is healthy' wait_health healthy

# Not on the node that was killed: it may have no copies of these files.
damaged=$((victim % 3 + 1))
chunks_of "$damaged" | while read -r file; do
	printf damaged | dd of="$file" bs=1 seek=70000 conv=notrunc status=none
done
holds 'all copies on a node are damaged: others are read' gets /killed "$WORK/large"
# The list of a chunk's copies has a minus before the id of a node whose copy is damaged.
holds 'and the cluster learns of it' until_true 60 sql_gives 1 \
	"SELECT count(*) > 0 FROM fs_chunk WHERE copies LIKE '%-$damaged%'" -d docs

if ! small_disk "$WORK/small" 5; then
	skip 'full disks' 'a small disk cannot be mounted here'
	finish
fi
run d fs get -r docs:/killed "$WORK/small"
is "$code" 1 'files do not fit on a disk here'
like "$err" 'No space left on device' 'which is said'
is "$(find "$WORK/small" -type f)" '' 'and no half file is left'

# With the damaged copies, those that are hidden next would be the last of some files.
run_is 0 'the file system is dropped' d fs drop docs --yes
run_is 0 'and made anew' d fs create docs
run_is 0 'a node ends' d stop 3
# Less than what a node keeps free in any case.
small_disk "$C/node3/data/chunks" 64 || give_up 'it gets a small disk'
run_is 0 'and is back with a full disk' d start 3
holds 'the cluster is healthy' wait_health healthy
run_is 0 'a tree is put' d fs put -r "$WORK/all/." docs:/full
holds 'and is there' gets /full "$WORK/all"
is "$(chunks_of 3)" '' 'on the other nodes'

finish

#!/bin/bash
# Random operations on a mounted file system and on a local directory give the same: on the bytes of a file,
# also through mmap, and on names. SEED=7 repeats a run.
# Needs: fuse e2e/fs_random
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

mounting
start_files
m=$WORK/m
mount_files "$m"
seed=${SEED:-$DEFAULT_SEED}

for n in 1 2 3 4; do
	mkdir -p "$m/bytes$n" "$m/names$n" "$WORK/bytes$n" "$WORK/names$n"
	background "$(dirname "$DROVER")/e2e/fs_random" bytes "$m/bytes$n" "$WORK/bytes$n" $((seed + n)) 300 \
		>"$WORK/bytes$n.log"
	bytes[n]=$!
	background "$(dirname "$DROVER")/e2e/fs_random" names "$m/names$n" "$WORK/names$n" $((seed + n)) 600 \
		>"$WORK/names$n.log"
	names[n]=$!
done
for n in 1 2 3 4; do
	wait "${bytes[n]}"
	is "$?$(cat "$WORK/bytes$n.log")" 0 "a file's bytes are right, seed $((seed + n))"
	wait "${names[n]}"
	is "$?$(cat "$WORK/names$n.log")" 0 "names and attributes are right, seed $((seed + n))"
done

# What it was, another mount reads as well.
other=$WORK/other
mount_files "$other"
for n in 1 2 3 4; do
	cmp "$WORK/bytes$n/file" "$other/bytes$n/file"
	is $? 0 'another mount has the same bytes'
done
run diff -r --no-dereference "$WORK/names1" "$other/names1"
is "$code$out" 0 'and names'
holds 'umount' in_time 20 umount "$m" "$other"
run_is 0 'the end' d stop all --yes

finish

#!/bin/bash
# Full disks give ENOSPC, to commands and mounts, for chunks and for small files. Removing works, and
# expired trash is freed at once, with the default settings of the agents. Unexpired trash stays.
# Needs: fuse
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

unshare_test --mount
mounting
make_cluster c --nodes 3
for n in 1 2 3; do
	data=$C/node$n/data
	cp -a "$data" "$WORK/data$n"
	mount -t tmpfs -o size=400m,mode=700 drover-e2e "$data" || skip_all 'tmpfs cannot be mounted'
	mounts+=("$data")
	cp -a "$WORK/data$n/." "$data/"
done
run d start all
wait_health healthy || give_up 'the cluster becomes healthy'

leave() { # MIB: free on each disk, of which 100 are the reserve
	local n data
	for n in 1 2 3; do
		data=$C/node$n/data
		rm -f "$data/filler"
		fallocate -l $(($(stat -f -c '%a * %S' "$data") - ($1 << 20))) "$data/filler"
	done
}
fill() { # NAME
	local i
	for i in {1..30}; do
		run d fs put "$WORK/file" "$1:/$i"
		[ "$code" = 0 ] || break
	done
	like "$code $err" '^1 .*too few nodes have free space' "put fills $1"
}
fits() {
	run d fs put "$WORK/file" files:/again
	[ "$code" = 0 ]
}
has_ballast() {
	[ "$(find "$C"/node*/data/ballast -size +1M 2>/dev/null | wc -l)" = 3 ]
}

head -c 8000000 /dev/urandom >"$WORK/file"
run_is 0 'a file system without a trash' d fs create files --trash 0
run_is 0 'and one with it' d fs create kept
m=$WORK/m
mount_files "$m"
run_is 0 'a file is stored' d fs put "$WORK/file" kept:/precious
run_is 0 'and backed up' d backup -d kept "$WORK/kept.db"
run_is 0 'and removed' d fs rm kept:/precious
run_is 0 'another is stored' d fs put "$WORK/file" kept:/newer
run_is 0 'and backed up' d backup -d kept "$WORK/newer.db"
run_is 0 'and undone by a restore' d restore "$WORK/kept.db" --yes
run_is 0 'after which the first is removed again' d fs rm kept:/precious
wait_for 30 has_ballast

# --- chunks that are stored before the quota is checked ---

run_is 0 'a file system with a quota' d fs create limited --quota 10M
run_is 0 'has a file' d fs put "$WORK/file" limited:
head -c 200M /dev/zero >"$WORK/huge"
is_stopped_early() {
	run d fs put "$WORK/huge" limited:
	[[ $err == *'cannot store more in this file system: Disk quota exceeded'* ]]
}
holds 'the nodes refuse chunks far beyond the quota' until_true 60 is_stopped_early
rm "$WORK/huge"
# A node refuses chunks at 110 MiB. It deletes them at once while it has more than the quota plus
# 64 MiB, so what arrived during its last scan can remain until the regular collection.
is_freed() {
	du -sm "$C"/node*/data/chunks/* | awk '$1 > 10 + 64 + 1 { print; over = 1 } END { exit over || NR < 3 }'
}
holds 'and delete those that they took' until_true 60 is_freed
run_is 0 'the file system is purged' d fs purge limited --yes
is_rest_freed() {
	[ "$(du -cm "$C"/node*/data/chunks | tail -n 1 | cut -f 1)" -lt 60 ]
}
holds 'which deletes the rest' until_true 60 is_rest_freed

# --- chunks ---

leave 135
fill files
for i in 1 2; do
	run in_time 60 dd if=/dev/zero of="$m/large$i" bs=1M count=40 conv=fsync
	like "$code $err" '^1 .*No space left on device' 'a write to the mount fails, and does not hang'
done
holds 'the files are removed' in_time 60 find "$m" -type f -delete
is_empty() {
	run d fs df files -o json
	[ "$(j '$_->[0]{disk_bytes}')" = 0 ]
}
holds 'all their chunks go, also those of the failed writes' until_true 60 is_empty
holds 'and their space returns' until_true 60 fits
holds 'also for the mount' until_true 60 in_time 60 dd if="$WORK/file" of="$m/new" bs=1M conv=fsync status=none
run_is 0 'the backup is restored' d restore "$WORK/kept.db" --yes
holds 'the unexpired trash was kept' cmp "$WORK/file" <(d fs cat kept:/precious)
run_is 0 'the newer backup is restored' d restore "$WORK/newer.db" --yes
holds 'what a restore had undone was kept too' cmp "$WORK/file" <(d fs cat kept:/newer)

fill kept
run_is 0 'a full file system is dropped' d fs drop kept --yes
run_is 0 'and its space is free' d fs put "$WORK/file" files:/after

# --- small files, which may use half of the reserve ---

leave 45
head -c 16000 /dev/urandom >"$WORK/small"
is_refused() {
	run d fs put "$WORK/small" files:/small
	[[ "$code $err" =~ ^1\ .*No\ space\ left\ on\ device ]]
}
holds 'small files are refused before the disks are full' until_true 60 is_refused
run in_time 60 mkdir "$m/directory"
like "$code $err" '^1 .*No space left on device' 'and so are directories on a mount'
holds 'truncating works' in_time 60 truncate -s 0 "$m/new"
holds 'and removing' in_time 60 rm "$m/again" "$m/after"
leave 135
holds 'with space, small files are accepted again' until_true 60 exits_with 0 d fs put "$WORK/small" files:/small
finish

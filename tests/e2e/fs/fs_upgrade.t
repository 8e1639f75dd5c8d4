#!/bin/bash
# A mount of a release and a current one keep working while a cluster of that release is upgraded node by
# node. With RELEASE=0.2.0, the current one makes appends atomic by itself once all nodes are new.
# Needs: fuse 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"
STATISTICS=yes

mounting
OLD=$("$ROOT/scripts/released" "$RELEASE") || give_up "release $RELEASE is built"
export DROVER_AGENT=$OLD/droverd
start_files
old=$WORK/old
new=$WORK/new
other=$WORK/other
MOUNT=$OLD/drover-mount mount_files "$old"
mount_files "$new"
mount_files "$other"

# Makes the same changes in a directory of a mount and in a local one.
change() { # DIRECTORY STEP
	mkdir -p "$1"
	(
		set -e
		cd "$1"
		echo "step $2" >>short.log
		seq "$2" 5000 >>long.log
		seq "$2" 100 >rewritten
		echo "$2" | dd of=rewritten bs=1 seek=50 conv=notrunc status=none
		echo "$2" | dd of=long.log bs=1 seek=50 conv=notrunc status=none
		cp long.log "copy$2"
		truncate -s "$2"0 "copy$2"
		flock "copy$2" sh -c "echo locked >>copy$2"
	)
}

step=0
still_works() { # WHEN
	local writer
	step=$((step + 1))
	for writer in old new; do
		change "$WORK/local/$writer" $step
		holds "$1: the $writer mount writes" change "${!writer}/$writer" $step
	done
	holds "$1: the new mount reads it all" in_time 60 diff -r "$WORK/local" "$other"
	holds "$1: so does the old one" until_true 20 diff -r "$WORK/local" "$old"
}

still_works "on $RELEASE"
export DROVER_AGENT=$DROVERD
for n in 1 2 3; do
	run_is 0 "node $n is upgraded" d restart $n --yes
	wait_health healthy || give_up 'the cluster is healthy again'
	still_works "with $n new nodes"
done

# Only a mount that knows of feature level 3 has O_TMPFILE.
knows_upgrade() { # DIRECTORY
	python3 -c 'import os, sys; os.open(sys.argv[1], os.O_TMPFILE | os.O_WRONLY)' "$1" 2>/dev/null
}
holds 'the mounts know the feature level' until_true 60 eval "knows_upgrade '$new' && knows_upgrade '$other'"
still_works 'after the upgrade'
exec 5>>"$new/shared.log" 6>>"$other/shared.log"
for n in $(seq 20); do
	echo "$n" >&$((5 + n % 2))
done
exec 5>&- 6>&-
is "$(sort -n "$new/shared.log" | xargs)" "$(seq 20 | xargs)" 'and do not overwrite their appends'
holds 'umount' in_time 20 umount "$old" "$new" "$other"
run_is 0 'the end' d stop all --yes

finish

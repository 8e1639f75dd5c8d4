#!/bin/bash
# Agents die, stop and come back while files are written: what close or fsync has acknowledged is there,
# byte for byte; nothing hangs; a mount can be ended when its cluster is gone.
# Needs: fuse
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

mounting
start_files
m=$WORK/m
mount_files "$m"

# Writes files until there is a file `enough`, and notes those whose close and fsync said yes.
write_files() { # NUMBER
	local n=0 size
	while [ ! -e "$WORK/enough" ]; do
		n=$((n + 1))
		size=$((n % 5 ? n * 100 : 300000 + n))
		head -c "$size" /dev/urandom >"$WORK/bytes$1"
		if dd if="$WORK/bytes$1" of="$m/w$1-$n" bs=64k conv=fsync status=none 2>>"$WORK/errors$1"; then
			echo "$(md5sum <"$WORK/bytes$1" | cut -d ' ' -f 1)  w$1-$n" >>"$WORK/done$1"
		fi
		sleep 0.2
	done
}
written() { # AT LEAST
	[ "$(cat "$WORK"/done? 2>/dev/null | wc -l)" -ge "$1" ]
}
more() { # has anything been written since?
	written $((before + 5))
}
goes_on() { # NAME
	before=$(cat "$WORK"/done? | wc -l)
	holds "$1" until_true 60 more
}

for w in 1 2 3; do
	background write_files $w
	writers[w]=$!
done
holds 'files are written' until_true 60 written 10
lead=$(leader)
run_is 0 'the leader is killed' d kill "$lead" --yes
goes_on 'writing goes on'
run_is 0 'it comes back' d start "$lead"
wait_health healthy || give_up 'the cluster is healthy again'
other=$(follower)
run_is 0 'another one stops, as if its machine slept' d pause "$other" --yes
goes_on 'writing goes on'
run_is 0 'it wakes up' d resume "$other"
wait_health healthy || give_up 'the cluster is healthy again'
run_is 0 'the leader is cut off from the others' d partition isolate "$(leader)"
goes_on 'writing goes on'
run_is 0 'the network is whole again' d heal
wait_health healthy || give_up 'the cluster is healthy again'
other=$(follower)
run_is 0 'the disk of a node is full' d fault add "$other" disk-full --for 10m
goes_on 'writing goes on'
run_is 0 'and has room again' d fault clear
wait_health healthy || give_up 'the cluster is healthy again'
touch "$WORK/enough"
for w in 1 2 3; do
	holds 'the writer ends' in_time 90 tail --pid="${writers[w]}" -f /dev/null
done
is "$(cat "$WORK"/errors?)" '' 'no program has seen an error'
cat "$WORK"/done? >"$WORK/all"
run in_time 120 sh -c "cd '$m' && md5sum --quiet -c '$WORK/all'"
is "$code$out" 0 "all $(wc -l <"$WORK/all") files are what they were"
holds 'umount' in_time 20 umount "$m"
mount_files "$m"
run in_time 120 sh -c "cd '$m' && md5sum --quiet -c '$WORK/all'"
is "$code$out" 0 'also without what this machine remembers'

# --- lost contents ---

head -c 300000 /dev/urandom >"$WORK/bytes"
touch "$WORK/before"
run_is 0 'a file is stored' d fs put "$WORK/bytes" files:/lost
find "$C"/node?/data/chunks -mindepth 3 -type f -newer "$WORK/before" -delete
for when in before after; do
	for flag in fullblock direct; do
		run in_time 60 env LC_ALL=C dd if="$m/lost" of=/dev/null bs=1M iflag=$flag
		like "$code $err" '^1 .*Input/output error' "without its chunk it gives EIO ($flag), $when fs check"
	done
	run_is 7 'fs check reports it' d fs check files
	holds 'umount' in_time 20 umount "$m"
	mount_files "$m"
done
run_is 0 'it is removed' d fs rm files:/lost

# --- without any node ---

run_is 0 'all nodes are killed' d kill all --yes
holds 'umount works without them' in_time 60 umount "$m"
run_is 0 'the nodes come back' d start all
wait_health healthy || give_up 'the cluster is healthy again'
mount_files "$m"
run in_time 120 sh -c "cd '$m' && md5sum --quiet -c '$WORK/all'"
is "$code$out" 0 'and have everything'
run_is 0 'all nodes are killed' d kill all --yes
pid=$(mount_pid "$m")
kill -TERM "$pid"
holds 'SIGTERM ends a mount without a cluster' until_true 30 is_gone "$pid"

finish

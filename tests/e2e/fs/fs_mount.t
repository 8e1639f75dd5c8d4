#!/bin/bash
# A mounted file system keeps what Linux promises of a directory, on one machine and between two mounts, and
# ends whenever it is told to.
# Needs: fuse e2e/fs_semantics
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"
B=$(dirname "$DROVER")

mounting
run "$MOUNT" files
is "$code" 1 'a directory is needed'
like "$err" 'drover-mount NAME DIR' 'and it says so'
run "$MOUNT" -o nonsense files "$WORK"
like "$code $err" '^1 .*unknown option -o nonsense' 'an option that is none'
start_files
run "$MOUNT" -c "$C/cluster.ini" nothing "$WORK"
is "$code" 32 'a file system that is not there is not mounted'
like "$err" 'nothing' 'and named'

one=$WORK/one
two=$WORK/two
mount_files "$one"
holds 'it is mounted when drover-mount returns' is_mounted "$one"

# --- one machine ---

mkdir "$one/semantics" "$WORK/local"
in_time 120 "$B/e2e/fs_semantics" "$one/semantics" >"$WORK/lines"
is $? 0 'all of them'
judge_lines <"$WORK/lines"
"$B/e2e/fs_semantics" "$WORK/local" >"$WORK/lines"
is "$(grep -v '^ok' "$WORK/lines")" '' 'a local directory passes, too'

# --- two machines: each mount is one ---

mount_files "$two"
sees() { # DIRECTORY/FILE CONTENT
	[ "$(cat "$1" 2>/dev/null)" = "$2" ]
}
echo first >"$one/shared"
holds 'what one mount has closed, the other sees' until_true 20 sees "$two/shared" first
echo second >"$one/shared"
sees "$two/shared" second
is $? 0 'at its next open'
head -c 3000000 /dev/urandom >"$one/shared"
cmp -s "$one/shared" "$two/shared"
is $? 0 'however large it is'
exec 5>>"$one/shared"
flock 5
run flock --nonblock "$two/shared" true
is "$code" 1 'a lock keeps the other mount out'
exec 5>&-
holds 'until its file is closed' in_time 30 flock "$two/shared" true

# Two count in one file, under a lock.
count_up() { # DIRECTORY
	local n
	for _ in $(seq 25); do
		(
			flock 9
			n=$(cat "$1/count")
			echo $((n + 1)) >"$1/count"
		) 9>>"$1/lock"
	done
}
echo 0 >"$one/count"
wait_for 20 sees "$two/count" 0
count_up "$one" &
first=$!
count_up "$two"
wait "$first"
is "$(cat "$one/count")" 50 'under a lock, two mounts change a file in turns'

# --- the end ---

pid=$(mount_pid "$two")
holds 'umount works' in_time 20 umount "$two"
holds 'and ends the process' until_true 20 is_gone "$pid"
pid=$(mount_pid "$one")
exec 5>"$one/last"
echo unsaved >&5
kill -TERM "$pid"
holds 'so does SIGTERM, with a file open' until_true 30 is_gone "$pid"
exec 5>&-
holds 'nothing is mounted then' until_true 10 eval "! is_mounted '$one'"
mount_files "$one"
is "$(cat "$one/last")" unsaved 'and what was unsaved has been saved'
holds 'umount once more' in_time 20 umount "$one"

# --- suid and dev ---

# Which of nosuid and nodev a mount has after this command.
restrictions() { # COMMAND...
	run in_time 60 env PATH="$(dirname "$MOUNT"):$PATH" "$@"
	[ "$code" = 0 ] || echo "exit code $code: $err"
	awk -v dir="$one" '$2 == dir { print $4 }' /proc/self/mounts | grep -Eo 'nosuid|nodev' | xargs
	in_time 20 umount "$one"
}
# What mount(8) runs for the type fuse.drover-mount. It would not pass PATH on.
helper() { # OPTIONS
	restrictions mount.fuse3 files "$one" -o "rw,config=$C/cluster.ini$1" -t fuse.drover-mount
}
if [ "$(id -u)" = 0 ]; then
	is "$(helper '')" 'nosuid nodev' 'the type fuse.drover-mount is nosuid and nodev'
	is "$(helper ,nosuid)" 'nosuid nodev' 'also if only nosuid is given'
	is "$(helper ,nodev)" 'nosuid nodev' 'or only nodev'
	is "$(helper ,allow_suid)" nodev 'allow_suid enables suid'
	is "$(helper ,allow_dev)" nosuid 'allow_dev enables dev'
	is "$(restrictions "$DROVER" -c "$C/cluster.ini" fs mount files "$one" -o dev,suid)" '' \
		'fs mount takes dev and suid as they are'
else
	skip 'suid and dev' 'only root can enable them'
fi

run_is 0 'the end' d stop all --yes

finish

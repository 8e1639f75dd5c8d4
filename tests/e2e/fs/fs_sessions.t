#!/bin/bash
# A live mount cannot undo a restore or write into a file system that replaced its own. Readers get sessions
# for shared locks. A mount can be remounted, but not mounted twice.
# Needs: fuse e2e/fs_volume 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

mounting
OLD=$("$ROOT/scripts/released" "$RELEASE") || give_up "release $RELEASE is built"
start_files
for n in 1 2 3; do
	wait_for 60 log_has $n 'feature level [3-9]'
done
new=$WORK/new
old=$WORK/old
mount_files "$new"
MOUNT=$OLD/drover-mount mount_files "$old"

volume() { # INI CASE
	in_time 60 "$(dirname "$DROVERD")/e2e/fs_volume" "$C/$1" files "$2"
}
number() { # QUERY [NAMESPACE]
	sql "$1" --read linearizable -d "${2:-files}" && echo "$value"
}
LEFT='SELECT (SELECT count(*) FROM fs_session) + (SELECT count(*) FROM fs_lock) +
	(SELECT count(*) FROM fs_held WHERE session <> 0)'

run_is 0 'a session without a recent heartbeat is checked before it is used' volume cluster.ini silent

# --- readers ---

run_is 0 'a reader is added' d user add kim --role reader
wait_for 60 exits_with 0 "$DROVER" -c "$C/kim.ini" fs ls files:
run_is 0 'a reader gets shared locks and no exclusive ones' volume kim.ini reader
run "$DROVER" -c "$C/kim.ini" fs put "$0" files:
like "$code $err" '^8 .*may only read' 'and cannot put files'
mkdir "$WORK/kim"
mounts+=("$WORK/kim")
run_is 0 'a reader can mount' in_time 60 "$MOUNT" -c "$C/kim.ini" files "$WORK/kim"
in_time 60 touch "$new/lock"
exec 5<"$WORK/kim/lock"
run_is 0 'and take a shared lock' in_time 60 flock -s 5
run_is 1 'which excludes a writer' in_time 60 flock -n -x "$new/lock" true
in_time 60 flock -u 5
run_is 0 'until it is released' in_time 60 flock -n -x "$new/lock" true
run in_time 60 env LC_ALL=C flock -x 5
like "$code $err" '^65 .*Permission denied' 'an exclusive lock is refused'
exec 5<&-
run in_time 60 env LC_ALL=C cp "$0" "$WORK/kim/lock"
like "$code $err" '^1 .*Permission denied' 'and so is writing'
holds "the reader's mount is unmounted" in_time 20 umount "$WORK/kim"

# --- restore ---

# Locks a file and holds a removed one. Writes when the file `write` appears, and closes after `close`.
editor() { # DIRECTORY FILE
	# shellcheck disable=SC2016
	in_time 120 perl -e 'my ($dir, $name, $work) = @ARGV;
		sub done { open my $f, ">", "$work/$name.$_[0]" }
		sub await { select undef, undef, undef, 0.02 until -e "$work/$_[0]" }
		open my $held, "+>", "$dir/$name.held" or die $!;
		syswrite $held, "x"; $held->sync; unlink "$dir/$name.held";
		open my $f, "+<", "$dir/$name" or die $!;
		flock $f, 2 or die $!;
		done "locked"; await "write";
		truncate $f, 3; syswrite $f, "unsaved";
		done "written"; await "close";
		close $f' "$1" "$2" "$WORK"
}
seq 100000 >"$WORK/large"
echo small >"$WORK/small"
d fs put "$WORK/large" "$WORK/small" files: 2>/dev/null
editors=()
for pair in new:small old:large; do
	editor "$WORK/${pair%:*}" "${pair#*:}" &
	editors+=($!)
	wait_for 60 test -e "$WORK/${pair#*:}.locked"
done
run_is 0 'a backup is made while files are locked and held' d backup -d files "$WORK/files.db"
in_time 60 touch "$new/later" "$old/later2"
next=$(number 'SELECT v FROM fs_super WHERE k = 5')
last=$(number 'SELECT v FROM fs_super WHERE k = 6')
touch "$WORK/write"
wait_for 60 test -e "$WORK/small.written" -a -e "$WORK/large.written"
frozen=("$(mount_pid "$new")" "$(mount_pid "$old")")
kill -STOP "${frozen[@]}"
run_is 0 'it is restored under mounts with unsaved writes' d restore --yes "$WORK/files.db"
is "$(number "$LEFT")" 0 'which ends all sessions, with their locks and held files'
is "$(number "SELECT v >= $next FROM fs_super WHERE k = 5")" 1 'inode numbers are not used again'
is "$(number "SELECT v >= $last FROM fs_super WHERE k = 6")" 1 'nor are session numbers'
kill -CONT "${frozen[@]}"
touch "$WORK/close"
wait "${editors[@]}"
is "$(d fs cat files:small)" small 'the mount does not undo the restore'
holds "nor does a mount of $RELEASE" cmp <(d fs cat files:large) "$WORK/large"
for dir in "$new" "$old"; do
	holds "the ${dir##*/} mount can write again" until_true 60 in_time 60 cp "$WORK/large" "$dir/${dir##*/}"
	holds 'correctly' cmp <(d fs cat "files:${dir##*/}") "$WORK/large"
done
holds "the mount of $RELEASE is unmounted" in_time 20 umount "$old"

run_is 0 "a backup of $RELEASE" "$OLD/drover" -c "$C/cluster.ini" backup -d files "$WORK/old.db"
in_time 60 mkdir "$new/after"
seq=$(d backup -d files -o json "$WORK/until.db" 2>/dev/null | grep -o '"seq": *[0-9]*' | grep -o '[0-9]*$')
run_is 0 'is restored to a later point, under another name' d restore -d other --until "$seq" "$WORK/old.db"
holds 'with the later change' d fs stat other:after
is "$(number "$LEFT" other)" 0 'and without sessions'

run d sql -e 'CREATE NAMESPACE half'
wait_for 60 exits_with 0 d sql -d half -e 'CREATE TABLE fs_super(k INTEGER PRIMARY KEY, v INTEGER)'
run d fs ls half:
like "$code $err" '^8 .*being restored' 'an unfinished restore is not read'
run d fs list
like "$out" 'other' 'and does not hide the other file systems'

# --- remount ---

options() {
	awk -v dir="$new" '$2 == dir { print $4 }' /proc/self/mounts
}
run "$MOUNT" -c "$C/cluster.ini" files "$new"
like "$code $err" '^32 .*already mounted' 'a second mount on the directory is refused'
run "$MOUNT" files "$old" -o remount
like "$code $err" '^32 .*not mounted' 'a remount needs a mount'
if [ "$(id -u)" = 0 ]; then
	run_is 0 'a remount' "$MOUNT" files "$new" -o remount,ro,noexec
	like "$(options)" '^ro,nosuid,nodev,noexec' 'changes the flags'
	run_is 0 'the options that mount(8) repeats are accepted' "$MOUNT" files "$new" -o "$(options),remount,rw,exec"
	like "$(options)" '^rw,nosuid,nodev,relatime' 'and the last one wins'
else
	run "$MOUNT" files "$new" -o remount,ro
	like "$code $err" '^32 .*only root' 'a remount needs root'
fi
is "$(options | wc -l)" 1 'there is still one mount'

# --- drop and create ---

next=$(number 'SELECT v FROM fs_super WHERE k = 5')
run_is 0 'the file system is dropped' d fs drop files --yes
run_is 0 'and created again' d fs create files
is "$(number "SELECT v >= $next FROM fs_super WHERE k = 5")" 1 'with new inode numbers'
for try in 1 2; do
	run in_time 60 cp "$WORK/large" "$new/stray$try"
	unlike "$code" '^(0|124)$' "the old mount cannot write into it (try $try)"
done
is "$(number 'SELECT count(*) FROM fs_piece')" 0 'so no file refers to chunks of the dropped one'

# --- times that do not fit ---

touch -d 2300-01-01 "$WORK/small"
if [ "$(date -r "$WORK/small" +%Y)" = 2300 ]; then
	run d fs put "$WORK/small" files:
	like "$code $err" '^1 .*outside the years' 'put reports a time after 2262'
	like "$(d fs stat files:small)" '2262-' 'and stores the latest possible one'
else
	skip 'a time after 2262' 'the local file system cannot store it'
fi

holds 'the mount is unmounted' in_time 20 umount "$new"
run_is 0 'the end' d stop all --yes

finish

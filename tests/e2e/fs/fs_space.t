#!/bin/bash
# What `fs df` and `fs du` report is what is on the nodes' disks; the trash is freed by `fs purge` or
# by a trash period of 0, and by nothing else; a quota holds for commands and mounts.
# Needs: fuse
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

mounting
start_files
m=$WORK/m
mount_files "$m"

on_disk() {
	find "$C"/node*/data/chunks -type f ! -name '.*' -print0 | du -cb --files0-from=- |
		awk '$2 != "total" { sum += int(($1 + 4095) / 4096) * 4096 } END { print sum + 0 }'
}
df_field() { # NAME
	run d fs df files -o json
	j "\$_->[0]{$1}"
}
agree() { # WHEN
	is "$(df_field disk_bytes)" "$(on_disk)" "df agrees with du(1) $1"
	run d fs du files: -d 0 -o json
	is "$(j '$_->[0]{disk_bytes} + $_->[0]{trash_bytes}')" "$(on_disk)" 'and so does fs du'
}
is_empty() {
	[ "$(on_disk)" = 0 ]
}

# --- figures, and the trash ---

mkdir "$WORK/src"
head -c 6000000 /dev/urandom >"$WORK/src/large"
for i in 1 2 3; do
	head -c 100000 /dev/urandom >"$WORK/src/$i" # these share a chunk
done
run_is 0 'files are stored' d fs put -r "$WORK/src" files:
agree 'after a put'
holds 'part of a chunk is overwritten' in_time 60 dd if=/dev/zero of="$m/src/large" bs=1M count=1 conv=notrunc,fsync status=none
agree 'with dead parts of chunks'
run_is 0 'a backup is made' d backup -d files "$WORK/before.db"
run d fs rm files:/src/large files:/src/1
agree 'with a trash'
holds 'which has both copies' test "$(df_field trash_bytes)" -gt 14000000

before=$(on_disk)
run_is 8 'purge needs a confirmation' d fs purge files
run_is 0 'or can be tried' d fs purge files -n
is "$(on_disk)" "$before" 'which deletes nothing'
run_is 0 'the backup is restored beside the file system' d restore -d old "$WORK/before.db"
run_is 0 'purge runs' d fs purge files --yes
like "$out" 'remain in the trash: .*restored copy' 'and says what remains'
run_is 0 'the restored copy keeps its contents' d fs check old
run_is 0 'it is dropped' d fs drop old --yes
run_is 0 'purge runs again' d fs purge files --yes
holds 'and the space is free when it returns' test "$(on_disk)" -lt 700000
is "$(df_field trash_bytes)" 0 'the trash is empty'
agree 'after a purge'
holds 'a file in a shared chunk is intact' cmp "$WORK/src/2" <(d fs cat files:/src/2)

run d fs set files --trash 0 -o json
is "$code $(j '$_->[0]{trash_hours}')" '0 0' 'the trash period is changed'
run d fs rm -r files:/src
holds 'without a trash, the space returns by itself' until_true 60 is_empty

# --- quota ---

for wrong in 0 -1 5X nan 1e30 ''; do
	run_is 2 "'$wrong' is no quota" d fs set files --quota="$wrong"
done
run_is 0 'a quota is set' d fs set files --quota 8M
is "$(($(stat -f -c '%b * %S' "$m")))" $((8 << 20)) 'df on a mount shows it'
run_is 0 'a file fits' d fs put "$WORK/src/large" files:/first
run d fs put -r "$WORK/src" files:
like "$code $err" '^1 .*large.: Disk quota exceeded' 'a second one does not'
run d fs ls files:/src
is "$out" $'1\n2\n3' 'and leaves no empty file'
run in_time 60 dd if="$WORK/src/large" of="$m/second" bs=1M conv=fsync
like "$code $err" '^1 .*Disk quota exceeded' 'nor does it fit through a mount'
# The shell ignores the result of close.
run in_time 60 env LC_ALL=C bash -c 'printf %0200000d 1 >"$0"' "$m/printed"
is "$code" 0 'a write that fits succeeds after that'
run d fs set files --quota 6M
run in_time 60 dd if="$WORK/src/large" of="$m/printed" bs=1M conv=fsync
run in_time 60 env LC_ALL=C bash -c 'printf %0500000d 1 >"$0"' "$m/printed"
like "$code $err" '^1 .*Disk quota exceeded' 'while the quota is exceeded, write() itself fails'
run d fs set files --quota 8M
is_within() {
	[ "$(on_disk)" -le $((2 * 8 << 20)) ]
}
holds 'the refused chunks are deleted while it stays mounted' until_true 60 is_within
run_is 0 'a backup is made' d backup -d files "$WORK/quota.db"
run_is 0 'and restored' d restore -d copy "$WORK/quota.db"
run d fs put "$WORK/src/large" copy:/again
like "$code $err" '^1 .*Disk quota exceeded' 'with its quota and usage'
holds 'removing works' in_time 60 rm -f "$m/first" "$m/second"
run_is 0 'and frees the quota at once' d fs put "$WORK/src/large" files:/third
run d fs set files --quota none -o json
is "$code $(j 'exists $_->[0]{quota_bytes} ? 1 : 0')" '0 0' 'the quota is removed'

run_is 0 'a file system is created with a quota' d fs create tiny --quota 4K
run d fs mkdir tiny:/{1..5}
like "$code $err" '^1 .*tiny:/4.*Disk quota exceeded' 'in which empty directories count'

run_is 0 'a user is added' d user add kim --role reader
run_is 0 'who may write to one file system' d user grant kim tiny writer
wait_for 60 exits_with 0 "$DROVER" -c "$C/kim.ini" fs rm -rf tiny:/1
for command in 'set tiny --quota none' 'purge tiny --yes'; do
	# shellcheck disable=SC2086
	run "$DROVER" -c "$C/kim.ini" fs $command
	like "$code $err" '^8 .*may not change the quota or the trash' "but may not $command"
done

kill -KILL "$(pid_of 3)"
wait_leader 3 >/dev/null || give_up 'another node leads'
run d fs purge files --yes
like "$code $err" '^3 .*n3 will free its space later' 'purge names a node that is down'
is "$(df_field unreported_nodes)" 1 'and df counts it'
finish

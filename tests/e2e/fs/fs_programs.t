#!/bin/bash
# Programs that people use on a mounted file system: git, make, rsync, tar, sqlite, fio.
# Needs: fuse fio git rsync sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

mounting
start_files
m=$WORK/m
mount_files "$m"
export GIT_AUTHOR_NAME=test GIT_AUTHOR_EMAIL=test@example.org GIT_COMMITTER_NAME=test GIT_COMMITTER_EMAIL=test@example.org

# --- git and make ---

small_project() { # DIRECTORY
	local n
	git init -q -b main "$1" && cd "$1" || return
	for n in $(seq 40); do
		mkdir -p "part$((n % 4))"
		echo "int f$n(void) { return $n; }" >"part$((n % 4))/f$n.c"
	done
	cat >Makefile <<-'END'
		program: $(patsubst %.c,%.o,$(wildcard */*.c)); ar rcs $@ $^
	END
	git add -A && git commit -qm first && git mv part1 moved && git commit -qm second
}
holds 'a repository is made here' eval "(small_project '$WORK/source')"
run_is 0 'git clones it to the mount' in_time 120 git clone -q --no-local "$WORK/source" "$m/clone"
cd "$m/clone" || give_up 'the clone is there'
run_is 0 'make builds it' in_time 120 make -s -j2 CFLAGS=-O0
run make -s -q CFLAGS=-O0
is "$code" 0 'and has nothing to do then: times are right'
echo '*.o' >.gitignore
echo program >>.gitignore
run_is 0 'a commit' in_time 60 sh -c 'git add -A && git commit -qm third && git checkout -qb other HEAD~1 && git checkout -q main'
run git status --porcelain
is "$code$out" 0 'nothing has changed'
run_is 0 'git gc' in_time 60 git gc -q
run git fsck --full --strict
is "$code" 0 'git fsck finds nothing'
cd "$WORK" || exit 1

# --- rsync and tar ---

run_is 0 'rsync there' in_time 120 rsync -aH "$WORK/source/" "$m/copy/"
run in_time 60 rsync -aHnc --delete --itemize-changes "$WORK/source/" "$m/copy/"
is "$code$out" 0 'it finds no difference, by checksums'
run_is 0 'and back' in_time 60 rsync -aH "$m/copy/" "$WORK/back/"
run diff -r "$WORK/source" "$WORK/back"
is "$code$out" 0 'as it was'
run_is 0 'tar unpacks' in_time 60 sh -c "tar -C '$WORK' -cf '$WORK/tar' source && tar -C '$m' -xf '$WORK/tar'"
run in_time 60 tar -C "$m" -df "$WORK/tar"
is "$code$out" 0 'and finds what it has unpacked'
run_is 0 'rm -rf' in_time 60 rm -rf "$m/copy" "$m/source"

# --- sqlite ---

for mode in DELETE WAL; do
	run_is 0 "sqlite writes, journal_mode=$mode" in_time 60 sqlite3 "$m/$mode.db" "
		PRAGMA journal_mode=$mode;
		CREATE TABLE t(x INTEGER PRIMARY KEY, y);
		INSERT INTO t WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n WHERE i < 5000)
			SELECT i, randomblob(200) FROM n;
		CREATE INDEX i ON t(y);
		DELETE FROM t WHERE x % 3 = 0;
		UPDATE t SET y = randomblob(300) WHERE x % 7 = 0;"
	for writer in 1 2 3; do
		for n in 1 2 3 4 5; do
			echo "PRAGMA busy_timeout=60000; BEGIN IMMEDIATE; INSERT INTO t(y) VALUES('$writer $n'); COMMIT;"
		done | sqlite3 "$m/$mode.db" >"$WORK/writer$writer" 2>&1 &
		writers[writer]=$!
	done
	wait "${writers[@]}"
	run sqlite3 "$m/$mode.db" "PRAGMA integrity_check; SELECT count(*) FROM t WHERE typeof(y) = 'text'"
	is "$out" $'ok\n15' 'three processes at once leave it whole'
done

# --- fio ---

run_is 0 'fio reads what it has written' in_time 60 fio --name=v --directory="$m" --size=8m --rw=randwrite \
	--bs=4k --ioengine=psync --verify=crc32c --do_verify=1 --verify_fatal=1 --fsync=200

holds 'umount' in_time 20 umount "$m"
run_is 0 'the end' d stop all --yes

finish

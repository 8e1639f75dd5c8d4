#!/bin/bash
# The source of a backup is killed in the middle: the backup continues elsewhere, or fails and leaves nothing.
# Needs: sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

B=$WORK/backups
mkdir "$B"

content() { # FILE
	sqlite3 "$1" ".dump t" | cksum
}

SEGMENT_MB=64 make_cluster c --nodes 3
# A backup comes from a follower, so no election may change the roles meanwhile.
for n in 1 2 3; do
	set_key "$n" raft election_ms 2000
done
run_is 0 'the cluster starts' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
# Enough to take a while.
for ((i = 0; i < 5; i++)); do
	must_write "INSERT INTO t WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
		WHERE i < 10000) SELECT $((i * 10000)) + i, hex(randomblob(400)) FROM n"
done
run_is 0 'an undisturbed backup is taken' d backup "$B/member.db"
whole=$(content "$B/member.db")

# In the background, into FILE.db; its pid is in $!.
start_backup() { # FILE [FLAG...]
	local file=$1
	shift
	background "$DROVER" -c "$C/cluster.ini" backup "$B/$file.db" "$@" >"$WORK/$file.out" 2>"$WORK/$file.err"
}

# Suspends the backup as soon as its first bytes have come, so that it cannot end too early.
hold_backup() { # FILE PID
	local end=$((SECONDS + 60 * ${E2E_PATIENCE:-1}))
	until [ -s "$B/$1.db.part" ]; do
		[ "$SECONDS" -lt "$end" ] || give_up "the backup $1 begins"
	done
	kill -STOP "$2"
}

# Waits for a backup and leaves its exit code in $code.
end_backup() { # PID
	wait_for 240 is_gone "$1"
	wait "$1"
	code=$?
}

lead=$(leader)
source=1
[ "$lead" = 1 ] && source=2

# Two at a time.
start_backup elsewhere
elsewhere=$!
hold_backup elsewhere "$elsewhere"
start_backup lost --node "$source"
lost=$!
hold_backup lost "$lost"
holds 'the node that two backups come from is killed in the middle' kill -KILL "$(pid_of "$source")"
kill -CONT "$lost" "$elsewhere"
end_backup "$elsewhere"
is "$code" 0 'one is made all the same'
like "$(cat "$WORK/elsewhere.err")" "n$source: .*; trying n" 'by another node'
unlike "$(cat "$WORK/elsewhere.out")" "from n$source\$" 'which is told'
is "$(content "$B/elsewhere.db")" "$whole" 'whole, and of one piece'
end_backup "$lost"
is "$code" 5 'the other, which may come from that node only, is not'
like "$(cat "$WORK/lost.err")" "n$source: the node is making no progress" 'which is told'
holds 'and nothing half is left' test -z "$(find "$B" -name 'lost*')"

run_is 0 'the node is started' d start "$source"
wait_health healthy || give_up 'the cluster becomes healthy again'
start_backup again --node "$source"
again=$!
hold_backup again "$again"
run_is 0 'it is killed in the middle of another one' d kill "$source" --yes
run_is 0 'and started again' d start "$source"
kill -CONT "$again"
end_backup "$again"
is "$code" 0 'the backup goes on with it'
like "$(cat "$WORK/again.out")" "from n$source\$" 'and with nobody else'
is "$(content "$B/again.db")" "$whole" 'and is whole'

finish

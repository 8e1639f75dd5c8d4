#!/bin/bash
# Where a backup comes from: replicas, with and without filters; nodes that are killed in the middle.
# Needs: sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"

B=$WORK/backups
mkdir "$B"

content() { # FILE
	sqlite3 "$1" .dump | grep -v -e drover_backup | md5sum
}

same_content() { # NAME FILE FILE
	is "$(content "$2")" "$(content "$3")" "$1"
}

make_cluster c --nodes 3 --replicas 2
set_key 5 replica namespaces 'main, shop'
set_key 5 replica tables 't, u'
run d start all
[ "$code" = 0 ] || give_up 'drover start all starts the cluster'
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT); CREATE TABLE other(x INTEGER PRIMARY KEY)'
must_write "INSERT INTO other VALUES(1), (2)"
# Enough to take a while.
for ((i = 0; i < 8; i++)); do
	must_write "INSERT INTO t WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
		WHERE i < 10000) SELECT $((i * 10000)) + i, hex(randomblob(400)) FROM n"
done
caught_up() { # NODE
	run d status -o json
	[ "$(j "\$N{$1}{sync_state} eq 'synced' && \$G{$1}{applied} >= \$G{1}{committed} ? 1 : 0")" = 1 ]
}
holds 'the replicas follow' until_true 60 caught_up 4
holds 'both' until_true 60 caught_up 5

# --- replicas ---

run_is 0 'a member gives a backup' d backup "$B/member.db"
run_is 0 'a replica without filters too' d backup "$B/replica.db" --node n4 -o json
is "$(j '$_->{node}')" n4 'from itself'
same_content 'which is the same' "$B/member.db" "$B/replica.db"
run d status -o json
is "$(j 'join " ", map { $N{$_}{replication} ? $N{$_}{replication}{filtered} ? "yes" : "no" : "null" } 1, 4, 5')" \
	'null no yes' 'the status says whose data are filtered'
is "$(j 'my $f = $N{5}{replication}{filters}; join ",", @{$f->{namespaces}}, @{$f->{tables}}')" main,shop,t,u \
	'and by what'
is "$(j 'my $f = $N{4}{replication}{filters}; $f->{namespaces} || $f->{tables} || "all"')" all 'or that nothing is'
run_is 8 'from a replica with filters none is taken' d backup "$B/filtered.db" --node n5
like "$err" 'n5 is a replica with filters \(namespaces = main, shop; tables = t, u\)' 'naming the filters'
holds 'and nothing is written' test -z "$(find "$B" -name 'filtered*')"
run_is 0 'of all it is left out' d backup "$B/all.db" --node all
same_content 'so that all is in it' "$B/member.db" "$B/all.db"
run d stop n5
run_is 5 'a replica that cannot be asked is not trusted to have none' d backup "$B/filtered.db" --node n5
run d start n5
holds 'it is back' until_true 60 caught_up 5
run_is 0 'its log can be read' d wal n5 --from 1 -n 3 -o json
like "$err" 'n5 is a replica with filters \(namespaces = main, shop; tables = t, u\)' 'and it is said that it is not all'
run_is 0 'the log of one without is' d wal n4 --from 1 -n 3 -o json
unlike "$err" 'filters' 'all'

# --- the source is killed in the middle ---

# In the background, into FILE.db; its pid is in $!.
start_backup() { # FILE [FLAG...]
	local file=$1
	shift
	background timeout -k 10 $((240 * ${E2E_PATIENCE:-1})) "$DROVER" -c "$C/cluster.ini" backup \
		"$B/$file.db" "$@" >"$WORK/$file.out" 2>"$WORK/$file.err"
}

# Waits, without a pause, until something of it has come.
has_begun() { # FILE
	local end=$((SECONDS + 60))
	until [ -s "$B/$1.db.part" ]; do
		[ "$SECONDS" -lt "$end" ] || return 1
	done
}

lead=$(leader)
source=1
[ "$lead" = 1 ] && source=2

# Two at a time; each is held on as soon as it has begun, so that neither is over too early.
start_backup elsewhere
elsewhere=$!
has_begun elsewhere && kill -STOP "$(pgrep -P "$elsewhere")"
start_backup lost --node "$source"
lost=$!
holds 'the node that two backups come from is killed in the middle' has_begun lost
kill -KILL "$(pid_of "$source")"
kill -CONT "$(pgrep -P "$elsewhere")"
wait "$elsewhere"
is $? 0 'one is made all the same'
like "$(cat "$WORK/elsewhere.err")" "n$source: .*; trying n" 'by another node'
unlike "$(cat "$WORK/elsewhere.out")" "from n$source\$" 'which is told'
same_content 'whole, and of one piece' "$B/member.db" "$B/elsewhere.db"
wait "$lost"
is $? 5 'the other, which may come from that node only, is not'
like "$(cat "$WORK/lost.err")" "n$source: the node does not go on" 'which is told'
holds 'and nothing half is left' test -z "$(find "$B" -name 'lost*')"

run_is 0 'the node is started' d start "$source"
wait_health healthy || give_up 'the cluster becomes healthy again'
start_backup again --node "$source"
again=$!
holds 'it is killed in the middle of another one' has_begun again
kill -KILL "$(pid_of "$source")"
run_is 0 'and started again' d start "$source"
wait "$again"
is $? 0 'the backup goes on with it'
like "$(cat "$WORK/again.out")" "from n$source\$" 'and with nobody else'
same_content 'and is whole' "$B/member.db" "$B/again.db"

finish

#!/bin/bash
# What the console learns of a running cluster, as records: nodes that die, hang, come back and are
# added, their logs and the newest entries. Nobody who is silent holds it up.
# Needs: e2e/live_dump
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

dump=$(dirname "$DROVER")/e2e/live_dump

watch_cluster() { # [entries]
	background "$dump" "$C/cluster.ini" "$@" >"$WORK/records" 2>"$WORK/dump.err"
	watcher=$!
}

# The number of records so far that a regular expression matches.
count() {
	grep -Ec -- "$1" "$WORK/records"
}

has() { # REGEX [TIMES]
	[ "$(count "$1")" -ge "${2:-1}" ]
}

ends() { # NAME
	kill -TERM "$watcher"
	code=0
	wait "$watcher" || code=$?
	is "$code" 0 "$1"
	diag "$(cat "$WORK/dump.err")"
}

looks() { # NODE
	grep "\"node\":$1,\"is\":\"look\"" "$WORK/records" | sed 's/.*"of"://'
}

is_seen() { # NODE STATE [MORE]: is that what was last seen of it?
	looks "$1" | tail -n 1 | grep -q "\"state\":\"$2\"${3:-}"
}

make_cluster c --nodes 3
watch_cluster
holds 'nodes that never ran are down' until_true 20 is_seen 3 down
like "$(head -n 1 "$WORK/records")" '"is":"cluster".*"n1".*"n3"' 'the first record says who there is'

run_is 0 'the cluster starts' d start all
holds 'they are seen to come up' until_true 60 is_seen 2 up
holds 'each tells its status' until_true 60 has '"node":3,"is":"status".*"groups"'
holds 'and its log, which was not there before' \
	until_true 60 has '"node":1,"is":"log".*serving clients'
wait_health healthy || give_up 'the cluster becomes healthy'

run_is 0 'one is killed' d kill 2 --yes
holds 'it is down' until_true 60 is_seen 2 down
run_is 0 'one is started' d start 2
holds 'it is up' until_true 60 is_seen 2 up
told=$(count '"node":2,"is":"status"')
holds 'and tells its status again' until_true 60 has '"node":2,"is":"status"' $((told + 1))

run_is 0 'one is paused' d pause 3 --yes
holds 'it is paused' until_true 60 is_seen 3 paused
is "$(looks 1 | uniq -d)" '' 'where nothing is new there is no record'
is "$(count '"is":"entry"')" 0 'entries that nobody wants are not read'
ends 'it ends though a node hangs'
run_is 0 'the node goes on' d resume 3
wait_health healthy || give_up 'the cluster is healthy again'

must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(41)'
watch_cluster entries
holds 'the newest changes come' until_true 60 has '"is":"entry".*"values":\{"x":41\}'
must_write 'CREATE NAMESPACE later'
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(42)' -d later
holds 'also of a namespace that was made meanwhile' \
	until_true 60 has '"is":"entry".*"namespace":"later".*"values":\{"x":42\}'
is "$(count '"is":"entry".*"values":\{"x":41\}')" 1 'each comes once'

run_is 0 'a node is added' d member add n4
holds 'it is among the nodes' until_true 60 has '"is":"cluster".*"n4"'
holds 'its process is looked at' until_true 60 is_seen 4 up ',"pid"'
holds 'its log is read' until_true 60 has '"node":4,"is":"log".*serving clients'
holds 'events in the logs have their records' until_true 60 has '"is":"log".*"event":\{"kind":"'
holds 'it tells its status' until_true 60 has '"node":4,"is":"status"'
ends 'it ends'

# The same cluster from a machine that cannot see its processes and files.
perl -pe 's/^control.*//; s/^(\[node .*)/$1\ncontrol = none/' "$C/cluster.ini" >"$C/afar.ini"
background "$dump" "$C/afar.ini" >"$WORK/records" 2>"$WORK/dump.err"
watcher=$!
holds 'from afar a node is up when it answers' until_true 60 is_seen 1 up
run_is 0 'it is killed' d kill 1 --yes
holds 'and unreachable when it does not, with the reason' \
	until_true 60 is_seen 1 unreachable ',"why":".*n1'
run_is 0 'it is started' d start 1
holds 'it is up again' until_true 60 is_seen 1 up
holds 'its log comes over the network' until_true 60 has '"node":[234],"is":"log".*n1'
must fault add n2 disk-slow 1ms
holds 'with the records of events' until_true 60 has '"node":2,"is":"log".*disk-slow.*"event":\{"kind":"fault"\}'
ends 'it ends'

finish

#!/bin/bash
# Where a backup comes from: replicas, with and without filters, and not a member that is cut off.
# Needs: sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

B=$WORK/backups
mkdir "$B"

content() { # FILE
	sqlite3 "$1" .dump | grep -v -e drover_backup -e sqlite_stat -e ^ANALYZE | md5sum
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
must_write "INSERT INTO t VALUES(1, 'one'), (2, 'two')"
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

# --- a member with an old list of namespaces ---

must_write 'CREATE NAMESPACE replaced'
holds 'n1 knows a namespace' until_true 60 sql_gives 1 'SELECT 1' n1 --read stale -d replaced
run_is 0 'and is cut off' d partition isolate n1
is_leaderless() {
	run d status -o json
	[ "$(j '$G{1}{role} ne "leader" && !$G{1}{leader} ? 1 : 0')" = 1 ]
}
wait_for 60 is_leaderless
must_write 'DROP NAMESPACE replaced; CREATE NAMESPACE replaced; CREATE NAMESPACE added'
must_write 'CREATE TABLE t(v); INSERT INTO t VALUES(2)' -d replaced
run_is 0 'all namespaces are backed up' timeout 60 "$DROVER" -c "$C/cluster.ini" backup "$B/cut/"
is "$(sqlite3 "$B/cut/replaced.db" 'SELECT v FROM t')" 2 'with the new one of that name'
holds 'and one that n1 does not know' test -s "$B/cut/added.db"
run_is 6 'a backup from n1 itself gives up' d backup "$B/n1.db" --node n1
like "$err" 'has not reached seq' 'and says why'
must_write 'INSERT INTO t VALUES(3)' -d replaced
run_is 0 'a restore reads the log of a node that is up to date' \
	d restore "$B/cut/replaced.db" -d later --until "$(date -u '+%F %T.%6N')"
holds 'and so has the last row' sql_gives 5 'SELECT sum(v) FROM t' -d later

finish

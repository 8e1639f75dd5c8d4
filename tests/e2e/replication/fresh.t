#!/bin/bash
# What is committed can be read everywhere, whatever the level of the read and however long
# SQLite's commit may be put off: over HTTP and MySQL, also by who never stops reading.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3 --replicas 1
for n in 1 2 3 4; do
	set_key "$n" store flush_ms 60000
done
run_is 0 'start all' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
SOON=30 # seconds: less than flush_ms, and more than a slow machine needs

http() { # NODE SQL [ARGUMENT...]
	local url=http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))/v1/api/sql sql=$2
	shift 2
	curl -s -H 'X-Drover-Read: stale' "$url" -d "{\"sql\":\"$sql\"}" "$@"
}
mysql() { # NODE [ARGUMENT...]
	local port=$((base + 4 * ($1 - 1) + 3))
	shift
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root -N "$@" main 2>&1
}
http_gives() { # NODE VALUE
	http "$1" 'SELECT max(x) FROM t' | grep -qF "[[\"$2\"]]"
}
mysql_gives() { # NODE VALUE
	[ "$(mysql "$1" -e 'SELECT max(x) FROM t')" = "$2" ]
}
sql_stale() { # NODE VALUE
	sql_gives "$2" 'SELECT max(x) FROM t' "$1" --read stale
}

must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)'
x=0
for from in 1 2 3 4; do
	x=$((x + 1))
	like "$(http "$from" "INSERT INTO t VALUES($x)")" '"success"' "a row is written at n$from"
	for to in 1 2 3 4; do
		holds "n$to shows it over HTTP" until_true $SOON http_gives "$to" "$x"
	done
done
x=$((x + 1))
is "$(mysql 2 -e "INSERT INTO t VALUES($x)")" '' 'and one over MySQL'
for to in 1 2 3 4; do
	holds "n$to shows it over MySQL" until_true $SOON mysql_gives "$to" "$x"
	holds "and drover sql" until_true $SOON sql_stale "$to" "$x"
done

# --- what a node reads for its own upkeep makes no store commit ---

metric() { # NODE NAME: of the group with the data
	curl -s "http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))/metrics" |
		awk -v name="$2" 'index($1, name) == 1 && ($1 == name || $1 ~ /shard-1/) { print $2 }'
}
has_read() { # NODE LEAST
	[ "$(metric "$1" drover_reads_total)" -ge "$2" ]
}
# A write, and then the node's next look for temporary tables that were left.
looks_in_passing() { # NODE
	local reads flushes
	flushes=$(metric "$1" drover_store_flushes_total)
	x=$((x + 1))
	http "$1" "INSERT INTO t VALUES($x)" | grep -q '"success"' || return
	reads=$(metric "$1" drover_reads_total)
	until_true "$SOON" has_read "$1" $((reads + 1)) &&
		[ "$(metric "$1" drover_store_flushes_total)" -eq "$flushes" ]
}
# Not at once: after a client's read a store expects more.
holds 'the leader looks around without a commit of SQLite' until_true $SOON looks_in_passing "$(leader)"

# --- who reads without a pause ---

reads_http() { # NODE: on one connection
	local url=http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))/v1/api/sql
	exec curl -s -H 'X-Drover-Read: stale' "$url?[1-100000000]" -d '{"sql":"SELECT max(x) FROM t"}'
}
reads_mysql() { # NODE
	exec mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * ($1 - 1) + 3)) \
		-u root -N --unbuffered main < <(yes 'SELECT max(x) FROM t;')
}
read_last() { # READER VALUE
	tail -c 300 "$WORK/$1" | grep -qE "^$2$|\[\[\"$2\"\]\]"
}
lead=$(leader)
for reader in http:"$(follower)" mysql:"$(follower)" mysql:"$lead" http:4 mysql:4; do
	background "reads_${reader%:*}" "${reader#*:}" >"$WORK/$reader"
	holds "$reader reads" until_true 60 read_last "$reader" "$x"
	x=$((x + 1))
	like "$(http 1 "INSERT INTO t VALUES($x)")" '"success"' 'a row is written meanwhile'
	holds "$reader goes on to see it" until_true $SOON read_last "$reader" "$x"
	kill "${children[-1]}"
done
verify_ok 'all nodes hold the same'

finish

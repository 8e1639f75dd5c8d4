#!/bin/bash
# A session read over HTTP or MySQL sees what the node acknowledged before it crashed, although its
# SQLite files lack that until it has applied its log again.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

count='SELECT count(*) FROM t'
over_http() { curl -sf "http://127.0.0.1:$((base + 2))/v1/api/sql" -d "{\"sql\": \"$count\"}" | grep -Po '"rows":\[\["\K\d+'; }
over_mysql() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N main -e "$count" 2>/dev/null; }
first_result() { # COMMAND: repeats it without a pause until the node answers
	local end=$((SECONDS + 60))
	until "$1" || ((SECONDS > end)); do :; done
}
# As after a power failure, the files of the data group are older than the log.
crash() {
	must kill all --yes
	rm -r "$C/node1/data/group-1"
	cp -a "$WORK/older" "$C/node1/data/group-1"
}

make_cluster c --nodes 3
must start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY); INSERT INTO t VALUES (1)'
wait_for 60 verified
must stop all --yes
cp -a "$C/node1/data/group-1" "$WORK/older"
must start all
write_after_fault 'REPLACE INTO t VALUES (2), (3)'
wait_for 60 verified

for protocol in http mysql; do
	is "$(over_$protocol)" 3 "$protocol: the node returns all rows"
	crash
	must start n2 n3
	wait_for 60 sql_gives 3 "$count" --read linearizable
	background first_result over_$protocol >"$WORK/first"
	reader=$!
	must start n1
	wait "$reader"
	is "$(cat "$WORK/first")" 3 'and so does its first read after a crash'
done

crash
must start n1
like "$(first_result over_http)" '^[13]$' 'without a quorum it serves what it has'
finish

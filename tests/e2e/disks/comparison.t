#!/bin/bash
# The nodes compare their data on a schedule, and report a database file that was altered or damaged.
# Needs: sqlite3 curl e2e/alter_file
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

get() { # NODE PATH
	curl -s -w '%{http_code}' "http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))$2"
}
status_has() { # REGEX
	run d status
	grep -Eq -- "$1" <<<"$out"
}
compared_since() { # MICROSECONDS
	run d status -o json
	[ "$(j '$N{1}{comparison}{complete_us} - 1000 * $N{1}{comparison}{took_ms}')" -gt "$1" ]
}
counts_diverged() {
	grep -q '^drover_comparison_diverged_nodes 1$' <<<"$(get 3 /metrics)"
}
shop_file() { # NODE
	echo "$C/node$1"/data/group-1*/ns-2.db
}
every() { # SECONDS
	for node in 1 2 3 4; do
		set_key $node store verify_every_ms "${1}000"
	done
	run_is 0 'the nodes restart with another interval' d restart all --yes
}

make_cluster c --nodes 3 --replicas 1 --shards 1
set_key 4 replica namespaces shop
set_key 4 replica tables t1
run_is 0 'the cluster starts' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must config set auto_repair=no
must_write 'CREATE NAMESPACE shop'
must_write 'CREATE TABLE t1(x); CREATE TABLE t2(x); INSERT INTO t1 VALUES(1); INSERT INTO t2 VALUES(2)' -d shop
like "$(get 1 /metrics)" '^drover_comparison_interval_seconds 86400$' 'the default is daily'
every 1
wait_health healthy || give_up 'the cluster becomes healthy'

churn() {
	must_write 'DROP NAMESPACE IF EXISTS brief'
	must_write 'CREATE NAMESPACE brief'
	must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(random())' -d brief
	compared_since "$1"
}
holds 'all nodes are compared while namespaces come and go' until_true 60 churn "$(date +%s%6N)"
holds 'status has the result' until_true 60 status_has '^data compared at 2.*: the same on all nodes$'
run_is 0 'n3 leads' d transfer 3
run_is 0 'and is stopped' d stop 3
holds 'the next leader compares, and misses it' until_true 60 status_has 'incomplete; not compared: n3$'
like "$(get 1 /metrics)" '^drover_comparison_timestamp_seconds [1-9]' 'the last complete comparison is kept'
unlike "$(cat "$C"/node*/droverd.log)" ': [1-9] differ' 'there was no false alarm'

alter_file "$(shop_file 3)" 'UPDATE t2 SET x = 3'
run_is 0 'n3 starts with an altered row' d start 3
holds 'status names node and namespace' until_true 60 status_has '^n3: the data of n3 differs .* namespace shop '
is "$code" 3 'exits with 3'
like "$out" "run 'drover repair n3'" 'and has the remedy'
like "$(get 3 /health | tr -d '\n')" '"failing".*"diverged".*503$' 'load balancers skip the node'
holds 'the metrics count it' until_true 60 counts_diverged
every 3600
like "$(get 3 /health)" '"diverged"' 'the finding is there at once'
run_is 0 'and does not block a rolling restart' d restart 3 --rolling

every 1
wait_for 60 has_leader
run_is 0 'n3 and the replica are stopped' d stop 3 4
mv "$C/node3/data" "$WORK/diverged"
alter_file "$(shop_file 4)" 'UPDATE t1 SET x = 3'
holds 'a node that is down keeps its finding' until_true 60 status_has 'DIFFERS on n3; not compared: n3 n4$'
run_is 0 'they start' d start 3 4
holds 'n3 is repaired, and the altered replica is found' until_true 60 status_has 'DIFFERS on n4$'
run_is 0 'the replica is removed' d member remove n4 --yes
holds 'the cluster is healthy again' wait_health healthy

run_is 0 'n2 is stopped' d stop 2
offset=$(sqlite3 "$(shop_file 2)" "SELECT (rootpage - 1) * page_size FROM sqlite_schema, pragma_page_size WHERE name = 't2'")
printf 'damaged!' | dd of="$(shop_file 2)" bs=1 seek="$offset" conv=notrunc status=none
run_is 0 'and starts with an unreadable page' d start 2
holds 'which is found too' until_true 60 status_has '^n2: a database file of n2 is damaged'
finish

#!/bin/bash
# Data of release 0.1.0 open whole: of a node that was stopped in order, and of one that was
# killed. tests/data/make_released has made them. Data of more data groups than agent.ini says do not open.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

for how in stopped killed; do
	make_cluster released --nodes 1
	rm -rf "$C/node1/data"
	mkdir "$C/node1/data"
	tar -C "$C/node1/data" -xzf "$ROOT/tests/data/released-$how.tar.gz"
	run_is 0 "a node starts on the data of one that was $how" d start 1
	holds 'and is well' wait_health healthy
	run d sql -o tsv -f "$ROOT/tests/data/released.sql"
	is "$out" "$(<"$ROOT/tests/data/released-$how.tsv")" 'everything is there'
	holds 'also in another namespace' sql_gives elsewhere 'SELECT a FROM o' -d other
	wait_for 60 log_has 1 'feature level [5-9]'
	is "$(d config get mysql_checks)" warn 'it is not taken for a new cluster, so new checks only warn'
	must_write "INSERT INTO plain(v) VALUES('new')"
	run_is 0 'it is stopped' d stop 1 --yes
	run_is 0 'and starts again' d start 1
	holds 'with what was written since' until_true 60 sql_gives new 'SELECT max(v) FROM plain WHERE id > 501'
	run d stop 1 --yes
	rm -rf "$C"
done

make_cluster shards --nodes 1 --shards 2
run_is 0 'a node with two data groups starts' d start 1
holds 'and is well' wait_health healthy
run d stop 1 --yes
set_key 1 node shards 1
run_agent "$C/node1/agent.ini"
is "$code" 1 'with fewer data groups than the data have it does not start'
like "$err" 'shards = 1, but the data was created with 2.* use the same value' 'and says what to do'
set_key 1 node shards 2
run_is 0 'put back, it starts' d start 1

finish

#!/bin/bash
# drover verify compares a replica with filters by the tables that it has, and names what differs.
# Needs: e2e/alter_file
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3 --replicas 1 --shards 1
set_key 4 replica namespaces main
set_key 4 replica tables t1
run d start all
[ "$code" = 0 ] || give_up 'drover start all starts the cluster'
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE NAMESPACE other'
must_write 'CREATE TABLE t1(x INTEGER PRIMARY KEY, v TEXT)' -d other
must_write 'CREATE TABLE t1(x INTEGER PRIMARY KEY, v TEXT)'
must_write 'CREATE TABLE t2(x INTEGER PRIMARY KEY, v TEXT)'
must_write "INSERT INTO t1 VALUES(1, 'a'), (2, 'b')"
must_write "INSERT INTO t2 VALUES(1, 'a'), (2, 'b'), (3, 'c')"
holds 'the replica has the rows of its table' \
	until_true 60 sql_gives 2 'SELECT count(*) FROM t1' 4 --read stale
run_is 0 'drover verify finds the same data' d verify
like "$out" 'n4 +- +its part is the same' 'and says that the replica has a part of them'

# Without a later write, the replica would repeat that comparison when it starts.
must_write "INSERT INTO t1 VALUES(3, 'c')"
holds 'the replica follows' until_true 60 sql_gives 3 'SELECT count(*) FROM t1' 4 --read stale
run_is 0 'the replica is stopped' d stop 4
[ "$(find "$C/node4/data/group-1" -name 'ns-*.db' | wc -l)" = 1 ] ||
	give_up 'the replica has one namespace'
alter_file "$(echo "$C"/node4/data/group-1/ns-*.db)" "UPDATE t1 SET v = 'turned' WHERE x = 1"
run_is 0 'with one row turned behind its back it is started' d start 4
holds 'and follows again' until_true 60 sql_gives turned 'SELECT v FROM t1 WHERE x = 1' 4 --read stale
run_is 7 'drover verify says that the data differ' d verify
like "$out" 'n4 +- +its part DIFFERS' 'in what the replica has'
like "$out" 'n1 +[0-9a-f]{32} +same' 'the others being the same'
like "$err" 'namespace main differs at index [0-9]+ \(table t1\):' 'and names the table'
finish

#!/bin/bash
# Queries of several databases, on a leader, a follower, a replica and a replica that lacks a database.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 2 --replicas 2 --shards 2
set_key 4 replica namespaces main,a
must start all
for n in 1 2 3 4; do
	wait_for 60 log_has $n 'feature level [3-9]'
done
for part in setup queries rejections privileges transactions moves writers schema_changes; do
	run_is 0 "$part" /usr/bin/python3 "$(dirname "$0")/../clients/databases.py" "$base" $part
done
finish

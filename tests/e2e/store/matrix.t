#!/bin/bash
# Every kind of table through every protocol, followed by the change feed, a replica, a snapshot, and
# backup with point-in-time restore. The table of cells is in clients/matrix.py.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

STATISTICS=yes make_cluster c --nodes 1 --replicas 2
for node in 1 2 3; do
	set_key "$node" wal segment_mb 1
	set_key "$node" wal keep_mb 1
	set_key "$node" wal keep_entries 1000
done
set_key 3 replica source 1
run d start all
[ "$code" = 0 ] || give_up 'the cluster starts'
until_true 60 log_has 1 'feature level [3-9]' || give_up 'the feature level rises'
run d stop 3
[ "$code" = 0 ] || give_up 'the second replica stops'

python_checks matrix.py
[ "$code" = 0 ] || finish
holds 'the second replica started from a snapshot' log_has 3 'fetching a snapshot'
verify_ok 'all nodes hold the same'

finish

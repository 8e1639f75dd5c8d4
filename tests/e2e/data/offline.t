#!/bin/bash
# A shop with two tills, each a replica, keeps selling while its line is down. Then the same for the
# other things that can happen to a queue: crashes, snapshots, schema changes and limits.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

SEGMENT_MB=4
make_cluster c --nodes 3 --replicas 2 --mysql-defaults
for node in 1 2 3; do
	set_key "$node" wal keep_entries 20
done
set_key 5 replica offline_mb 1
must start all
for node in 1 2 3 4 5; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done

python_checks offline.py
verify_ok "all nodes have the same rows"
finish

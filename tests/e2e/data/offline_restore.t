#!/bin/bash
# Queued writes are merged once when a replica is put back from an image, or the cluster is restored.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 1 --replicas 1 --shards 2
must start all
for node in 1 2; do
	wait_for 60 log_has "$node" 'feature level [4-9]'
done

python_checks offline_restore.py
verify_ok "all nodes have the same rows"
finish

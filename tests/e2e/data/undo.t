#!/bin/bash
# drover undo: its dialogue, its refusals, and large undos under load, interruptions and a failover.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

SEGMENT_MB=4
start_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [5-9]'
done
python_checks undo.py
verify_ok "all nodes have the same rows"
finish

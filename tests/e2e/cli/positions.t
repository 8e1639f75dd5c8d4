#!/bin/bash
# Printed positions and times mean the same in every command that takes them. Searches find an accident
# and who caused it, and no command claims more than it has checked.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

SEGMENT_MB=1
start_cluster c --nodes 3 --shards 2 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [4-9]'
done

python_checks positions.py
finish

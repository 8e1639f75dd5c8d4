#!/bin/bash
# No AUTO_INCREMENT number is given twice across kills, restarts and transfers.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 3 --mysql-compat 8.4
for node in 1 2 3; do
	wait_for 60 log_has $node 'feature level [5-9]'
done
python_checks id_ranges.py
verify_ok 'all nodes have the same data'
finish

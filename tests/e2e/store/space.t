#!/bin/bash
# Files shrink after large deletions and on request, beside writes and open transactions, and keep
# their rowids.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

STATISTICS=yes start_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done
must config set store.online_rows=100 store.compact_mb=1

python_checks space.py
finish

#!/bin/bash
# A write that needs several log entries is seen completely or not at all: by readers, replicas, the
# change feed and restores, also when its leader dies.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

SEGMENT_MB=1
STATISTICS=yes make_cluster c --nodes 3 --replicas 2 --mysql-defaults
set_key 5 replica tables 'other'
must start all
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done

python_checks large_writes.py
finish

#!/bin/bash
# `drover offline`, and the operations that could end or strand a replica's queue.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 1 --replicas 1
must start all
for node in 1 2; do
	wait_for 60 log_has "$node" 'feature level [5-9]'
done

python_checks offline_queues.py
finish

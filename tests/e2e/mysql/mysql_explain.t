#!/bin/bash
# EXPLAIN in all its formats, and the rows examined in drover top, at a follower and through the proxy.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --mysql-compat 8.4
must start all
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [5-9]'
done
background "$DROVER" -c "$C/cluster.ini" proxy --listen "127.0.0.1:$((base + 39))" >"$WORK/proxy.log" 2>&1
wait_for 60 grep -q 'ready on' "$WORK/proxy.log"

python_checks explain.py "$(follower)"
finish

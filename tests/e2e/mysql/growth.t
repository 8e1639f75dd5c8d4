#!/bin/bash
# The instructions that an agent executes for a statement grow linearly with its size: clients/growth.py.
# SHAPES selects some of them, and SIZE sets the smaller size.
# Needs: callgrind pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"
SEGMENT_MB=32
make_cluster c --nodes 1
set_key 1 limits statement_ms 3600000
set_key 1 limits request_ms 3600000
set_key 1 limits busy_ms 0
background valgrind -q --tool=callgrind --fair-sched=yes --callgrind-out-file="$WORK/counts" \
	--vgdb-prefix="$WORK/vgdb" "$DROVERD" -c "$C/node1/agent.ini" >"$C/node1/droverd.log" 2>&1
agent=$!
wait_for 120 log_has 1 'serving MySQL clients'
wait_for 120 log_has 1 'feature level [3-9]'
python_checks growth.py "$agent" "$WORK"
finish

#!/bin/bash
# drover proxy replays a transaction that loses its node or leader; one that cannot be replayed fails whole.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --shards 2 --mysql-defaults
for node in 1 2 3; do
	set_key "$node" limits request_ms 60000
	set_key "$node" transactions lock_wait_ms 40000
	set_key "$node" raft balance no
done
must start all
wait_for 60 log_has 1 'feature level [5-9]'
must config set transactions.idle_ms=120000
for case in ${CASES:-killed_node new_leader frozen_node failure_during_a_replay commit_in_flight new_databases \
	lock_holder expired without_replay lagging_node}; do
	python_checks proxy_replay.py "$case"
done
verify_ok 'all nodes have the same data'
finish

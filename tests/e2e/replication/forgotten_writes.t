#!/bin/bash
# A write whose response is lost is not repeated once its client has been forgotten. One that never arrived is
# repeated, even though the table of clients is full.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --shards 2 --mysql-defaults
for node in 1 2 3; do
	set_key "$node" limits request_ms 60000
	set_key "$node" store sessions 100
	set_key "$node" raft balance no
	set_key "$node" raft election_ms 1500 # sessions must not leave n1 before their commands are sent
done
must start all
wait_for 60 log_has 1 'feature level [4-9]'
python_checks forgotten_writes.py
verify_ok 'all nodes have the same data'
finish

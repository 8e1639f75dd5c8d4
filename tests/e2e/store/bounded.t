#!/bin/bash
# Statements are bounded in time and memory on every protocol, and stall nobody: clients/bounded.py.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"
SEGMENT_MB=32
STATISTICS=yes make_cluster c
for node in 1 2 3; do
	set_key "$node" limits request_ms 600000 # so that nothing else ends a statement
done
must start all
wait_health healthy || give_up 'the cluster becomes healthy'
python_checks bounded.py "$(pid_of 1)" "$(pid_of 2)" "$(pid_of 3)"
verify_ok 'all nodes hold the same'
finish

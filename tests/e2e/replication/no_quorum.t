#!/bin/bash
# A node that has known no leader for request_ms refuses at once what needs a quorum.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --replicas 1 --mysql-defaults
for node in 2 4; do
	set_key "$node" limits request_ms $((3000 * ${E2E_PATIENCE:-1}))
done
must start all
wait_health healthy || give_up 'the cluster becomes healthy'
python_checks failover.py lost_quorum
finish

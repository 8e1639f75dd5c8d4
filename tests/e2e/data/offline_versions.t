#!/bin/bash
# What counts as a concurrent write in MySQL tables: values that were changed back, TRUNCATE and large
# writes do; NULLs that stay and an ORM's updated_at do not.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

SEGMENT_MB=4
make_cluster c --nodes 1 --replicas 1 --mysql-defaults
must start all
for node in 1 2; do
	wait_for 60 log_has "$node" 'feature level [4-9]'
done

python_checks offline_versions.py
verify_ok "both nodes have the same rows"
finish

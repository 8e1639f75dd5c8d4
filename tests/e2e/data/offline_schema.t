#!/bin/bash
# Queued writes, versions, conflicts and policies follow schema changes, or the write is listed.
# SEED and PAIRS (at most 400) choose the pairs of types that are converted.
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
must config set store.online_rows=50

python_checks offline_schema.py "${SEED:-1}" "${PAIRS:-12}"
must heal
holds "the large table was changed online" log_has 1 'used the prepared change'
verify_ok "both nodes have the same rows"
finish

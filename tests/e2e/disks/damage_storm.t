#!/bin/bash
# Bytes are flipped, and pages zeroed and misplaced, on one node at a time under load. No wrong row is served,
# replicated or backed up. PAGES sets their number, and SEED chooses them.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

[ -z "${THOROUGH:-}" ] || : "${PAGES:=1000}"
DAMAGES=yes
make_cluster c --nodes 3 --replicas 1 --mysql-defaults
for node in 1 2 3 4; do
	set_key "$node" node damage_faults yes
	set_key "$node" store cache_mb 1
	set_key "$node" store reader_cache_mb 1
	set_key "$node" limits request_ms 60000
done
must start all
wait_for 60 log_has 1 'feature level [5-9]'
python_checks damage_storm.py "${SEED:-$DEFAULT_SEED}" "${PAGES:-30}"
finish

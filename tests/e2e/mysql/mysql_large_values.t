#!/bin/bash
# A follower accepts values up to max_allowed_packet as literals, at the default settings.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

SEGMENT_MB=64 start_cluster c --nodes 2
for n in 1 2; do
	wait_for 60 log_has $n 'feature level [3-9]'
done
python_checks large_values.py "$(follower)"
verify_ok 'both nodes have the same data'
finish

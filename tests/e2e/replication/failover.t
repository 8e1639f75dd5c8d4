#!/bin/bash
# Clients of a surviving node get no error when the leader stops, dies, freezes or is cut off.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 4 --mysql-defaults
must member demote n4 --yes
for case in ${CASES:-outdated_plans planned_stops killed_leaders lost_first_step silent_leaders replaying_leader}; do
	python_checks failover.py "$case"
done
finish

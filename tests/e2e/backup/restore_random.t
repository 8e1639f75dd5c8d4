#!/bin/bash
# Whatever a cluster can hold, a restore accepts. The generator is clients/restore_random.py.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 1
if [ "${THOROUGH:-0}" = 1 ]; then
	python_checks restore_random.py "${SEED:-$RANDOM}" 40
else
	python_checks restore_random.py "${SEED:-1}" 2
fi

finish

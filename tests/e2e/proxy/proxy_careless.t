#!/bin/bash
# An application that ignores errors and never retries stores no half transaction, and gets no id twice.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 3 --mysql-defaults
wait_for 60 log_has 1 'feature level [5-9]'
python_checks proxy_careless.py "${SEED:-$DEFAULT_SEED}"
verify_ok 'all nodes have the same data'
finish

#!/bin/bash
# With default settings, 1,500 idle connections can each keep a transaction that has only read.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

ulimit -n 16384 2>/dev/null || skip_all 'the open file limit is too low'
start_cluster c --nodes 1 --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [4-9]'
python_checks idle_readers.py
finish

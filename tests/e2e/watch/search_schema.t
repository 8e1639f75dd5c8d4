#!/bin/bash
# A search of the log follows renamed tables, names dropped databases, and shows what schema changes did.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 1 --shards 2 --mysql-defaults
wait_for 60 log_has 1 'feature level [5-9]'
must backup enable "$WORK/repo" --max-lag 1s
python_checks search_schema.py
finish

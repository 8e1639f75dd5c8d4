#!/bin/bash
# Each of the planner's rewrites fires where it should, keeps MySQL's results, and avoids a scan.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster compatible --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [5-9]'
python_checks rewrite_rules.py results

# Without mysql_compat, EXPLAIN shows SQLite's own steps.
STATISTICS=yes start_cluster default --nodes 1
wait_for 60 log_has 1 'feature level [5-9]'
python_checks rewrite_rules.py plans
finish

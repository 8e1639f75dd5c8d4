#!/bin/bash
# Schema changes of large tables run beside writes, and give what SQLite gives when it executes them
# on a node that has not prepared them.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

STATISTICS=yes start_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done
must config set store.online_rows=100

python_checks online_schema.py "${SEED:-1}" "$((${THOROUGH:-0} ? 400 : 24))" \
	"${CASES:-without_rows random_changes sqlite_tables rejected_changes}"
finish

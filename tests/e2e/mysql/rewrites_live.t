#!/bin/bash
# Statements in the shapes that the planner rewrites give the same results as on a running MySQL 8.4. MySQL gets
# about one in 600 of them wrong, so the seeds are fixed, and the statements that differ are listed.
# Needs: mysqld python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

STATISTICS=yes make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
MYSQL_FLAGS=(--character-set-server=utf8mb4 --collation-server=utf8mb4_0900_ai_ci)
start_mysql
wait_for 60 log_has 1 'feature level [5-9]'
run_is 0 "the results are MySQL's" /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/rewrites.py" $((base + 3)) \
	--mysql "$MYSQL_PORT" --statements 3000 --skip "$ROOT/tests/data/mysql/rewrites_skipped.txt"
diag "$out"
finish

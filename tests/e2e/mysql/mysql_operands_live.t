#!/bin/bash
# Generated uses of every function's result give the same results as on a running MySQL 8.4. Each run has fresh seeds,
# unless SEED is set. With RECORD=1 it makes the recordings for mysql_operands.t instead.
# Needs: mysqld python3 pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
start_mysql
wait_for 60 log_has 1 'feature level [5-9]'
cases=$ROOT/tests/e2e/clients/functions.txt
/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" "$MYSQL_PORT" "$cases" functions >"$WORK/cases" ||
	give_up 'MySQL runs the statements'
options=(--seed "${SEED:-$((RANDOM * 32768 + RANDOM))}" --statements "${STATEMENTS:-100000}")
if [ -n "${RECORD:-}" ]; then
	cp "$WORK/cases" "$cases"
	options=(--recording "$ROOT/tests/data/mysql/sqlfuzz_operands.json.xz")
fi
is "$(diff "$cases" "$WORK/cases")" '' "the recorded results are MySQL's"
run_is 0 "no result is wrong: ${options[*]}" /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
	--mysql "$MYSQL_PORT" --generator operands --reduce 0 "${options[@]}"
diag "$out"
finish

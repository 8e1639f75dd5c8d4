#!/bin/bash
# Generated statements with the values of web forms give the same results as on a running MySQL 8.4. Each run has
# fresh seeds, unless SEED is set. With RECORD=1 it makes the recording for mysql_fuzz.t instead.
# Needs: mysqld python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
start_mysql
wait_for 60 log_has 1 'feature level [5-9]'
options=(--seed "${SEED:-$((RANDOM * 1000))}" --statements "${STATEMENTS:-100000}")
[ -z "${RECORD:-}" ] || options=(--statements 3000 --recording "$ROOT/tests/data/mysql/sqlfuzz_forms.json.xz")
run_is 0 "no result is wrong: ${options[*]}" /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
	--mysql "$MYSQL_PORT" --generator forms "${options[@]}"
diag "$out"
finish

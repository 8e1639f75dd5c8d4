#!/bin/bash
# Generated statements, from SEED on, give the same results as on a running MySQL 8.4. For the default seeds,
# a list excuses the statements that are known to meet a difference.
# With RECORD=1 it makes the recordings for mysql_fuzz.t instead.
# Needs: mysqld python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

STATISTICS=yes make_cluster c --nodes 1 --mysql-defaults
must up --mysql-defaults
start_mysql
wait_for 60 log_has 1 'feature level [3-9]'
options=(--seed "${SEED:-14000000}" --statements "${STATEMENTS:-1000000}"
	--skip "$ROOT/tests/data/mysql/sqlfuzz_skipped.txt")
[ -z "${RECORD:-}" ] || options=(--recording "$ROOT/tests/data/mysql/sqlfuzz.json.xz")
run_is 0 "no result is wrong: ${options[*]}" /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
	--mysql "$MYSQL_PORT" "${options[@]}"
diag "$out"
if [ -n "${RECORD:-}" ]; then
	run_is 0 'nor is that of a nested query' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
		--mysql "$MYSQL_PORT" --generator structures --seed 22 --statements 2000 \
		--recording "$ROOT/tests/data/mysql/sqlfuzz_structures.json.xz"
fi
options=(--seed "${SEED:-3000}" --statements 50000 --skip "$ROOT/tests/data/mysql/sqlfuzz_skipped.txt")
[ -z "${RECORD:-}" ] || options=(--statements 4000 --recording "$ROOT/tests/data/mysql/sqlfuzz_effects.json.xz")
run_is 0 "nor is that of a write with triggers and constraints: ${options[*]}" /usr/bin/python3 -B \
	"$ROOT/tests/e2e/sqlfuzz" $((base + 3)) --mysql "$MYSQL_PORT" --generator effects "${options[@]}"
diag "$out"
options=(--seed "${SEED:-1000}" --statements 10000 --skip "$ROOT/tests/data/mysql/sqlfuzz_skipped.txt")
[ -z "${RECORD:-}" ] || options=(--statements 2000 --recording "$ROOT/tests/data/mysql/sqlfuzz_programs.json.xz")
run_is 0 "nor is that of a routine: ${options[*]}" /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
	--mysql "$MYSQL_PORT" --generator programs "${options[@]}"
diag "$out"
make_cluster compat --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [5-9]'
options=(--seed "${SEED:-$((RANDOM * 1000))}" --statements 100000)
[ -z "${RECORD:-}" ] || options=(--statements 3000 --recording "$ROOT/tests/data/mysql/sqlfuzz_forms.json.xz")
run_is 0 "nor is that of a statement with the values of a web form: ${options[*]}" /usr/bin/python3 -B \
	"$ROOT/tests/e2e/sqlfuzz" $((base + 3)) --mysql "$MYSQL_PORT" --generator forms "${options[@]}"
diag "$out"
finish

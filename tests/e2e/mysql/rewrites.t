#!/bin/bash
# Generated statements give the same results with the planner's rewrites as without them, and every rule fires.
# THOROUGH=1 runs 50,000 statements from fresh seeds. SEED and STATEMENTS override both.
# Needs: python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

seed=1 statements=600
[ -z "${THOROUGH:-}" ] || seed=$((RANDOM * 32768 + RANDOM)) statements=50000
options=(--seed "${SEED:-$seed}" --statements "${STATEMENTS:-$statements}")

STATISTICS=yes make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [5-9]'
run_is 0 "no rewrite changes a result: ${options[*]}" \
	/usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/rewrites.py" $((base + 3)) "${options[@]}"
diag "$out"
finish

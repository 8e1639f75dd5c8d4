#!/bin/bash
# Generated statements give the results that were recorded from MySQL 8.4. After changing the generator,
# record them again with `RECORD=1 make test TESTS="mysql_fuzz_live mysql_forms_live"`.
# Needs: python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1 --mysql-defaults
must up --mysql-defaults
wait_for 60 log_has 1 'feature level [3-9]'
run_is 0 'no result is wrong' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
	--recording "$ROOT/tests/data/mysql/sqlfuzz.json.xz"
like "$out" '^[2-9][0-9]{3} same' 'most statements have a result to compare'
run_is 0 'nor without the plan cache' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) --no-plan-cache \
	--recording "$ROOT/tests/data/mysql/sqlfuzz.json.xz"
# MySQL has faults of its own with other seeds.
run_is 0 'nor is that of a nested query' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
	--generator structures --seed 22 --statements 2000 --recording "$ROOT/tests/data/mysql/sqlfuzz_structures.json.xz"
like "$out" '^2[0-9]{3} same' 'most of them have a result to compare'
run_is 0 'nor is that of a write with triggers and constraints' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" \
	$((base + 3)) --generator effects --statements 4000 --recording "$ROOT/tests/data/mysql/sqlfuzz_effects.json.xz"
like "$out" '^(39|40)[0-9]{2} same' 'most of them have a result to compare'
wait_for 60 log_has 1 'feature level [4-9]'
run_is 0 'nor is that of a routine' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
	--generator programs --statements 2000 --recording "$ROOT/tests/data/mysql/sqlfuzz_programs.json.xz"
like "$out" '^20[0-9]{2} same$' 'all of them have a result to compare'
make_cluster compat --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [5-9]'
run_is 0 'nor is that of a statement with the values of a web form' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" \
	$((base + 3)) --generator forms --statements 3000 --recording "$ROOT/tests/data/mysql/sqlfuzz_forms.json.xz"
like "$out" '^3[0-9]{3} same' 'most of them have a result to compare'
finish

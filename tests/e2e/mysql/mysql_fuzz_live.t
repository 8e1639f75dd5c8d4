#!/bin/bash
# Generated statements give the same results as on a running MySQL 8.4. These generators also meet listed
# differences, so their seeds are fixed, and a list excuses single statements. Further cases, from SEED on, are
# judged by the oracles that need no such list.
# HALF=1 or 2 runs that share of the generator of types, which has about a million statements in all.
# With RECORD=1 it makes the recordings for mysql_fuzz.t instead.
# Needs: mysqld python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

data=$ROOT/tests/data/mysql

sqlfuzz() { # OPTION...
	/usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) --mysql "$MYSQL_PORT" "$@"
}

fuzz() { # GENERATOR SEED STATEMENTS [OPTION...]
	run_is 0 "no result is wrong: $1, from seed $2" sqlfuzz --generator "$1" --seed "$2" --statements "$3" "${@:4}"
	diag "$out"
}

# Runs the cases of types in two processes, since each can use only one core.
two_at_once() { # SEED CASES-OF-EACH
	local options=(--cases "$2" --skip "$data/sqlfuzz_skipped.txt") other failed=0
	sqlfuzz --seed $(($1 + $2)) --database sqlfuzz_2 "${options[@]}" >"$WORK/other" &
	other=$!
	sqlfuzz --seed "$1" "${options[@]}" || failed=1
	wait "$other" || failed=1
	cat "$WORK/other"
	return "$failed"
}

STATISTICS=yes make_cluster c --nodes 1 --mysql-defaults
must up --mysql-defaults
start_mysql
wait_for 60 log_has 1 'feature level [3-9]'
if [ -n "${RECORD:-}" ]; then
	fuzz types 1 3000 --recording "$data/sqlfuzz.json.xz"
	fuzz structures 22 2000 --recording "$data/sqlfuzz_structures.json.xz"
	fuzz effects 1 4000 --recording "$data/sqlfuzz_effects.json.xz"
	fuzz programs 1 2000 --recording "$data/sqlfuzz_programs.json.xz"
elif [ -n "${HALF:-}" ]; then
	run_is 0 "no result is wrong: types, half $HALF" two_at_once $((14000000 + (HALF - 1) * 2500)) 1250
	diag "$out"
else
	fuzz effects 3000 50000 --skip "$data/sqlfuzz_skipped.txt"
	fuzz programs 1000 10000 --skip "$data/sqlfuzz_skipped.txt"
	fuzz types "${SEED:-$((RANDOM * 1000))}" 50000 --wrong index partition hidden
fi
finish

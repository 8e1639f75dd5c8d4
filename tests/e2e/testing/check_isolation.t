#!/bin/bash
# drover check --faults --isolation: MySQL transactions at all nodes keep each level under faults.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

export TMPDIR=$WORK/tmp
mkdir "$TMPDIR"
seed=${SEED:-$DEFAULT_SEED}
duration=7s
[ -z "${THOROUGH:-}" ] || duration=60s

declare -A pids
start_check() { # LEVEL SEED [FLAG...]
	timeout -k 10 $((300 * ${E2E_PATIENCE:-1})) "$DROVER" check --isolation "$1" --faults "${@:2}" \
		--duration "$duration" --shards 1 --keep -o json >"$WORK/$1.out" 2>"$WORK/$1.err" &
	pids[$1]=$!
	children+=($!)
}

# With the default seed, these plans kill, pause and partition leaders.
start_check read-committed $((seed + 18)) --tls
start_check repeatable-read $((seed + 7))
start_check serializable $((seed + 14))

for level in read-committed repeatable-read serializable; do
	wait "${pids[$level]}"
	code=$?
	out=$(<"$WORK/$level.out")
	is "$code" 0 "$level holds under faults (SEED=$seed)"
	[ "$code" = 0 ] || sed 's/^/# /' "$WORK/$level.err"
	is "$(j 'join " ", $_->{isolation}, map { "$_->{name}:$_->{verdict}" } @{$_->{workloads}}')" \
		"$level append:holds predicate:holds" 'both workloads were checked'
	kept=$(sed -n 's/.*files are kept in //p' "$WORK/$level.err")
	holds 'the timeline names the level' grep -q -- "--isolation $level" "$kept/timeline.txt"
	run_is 0 'a kept history holds too' "$DROVER" check --history "$kept/histories/predicate.jsonl"
done

run_is 2 'an unknown level is refused' "$DROVER" check --faults 1 --isolation snapshot
like "$err" 'must be read-committed, repeatable-read or serializable' 'and the levels are listed'
run_is 2 'a level requires --faults' "$DROVER" check --isolation serializable

finish

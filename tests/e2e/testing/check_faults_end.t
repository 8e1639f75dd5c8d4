#!/bin/bash
# drover check --faults leaves nothing behind when it is interrupted or killed, and fails when an agent crashes.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

export TMPDIR=$WORK/tmp
mkdir "$TMPDIR"

nothing_left() {
	no_own_pids && [ -z "$(ls -A "$TMPDIR")" ]
}

# --- interrupted ---
shows_faults() {
	grep -Eq '^ +[0-9.]+ s  (kill|pause|partition|restart|inject) ' "$WORK/run.out"
}
begin_run() {
	: >"$WORK/run.out" # the previous run's output must not end the wait
	background "$DROVER" check --faults 3 --duration 120s >"$WORK/run.out" 2>&1
	run_pid=$!
	until_true 60 shows_faults || give_up 'a run begins'
}
begin_run
kill -INT "$run_pid"
wait "$run_pid"
is $? 130 '^C ends a run with 130'
holds 'and leaves nothing behind' until_true 30 nothing_left
begin_run
kill -KILL "$run_pid"
{ wait "$run_pid"; } 2>/dev/null
holds 'nor does it when it is killed' until_true 60 nothing_left

# --- an agent that ends by itself, as one that crashes does ---
begin_run
crash() { # it may just be killed, or start
	kill -ABRT "$(cat "$TMPDIR"/drover-check.*/node2/droverd.pid)" 2>/dev/null
}
until_true 60 crash || give_up 'node 2 runs'
wait "$run_pid"
is $? 1 'a run in which an agent ends by itself fails with 1'
said=$(cat "$WORK/run.out")
like "$said" 'n2 exited unexpectedly [0-9.]+ s into the run' 'and names the agent'
kept=$(sed -n "s/.*files are kept in //p" <<<"$said")
holds 'its log is kept' test -s "$kept/node2/droverd.log"
holds 'the other agents are ended' until_true 30 no_own_pids

finish

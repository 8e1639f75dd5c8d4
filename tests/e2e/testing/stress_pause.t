#!/bin/bash
# With --rate, a pause of the cluster shows in the latencies and interval lines of drover stress. The bounds come
# from the measured pause, and a slower machine only moves the results away from them.
# Needs: mariadb curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

RATE=200
start_cluster c --nodes 1
recovering=(native-recovers ${THOROUGH:+mysql-recovers http-recovers})
ending=(mysql-ends ${THOROUGH:+native-ends http-ends})

now_ms() {
	echo $((${EPOCHREALTIME/[.,]/} / 1000))
}

for STRESS in "${recovering[@]}" "${ending[@]}"; do
	launch_stress --protocol "${STRESS%-*}" --rate $RATE --concurrency 2 --timeout 60s --report-interval 50ms
done
for STRESS in "${recovering[@]}" "${ending[@]}"; do
	stress_goes_on 1 || give_up 'the load starts'
done

is_stopped() {
	! grep -qv '(stopped)' <(grep -h ^State: /proc/"$(pid_of 1)"/task/*/status)
}
kill -STOP "$(pid_of 1)"
wait_for 60 is_stopped
paused_ms=$(now_ms)
for STRESS in "${recovering[@]}" "${ending[@]}"; do
	holds "$STRESS: the interval lines show the outage" until_true 60 grep -Eq \
		'Ops: 0 .*Avg Latency: - \| No success for [1-9]\.[0-9]s \| Waiting to start: [0-9]{3}' \
		"$WORK/$STRESS.err"
done
# These end during the pause, so what was planned in it never starts. A load prints a line after it has seen ^C.
ended_ms=$(now_ms)
has_lines() { # COUNT
	[ "$(wc -l <"$WORK/$STRESS.err")" -ge "$1" ]
}
for STRESS in "${ending[@]}"; do
	kill -INT "${stress_pids[$STRESS]}"
	wait_for 60 has_lines $(($(wc -l <"$WORK/$STRESS.err") + 2))
done
pause_ms=$(($(now_ms) - paused_ms))
kill -CONT "$(pid_of 1)"

# The worst 1 % of the requests were planned in the first 1 % of the run's duration after the pause began. The
# allowance is for the gap between two requests and for the histogram's precision.
check_latency() {
	is "$(j "\$_->{verified} && \$_->{latency_ms}{p99} >= 0.98 * ($pause_ms - 10 * \$_->{duration_s} - 20) ? 1 : 0")" 1 \
		"$STRESS: p99 includes the pause"
	unlike "$(<"$WORK/$STRESS.err")" 'Latency: 0.00ms' "$STRESS: no interval has a latency of 0"
}
for STRESS in "${ending[@]}"; do
	await_stress
	check_latency
	is "$(j "\$_->{not_started} >= ($ended_ms - $paused_ms) * $RATE / 1000 - 5 ? 1 : 0")" 1 \
		"$STRESS: the requests that were planned during the pause are counted as not started"
done
for STRESS in "${recovering[@]}"; do
	stress_goes_on $((pause_ms * RATE / 1000)) || give_up 'the load catches up'
	end_stress
	check_latency
done

for protocol in http ${THOROUGH:+native mysql}; do
	run d stress --protocol "$protocol" --duration 100ms --rate 1000000 -o json
	is "$(j '$_->{ops} + $_->{not_started}')" 100000 "$protocol: every planned request is accounted for"
done

finish

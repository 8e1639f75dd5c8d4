# A background load that lasts exactly as long as a test's steps, at a rate that leaves the processors
# to the cluster. One runs at a time. Source it after lib.sh.
# shellcheck shell=bash

# Returns once requests succeed. STRESS_INI names another cluster file than the current one.
start_stress() { # [FLAG...]: of drover stress
	: >"$WORK/stress.err"
	background "$DROVER" -c "${STRESS_INI:-$C/cluster.ini}" stress --duration 1h --rate 400 \
		--report-interval 200ms -o json "$@" >"$WORK/stress.out" 2>"$WORK/stress.err"
	stress=$!
	stress_goes_on || give_up 'the load starts'
}

stress_successes() {
	awk '{ for (i = 1; i < NF; i++) if ($i == "Success:") n += $(i + 1) } END { print n + 0 }' "$WORK/stress.err"
}

stress_has_reached() { # SUCCESSES
	[ "$(stress_successes)" -ge "$1" ] && return
	said=$(tail -n 20 "$WORK/stress.err")
	return 1
}

# Waits for more requests to succeed.
stress_goes_on() { # [COUNT]
	until_true 60 stress_has_reached $(($(stress_successes) + ${1:-200}))
}

# Checks that the load still goes on, interrupts it, and checks its verdict. Its summary is left in $out.
stop_stress() { # NAME
	holds "$1: requests succeed" stress_goes_on
	kill -INT "$stress"
	wait_for 120 is_gone "$stress"
	wait "$stress"
	code=$?
	out=$(tail -n 1 "$WORK/stress.out")
	said=$(tail -n 20 "$WORK/stress.err" "$WORK/stress.out")
	is "$code $(j '$_->{verified}')" '130 1' "$1: what was acknowledged is there"
}

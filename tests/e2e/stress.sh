# A background load that lasts exactly as long as a test's steps, at a rate that leaves the processors
# to the cluster. To run several at a time, name each in STRESS. Source it after lib.sh.
# shellcheck shell=bash

STRESS=stress
declare -A stress_pids

# STRESS_INI names another cluster file than the current one.
launch_stress() { # [FLAG...]: of drover stress
	: >"$WORK/$STRESS.err"
	background "$DROVER" -c "${STRESS_INI:-$C/cluster.ini}" stress --duration 1h --rate 400 \
		--report-interval 200ms -o json "$@" >"$WORK/$STRESS.out" 2>"$WORK/$STRESS.err"
	stress_pids[$STRESS]=$!
}

# The same, and returns once requests succeed.
start_stress() { # [FLAG...]
	launch_stress "$@"
	stress_goes_on 200 || give_up 'the load starts'
}

stress_tables() { # the prefix of their names
	grep -o 'stress_[0-9a-f]*' "$WORK/$STRESS.err" | head -n 1
}

stress_successes() {
	awk '{ for (i = 1; i < NF; i++) if ($i == "Success:") n += $(i + 1) } END { print n + 0 }' "$WORK/$STRESS.err"
}

stress_has_reached() { # SUCCESSES
	[ "$(stress_successes)" -ge "$1" ] && return
	said=$(tail -n 20 "$WORK/$STRESS.err")
	return 1
}

# Waits for more requests to succeed.
stress_goes_on() { # [COUNT]
	until_true 60 stress_has_reached $(($(stress_successes) + ${1:-200}))
}

# Waits for the end of the load. Its exit code is left in $code, and its summary in $out.
await_stress() {
	wait_for 120 is_gone "${stress_pids[$STRESS]}"
	wait "${stress_pids[$STRESS]}"
	code=$?
	out=$(tail -n 1 "$WORK/$STRESS.out")
	said=$(tail -n 20 "$WORK/$STRESS.err" "$WORK/$STRESS.out")
}

end_stress() {
	kill -INT "${stress_pids[$STRESS]}"
	await_stress
}

# Checks that the load still goes on, interrupts it, and checks its verdict.
stop_stress() { # NAME
	holds "$1: requests succeed" stress_goes_on
	end_stress
	is "$code $(j '$_->{verified}')" '130 1' "$1: what was acknowledged is there"
}

stress_fails() { # CODE REGEX FLAG...: the expression is for the last line of stderr
	run d stress --duration 100ms "${@:3}"
	like "$code ${err##*$'\n'}" "^$1 .*$2" "exit code $1: ${2%; its*}"
}

port_of() { # NODE http|mysql|rpc
	sed -n "s/^$2 = //p" "$C/node$1/agent.ini" | head -n 1
}

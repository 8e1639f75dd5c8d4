#!/bin/bash
# An agent on another host is stopped and started in one step there, which nobody needs to wait for.
# Needs: sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/ssh.sh"

port=$(free_base)
make_cluster one --nodes 1
start_sshd main "$port"
know "$port"
put_far 1 "127.0.0.1:$port"
# While the file "hold" exists the agent does not come up, so that a restart cannot finish.
cat >"$WORK/held" <<END
#!/bin/sh
case " \$* " in *' --version '* | *' --check '*) exec $DROVERD "\$@" ;; esac
while [ -e $WORK/hold ]; do sleep 0.05; done
exec $DROVERD "\$@"
END
chmod +x "$WORK/held"
DROVER_AGENT=$WORK/held run_is 0 'a node on another host runs' d deploy n1

log=$FAR/node1/droverd.log
stops() { # how often it was told to
	grep -c 'SIGTERM: stopping' "$log"
}

has_been_stopped() { # TIMES
	[ "$(stops)" -ge "$1" ]
}

runs_anew() { # PID: of before
	local now
	now=$(cat "$FAR/node1/droverd.pid" 2>/dev/null) && [ "$now" != "$1" ] && kill -0 "$now"
}

# Begins a restart, and returns when the agent has been told to stop.
begin_restart() {
	local before
	before=$(stops)
	touch "$WORK/hold"
	pid=$(cat "$FAR/node1/droverd.pid")
	background "$DROVER" -c "$C/cluster.ini" restart n1 --yes >"$WORK/said" 2>&1
	restart=$!
	until_true 60 has_been_stopped $((before + 1)) || give_up 'the agent is told to stop'
}

begin_restart
kill -KILL "$restart"
rm "$WORK/hold"
holds 'the agent comes back although drover was killed' until_true 60 runs_anew "$pid"
wait "$restart" 2>/dev/null

begin_restart
kill $(pgrep -P "$sshd_pid")
rm "$WORK/hold"
wait "$restart"
is "$?" 5 'a lost connection is told'
like "$(cat "$WORK/said")" '^n1: the restart continues on the host' 'with what becomes of the agent'
holds 'which comes back too' until_true 60 runs_anew "$pid"
holds 'and serves' wait_health healthy

run_is 0 'a restart that is waited for' d restart n1 --yes
like "$out" "^n1: started, pid $(cat "$FAR/node1/droverd.pid")" 'tells the new process'
pid=$(cat "$FAR/node1/droverd.pid")
mv "$FAR/node1/data" "$FAR/node1/elsewhere"
echo 'no directory' >"$FAR/node1/data"
run_is 1 'an agent that would not come back is not restarted' d restart n1 --yes
like "$err" 'n1 would not start again: .*data' 'with the reason'
holds 'and keeps running' kill -0 "$pid"
run_is 0 'it is killed' d kill n1 --yes
run_is 1 'an agent that does not come back is a failure' d restart n1 --yes
like "$err" 'exited immediately after starting; its output: .*data' "with the agent's own words"

finish

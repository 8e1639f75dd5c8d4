#!/bin/sh
# shellcheck disable=SC2154 # what agent.sh sets
# Stops a node's agent and starts it again, as one step that comes to its end also when nobody
# listens any more. Runs in the node's directory, behind agent.sh, in a session of its own.
#
#   $1  names this step in the file droverd.restart, where in the end stands what came of it:
#       "ID started|failed|silent PID FROM TO WHY": the process, and the part of the log that is
#       its own, TO being 0 while nobody else writes there
#   $2  how many seconds the agent may take to stop, and then to serve
#   $3  1: droverd.next, if there is one, takes the place of droverd, and gives it back unless it
#       serves

tell() {
	printf '%s\n' "$*" | as_owner tee droverd.restart.new >/dev/null &&
		as_owner mv -f droverd.restart.new droverd.restart
}

# Tries until a command does well, for so many seconds.
within() { # SECONDS COMMAND...
	tries=$(($1 * 10))
	shift
	until "$@"; do
		[ $((tries -= 1)) -gt 0 ] || return 1
		sleep 0.1 2>/dev/null || sleep 1
	done
}

is_gone() { # PID: the agent
	state_of "$1"
	[ -z "$state" ]
}

is_no_process() { # PID
	! is_process "$1"
}

# As systemd does: who does not stop in time is ended hard, which loses nothing acknowledged.
end_process() { # PID COMMAND: which tells whether it is gone
	"$2" "$1" && return
	kill -TERM "$1"
	kill -CONT "$1"
	within "$patience" "$2" "$1" && return
	kill -KILL "$1"
	within "$patience" "$2" "$1"
}

# Where the process's own files cannot be seen, whoever listens there is taken to be it.
listens() { # PID PORT
	files=$(as_owner ls -l "/proc/$1/fd" 2>/dev/null)
	grep -hi ":$(printf %04x "$2") 0*:0000 0A " "/proc/$1/net/tcp" "/proc/$1/net/tcp6" 2>/dev/null | {
		while read -r _ _ _ _ _ _ _ _ _ inode _; do
			case $files in '' | *"socket:[$inode]"*) exit 0 ;; esac
		done
		exit 1
	}
}

# Does it listen at all addresses that stand under [listen]?
serves() { # PID
	ports=$(sed -n '/^\[/h
		G
		s/^[a-z][a-z]* *= *[^;#]*:\([0-9][0-9]*\).*\n\[listen\].*/\1/p' agent.ini)
	for port in $ports; do
		listens "$1" "$port" || return 1
	done
}

is_decided() { # PID
	if ! is_process "$1"; then
		why='exited immediately after starting'
	elif serves "$1"; then
		why=
	else
		return 1
	fi
}

# Says what came of it, as above.
launch() {
	why=''
	if ! began=$(start_agent 9<&-); then
		echo "failed 0 0 0 $began"
	elif ! within "$patience" is_decided "${began% *}"; then
		echo "silent $began 0 did not start serving within $patience s"
	elif [ "$why" ]; then
		echo "failed $began 0 $why"
	else
		echo "started $began 0"
	fi
}

# The running agent keeps the file that it was started from.
take_next() {
	rm -f droverd.old
	[ ! -e droverd ] || as_owner ln droverd droverd.old 2>/dev/null ||
		as_owner cp -p droverd droverd.old || return
	as_owner mv -f droverd.next droverd
}

# Without one of before, the system's own was used.
go_back() { # RESULT: of the new program
	read -r how failed from _ why <<-END
		$1
	END
	[ ! -s droverd.unit ] || stop_unit "$(cat droverd.unit)" >/dev/null
	[ "$failed" = 0 ] || end_process "$failed" is_no_process
	to=$(wc -c <droverd.log)
	as_owner mv -f droverd.old droverd 2>/dev/null || rm -f droverd
	case $(launch) in
	started*) now='the previous one is running again' ;;
	*) now='the previous one no longer starts either' ;;
	esac
	echo "$how $failed $from $to the new program $why; $now"
}

id=$1 patience=$2 next=${3:-0}
# Held until this process ends, however it does; the agent does not inherit it.
exec 9<.
if command -v flock >/dev/null && ! flock -w "$patience" 9; then
	tell "$id failed 0 0 0 is already being restarted"
	exit
fi
[ -e droverd.next ] || next=0
if [ "$next" = 1 ] && ! take_next; then
	tell "$id failed 0 0 0 was not restarted: no disk space for a second program"
	exit
fi
pid=$(cat droverd.pid 2>/dev/null)
if ! end_process "${pid:-0}" is_gone; then
	tell "$id failed 0 0 0 has not stopped, pid $pid, even after SIGKILL"
	exit
fi
result=$(launch)
case $next$result in
0* | 1started*) ;;
*) result=$(go_back "$result") ;;
esac
rm -f droverd.old
tell "$id $result"

#!/bin/sh
# shellcheck disable=SC2034,SC2086,SC2154,SC3013 # read by who follows; numbers; /bin/sh there has -ef
# What stands in front of the scripts that drover sends to a node's host, which run in the node's
# directory: finding its agent, as local.c does, and starting it. $agent is the program that
# cluster.ini names, or empty.

# Is one of the process's arguments this directory's agent.ini?
is_agent() { # PID
	tr '\0' '\n' 2>/dev/null <"/proc/$1/cmdline" | {
		while IFS= read -r arg; do
			case $arg in --config=*) arg=${arg#--config=} ;; -c?*) arg=${arg#-c} ;; esac
			[ "$arg" = "$PWD/agent.ini" ] && exit 0
			case $arg in /*) ;; *) arg=/proc/$1/cwd/$arg ;; esac
			[ "$arg" -ef agent.ini ] && exit 0
			# In a container, root may not be allowed to look into the processes of the account.
			[ "$become" ] && as_owner test "$arg" -ef agent.ini && exit 0
		done
		exit 1
	}
}

# Sets $state to running, paused, ending or nothing. The command line is read before the state: a
# process loses it when it begins to exit, while it still holds its locks and ports.
state_of() { # PID
	state='' ours=''
	! is_agent "$1" || ours=1
	stat=$(cat "/proc/$1/stat" 2>/dev/null)
	[ "$stat" ] || return
	set -- "$1" ${stat##*) }
	case $2 in Z | X) [ "${19}" -gt 1 ] && state=ending; return ;; esac
	[ $(($8 & 4)) = 0 ] || { state=ending; return; }
	[ "$ours" ] || return
	case $2 in T | t) state=paused ;; *) state=running ;; esac
}

# Any process, perhaps not an agent yet, between fork and exec; not one that nobody has reaped.
is_process() { # PID
	stat=$(cat "/proc/$1/stat" 2>/dev/null)
	case ${stat##*) } in '' | [ZX]*) return 1 ;; esac
}

# Says "rebooted" if the host was started behind an agent that was not stopped before.
was_rebooted() {
	began=$(stat -c %Y droverd.pid 2>/dev/null) || return
	[ "$began" -ge "$(sed -n 's/^btime //p' /proc/stat)" ] || echo rebooted
}

# Says which of the files an agent that runs has not read yet, or "down". Deploying brings files whole,
# and so with the time of their arrival.
unread() { # FILE...
	state_of "${pid:-0}"
	[ "$state" ] || {
		echo down
		return
	}
	for file; do
		[ "$file" -nt droverd.pid ] && echo "$file"
	done
	true
}

stop_unit() { # UNIT
	case $1 in
	droverd@*.service) systemctl stop "$1" 2>&1 ;;
	*) echo "$PWD/droverd.unit does not name a unit of drover" && return 1 ;;
	esac
}

# Fails if the unit's sandbox makes the data directory read-only, which droverd --check cannot see.
check_sandbox() { # UNIT DATA
	data=$(realpath -m -- "$2" 2>/dev/null) || return 0
	case $data/ in "$(pwd -P)"/* | /home/* | /root/* | /dev/*) return 0 ;; esac
	[ "$(systemctl show -p ProtectSystem --value -- "$1")" = strict ] || return 0
	systemctl show -p ReadWritePaths --value -- "$1" | xargs printf '%s\n' | {
		while IFS= read -r path; do
			path=$(realpath -qe -- "${path#-}") || continue
			case $data/ in "${path%/}"/*) exit 0 ;; esac
		done
		echo "the sandbox of $1 cannot write to $data; create that directory, set it as" \
			"'data' in the agent.ini that 'drover deploy' copies, and deploy"
		exit 1
	}
}

check_socket() { # UNIT PATH
	runtime=$(systemctl show -p RuntimeDirectory --value -- "$1")
	[ "${2%/*}" != "/run/$runtime" ] || return 0
	check_sandbox "$1" "${2%/*}" >/dev/null && return
	advice="set mysql_socket = /run/$runtime/mysql.sock"
	[ "$runtime" ] || advice="update the unit with 'drover deploy'"
	echo "the sandbox of $1 cannot create $2; $advice"
	return 1
}

# Fails, saying why, if this program would not start. Agents before 0.3.0 name no data directory.
check_agent() { # PROGRAM
	said=$(as_owner "$1" --check -c agent.ini 2>&1) || {
		printf '%s\n' "$said" | tail -n 1
		return 1
	}
	data=$(printf '%s\n' "$said" | sed -n 's/^data directory: //p')
	socket=$(printf '%s\n' "$said" | sed -n 's/^MySQL socket: //p')
	[ -s droverd.unit ] || return 0
	check_sandbox "$(cat droverd.unit)" "${data:-data}" || return
	[ -z "$socket" ] || check_socket "$(cat droverd.unit)" "$socket"
}

# Returns as soon as there is a process: the caller has its own time limit for readiness.
start_unit() { # UNIT
	stop_unit "$1" || return 1
	# An agent that rejects agent.ini would report it only to the journal.
	check_agent ./droverd || return 1
	# Starts by hand do not count towards the unit's start limit.
	systemctl reset-failed "$1" 2>/dev/null
	before=$(systemctl show -p ExecMainPID --value "$1")
	systemctl start --no-block "$1" 2>&1 || return 1
	deadline=$(($(date +%s) + 20))
	while [ "$(date +%s)" -lt $deadline ]; do
		main=$(systemctl show -p ExecMainPID --value "$1")
		case $main in '' | 0 | "$before") ;; *) echo $main $size && return ;; esac
		sleep 0.1
	done
	echo "systemd has not started it; see 'systemctl status $1'"
	return 1
}

# Sets $program: the one beside agent.ini, where deploy puts it, or else the system's.
find_program() {
	for program in "$agent" ./droverd "$(command -v droverd)" /usr/local/sbin/droverd \
		/usr/sbin/droverd ''; do
		[ "$program" ] && [ -x "$program" ] && break
		[ "$agent" ] && {
			echo "there is no program $agent"
			return 3
		}
	done
	[ "$program" ] || {
		echo "there is no droverd in $PWD or PATH; 'drover deploy' installs it"
		return 3
	}
}

# Says "PID SIZE", the second being that of the log before, or why not.
start_agent() {
	[ -r agent.ini ] || {
		echo "there is no $PWD/agent.ini; 'drover deploy' installs it"
		return 3
	}
	size=$(wc -c 2>/dev/null <droverd.log || echo 0)
	if [ -s droverd.unit ]; then
		start_unit "$(cat droverd.unit)"
		return
	fi
	find_program || return
	# shellcheck disable=SC2016 # the inner shell expands it
	(umask 027 && exec setsid $become /bin/sh -c 'exec "$@" >>droverd.log 2>&1' sh \
		"$program" -c "$PWD/agent.ini" </dev/null >/dev/null 2>&1) &
	echo $! $size
}

pid=$(cat droverd.pid 2>/dev/null)

#!/bin/sh
# shellcheck disable=SC2034,SC2086,SC2154 # boot.sh reads them; several words; site_ssh.c sets them
# Starts, replaces and stops an installed proxy. Runs in its directory, after agent.sh or before
# boot.sh. New files wait there as NAME.next. A function that fails says why in its first line.
#
#   $unit     its name for systemd
#   $socket   its Unix socket, without characters that need quoting; or empty
#   $drain    its time limit for draining, in seconds
#   $changed  1: a running proxy must be replaced; $restart  1: by stopping and starting it

kind=drover-proxy
arguments="-c '$PWD/cluster.ini' proxy --pid-file proxy.pid"
command="./drover $arguments >>proxy.log 2>&1"
case $PWD in *[\'\"]*) echo "a proxy cannot run in $PWD; choose another --dir" && exit 1 ;; esac

# /run is empty after a boot. An existing directory may be another server's, and stays as it is.
prepare=''
case $(id -u)${socket#/var} in
0/run/*/*/*) ;;
0/run/*/*) prepare="test -e ${socket%/*} || install -d -m 755 -o $(stat -c %u .) ${socket%/*}" ;;
esac

own="[Service]
User=$(stat -c %U .)
Group=$(stat -c %G .)
WorkingDirectory=$PWD
BindPaths=\"$PWD\"
ReadWritePaths=\"$PWD\"${socket:+ -${socket%/*}/}
ExecStartPre=${prepare:++/bin/sh -c \"$prepare\"}
ExecStart=\"$PWD/drover\" $arguments
ExecReload=\"$PWD/drover\" proxy reload \$MAINPID
TimeoutStopSec=$((drain + 10))"
# Nodes on this host have the same account, so their directories are hidden.
[ ! -d /var/lib/drover ] || own="$own
TemporaryFileSystem=/var/lib/drover:ro"

# Sets $pid. After a reboot the file may name another process.
is_running() {
	pid=$(as_owner cat proxy.pid 2>/dev/null)
	[ "$(cat "/proc/${pid:-0}/comm" 2>/dev/null)" = $kind ] && as_owner test "/proc/$pid/cwd" -ef .
}

has_unit() {
	[ -d /run/systemd/system ] && [ "$(id -u)" = 0 ] &&
		[ "$(systemctl show -p LoadState --value "$unit")" = loaded ]
}

start_proxy() {
	if [ -s $kind.unit ]; then
		systemctl restart "$unit" 2>/dev/null && return
		systemctl stop "$unit"
		journalctl --sync
		journalctl -u "$unit" -o cat -n 12 | grep '^drover' | grep -v "^$kind@" | tail -n 1
		echo "systemd cannot start it; see 'journalctl -u $unit'"
		return 1
	fi
	(umask 027 && exec setsid $become /bin/sh -c "exec $command" </dev/null >/dev/null 2>&1) &
	while is_process $!; do
		is_running && return
		sleep 0.1
	done
	as_owner tail -n 1 proxy.log
	return 1
}

# Clients get at most 10 s, because new ones are refused meanwhile.
stop_proxy() {
	is_running || pid=0
	if has_unit && [ "$(systemctl show -p MainPID --value "$unit")" = "$pid" ]; then
		systemctl stop --no-block "$unit"
	elif [ "$pid" != 0 ]; then
		as_owner sh -c 'kill "$@"' sh "$pid"
	fi
	tries=120
	while is_process "$pid"; do
		case $((tries -= 1)) in
		20) as_owner sh -c 'kill -KILL "$@"' sh "$pid" ;;
		0) echo "process $pid does not end" && return 1 ;;
		esac
		sleep 0.1
	done
	has_unit || return 0
	systemctl kill --signal=KILL "$unit" 2>/dev/null # predecessors that still drain
	systemctl stop "$unit" || return 1
	systemctl reset-failed "$unit" 2>/dev/null || :
}

take_keys() {
	for file in ca.crt proxy.crt.renewals proxy.crt proxy.key; do
		[ ! -e $file.next ] || as_owner mv -f $file.next $file || return 1
	done
	sync .
}

take_next() {
	for file in drover cluster.ini; do
		[ -e $file.next ] || continue
		[ ! -e $file ] || as_owner ln $file $file.old || return 1
		as_owner mv -f $file.next $file || return 1
	done
}

# The previous program makes the request, because the new one has yet to prove itself.
switch() {
	if [ "$restart" = 0 ] && is_running; then
		program=./drover.old
		[ -e $program ] || program=./drover
		as_owner $program proxy reload "$pid"
	else
		stop_proxy && start_proxy
	fi
}

# Prints "changed" unless there was nothing to do. After a failure the previous files are back. It
# finishes even if the connection breaks.
activate() {
	trap '' HUP PIPE
	[ "$changed$restart" = 00 ] && is_running && return
	rm -f drover.old cluster.ini.old
	if said=$({ sh -c "$prepare" && take_next && switch; } 2>&1); then
		rm -f drover.old cluster.ini.old
		sync . && echo changed
		return
	fi
	printf '%s\n' "${said#drover proxy*: }"
	for file in drover cluster.ini; do
		[ ! -e $file.old ] || as_owner mv -f $file.old $file
	done
	[ "$restart" = 0 ] || is_running || start_proxy
	return 1
}

check_proxy() {
	as_owner ./drover -c cluster.ini proxy check --timeout 12s 2>&1 || return 1
}

# Other files stay, and with them the directory.
remove_files() {
	for file in drover cluster.ini ca.crt proxy.key proxy.crt proxy.crt.renewals; do
		rm -f $file $file.next $file.next.new $file.old || return 1
	done
	rm -f proxy.pid proxy.log ./*.members
	rmdir "$PWD" 2>/dev/null
	if has_unit; then
		systemctl disable --quiet "$unit" 2>/dev/null
		rm -rf "/etc/systemd/system/$unit" "/etc/systemd/system/$unit.d"
		systemctl daemon-reload
	fi
}

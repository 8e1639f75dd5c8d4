#!/bin/sh
# shellcheck disable=SC2154 # what boot.c sets
# Has a node's agent started with its host, from now on. Runs in the node's directory and says who does
# it, "systemd" or "cron", with "new" behind it if that was not so before; or why nobody does.
# A last line "root" says that the agent runs as root.
#
#   $unit  the name for systemd; $text: the file of that unit, as every drover has it
#   $by    whose turn it is: systemd, cron, or nobody, which takes away what is there
#   $data  the data directory if it is outside the node's, else empty
#   $dry   1: nothing is changed
#
# For a proxy, proxy.sh also sets $kind, $own (the unit's drop-in), $command and $prepare (for cron).

place=/etc/systemd/system

# Names stand in these files as they are: not those with what is read as something else there.
is_odd() {
	case $PWD$agent in *[!A-Za-z0-9/._\ -]*) ;; *) return 1 ;; esac
}

forget_unit() {
	[ -s "$kind.unit" ] || return 1
	[ "$dry" = 1 ] && return
	old=$(cat "$kind.unit")
	case $old in */*) return 1 ;; "$kind"@*.service) ;; *) return 1 ;; esac
	systemctl disable --quiet "$old"
	rm -rf "$kind.unit" "${place:?}/$old" "${place:?}/$old.d"
}

describe_agent() {
	own="[Service]
User=$(stat -c %U .)
Group=$(stat -c %G .)
StateDirectory=
WorkingDirectory=$PWD
ProtectHome=no
PrivateTmp=no
ReadWritePaths=\"$PWD\"
ExecStart=
ExecStart=\"$PWD/droverd\" -c agent.ini
Environment=DROVER_LOG_FILE=droverd.log"
	case $data in *[\"\\\$\`%]*)
		echo "a unit cannot name the data directory $data; choose a path without \", \\, \$, \` or %"
		return 1
		;;
	esac
	[ -z "$data" ] || own="$own
ReadWritePaths=\"-$data\""
	# Agents before 0.3.0 do not signal readiness.
	grep -qs NOTIFY_SOCKET droverd || own="$own
Type=simple"
}

# Each node has its own copy of the unit, because other nodes on the host may run another version.
# place.conf adapts it to the node's directory.
set_unit() {
	[ "$kind" != droverd ] || describe_agent || return
	[ "$(cat "$kind.unit" 2>/dev/null)" = "$unit" ] &&
		[ "$(cat "$place/$unit" 2>/dev/null)" = "$(printf %s "$text")" ] &&
		[ "$(cat "$place/$unit.d/place.conf")" = "$own" ] &&
		[ "$(systemctl is-enabled "$unit")" = enabled ] && return
	new=' new'
	[ "$dry" = 1 ] && return
	mkdir -p "$place/$unit.d" &&
		printf %s "$text" >"$place/$unit" &&
		printf '%s\n' "$own" >"$place/$unit.d/place.conf" &&
		systemctl daemon-reload && systemctl reenable --quiet "$unit" &&
		echo "$unit" | as_owner tee "$kind.unit" >/dev/null
}

# The line ends with the directory, by which it is known again.
mark="# drover: $PWD"

has_line() { # TEXT: its end
	case "$have
" in *"$1
"*) ;; *) return 1 ;; esac
}

without_line() { # of the crontab
	printf '%s\n' "$have" | while IFS= read -r line; do
		case $line in '' | *"$mark") ;; *) printf '%s\n' "$line" ;; esac
	done
}

forget_cron() {
	has_line "$mark" || return
	[ "$dry" = 1 ] || without_line | crontab -
}

set_cron() {
	line="exec '${agent:-./droverd}' -c agent.ini >>droverd.log 2>&1"
	[ "$kind" = droverd ] || line="exec $command"
	[ -z "$become" ] || line="exec $become sh -c \"$line\""
	line="@reboot ${prepare:+$prepare; }cd '$PWD' && umask 027 && $line $mark"
	has_line "$line" && return
	new=' new'
	[ "$dry" = 1 ] || { without_line; printf '%s\n' "$line"; } | crontab -
}

[ "$(id -u) $(stat -c %u .)" != '0 0' ] || trap 'echo root' EXIT
have=$(crontab -l 2>/dev/null)
new=''
if [ "$by" = systemd ]; then
	if [ ! -d /run/systemd/system ]; then
		why='its host has no systemd'
	elif [ "$(id -u)" != 0 ]; then
		why='a systemd unit requires root'
	elif [ "$agent" ]; then
		why="its program $agent is not the one that deploy installs"
	elif is_odd; then
		why="systemd cannot use the directory $PWD"
	else
		forget_cron
		set_unit && echo "systemd$new"
		exit
	fi
	by=cron
else
	why='systemd was not requested'
fi
forget_unit && new=' new'
if [ "$by" = nobody ]; then
	forget_cron
	exit 0
elif ! command -v crontab >/dev/null; then
	echo "$why, and no cron"
elif is_odd; then
	echo "$why, and cron cannot use the directory $PWD"
elif set_cron; then
	echo "cron$new"
else
	echo "$why, and cron rejected the entry"
fi

#!/bin/bash
# The full-screen console on a real cluster, in a terminal of its own (tmux): what a user does by
# keys, what the screen then says, and how the terminal is left.
# Needs: tmux
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
export TERM=screen-256color

tm() {
	tmux -S "$WORK/tmux" -f /dev/null "$@"
}
trap 'tm kill-server 2>/dev/null; clean_up' EXIT

screen() {
	tm capture-pane -p -t console
}
shows() { # REGEX
	screen | grep -Eq -- "$1"
}
press() { # KEY...
	tm send-keys -t console "$@"
}
sees() { # NAME REGEX
	if until_true 60 shows "$2"; then
		pass "$1"
	else
		fail "$1" "does not match: $2" "$(screen)"
	fi
}
# A line for the shell in the terminal.
type_line() { # TEXT
	press -l "$1"
	press Enter
}

# What a program may leave changed in a terminal.
terminal() {
	tm display-message -p -t console \
		'alternate #{alternate_on}, cursor #{cursor_flag}, keypad #{keypad_cursor_flag}#{keypad_flag}, mouse #{mouse_any_flag}'
	stty -a -F "$(tm display-message -p -t console '#{pane_tty}')" | sed 's/rows [0-9]*; columns [0-9]*; //'
}
is_as_before() {
	[ "$(terminal)" = "$before" ]
}
is_restored() { # NAME
	if until_true 60 is_as_before; then
		pass "$1"
	else
		fail "$1" "before: $before" "after:  $(terminal)" "$(screen)"
	fi
}
console_pid() {
	pgrep -f -- "^$DROVER -c $C/" | head -n 1
}
runs() {
	[ -n "$(console_pid)" ]
}

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1)'
tm new-session -d -s console -x 100 -y 30 "env PS1='shell> ' bash --norc --noprofile -i" ||
	give_up 'tmux gives a terminal'
tm set-option -g remain-on-exit on
until_true 60 shows 'shell>' || give_up 'there is a shell in it'
before=$(terminal)
drover="$DROVER -c $C/cluster.ini"

type_line "$drover --record $WORK/session --view nodes"
sees 'the console shows the nodes and that all is well' 'healthy: all 3 nodes are up'
sees 'the leader is among them' 'n[123] +leader'

press 5
sees 'the logs are there' '(info|warn) +[a-z]+ '
press / && press -l 'serving clients'
press Enter
sees 'a search finds a line that has scrolled off' '^ [0-9:.]+ +n[123] +info +main +serving clients on'
press Escape
press 1

wait_leader '' || give_up 'a node leads'
first=$(leader)
for ((i = 1; i < first; i++)); do press Down; done
press Enter
sees 'a node is looked into' "n$first voter, up"
press Escape
press k
sees 'to kill the leader is asked about' 'y .*confirm'
press y
sees 'the console shows who has gone' "n$first +down"
wait_leader "$first" || give_up 'another leads'
press 7
sees 'the election is among the events' "n[123] +took over from n$first"
press 1
sees 'the cluster is degraded' "degraded: n$first is down"
press s
sees 'it is started by a key' 'healthy: all 3 nodes are up'
# On a slow machine a page has opened that tells of the start, and takes the key.
opens_editor() {
	press Escape
	press P
	until_true 5 shows 'keeps the quorum'
}
holds 'the partition editor tells who keeps the quorum' until_true 60 opens_editor
press + + + +
press Enter
sees 'it says what it would do' 'would cut: '
press y
sees 'how it went is told' 'partition .*: done'
sees 'the network is cut' 'the network is partitioned for'
press Escape
press -l ':heal'
press Enter
sees 'and healed' 'healthy: all 3 nodes are up'

press 2
for size in '60 16' '200 50' '20 5' '100 30'; do
	# shellcheck disable=SC2086
	tm resize-window -t console -x ${size% *} -y ${size#* }
done
sees 'it draws itself anew in every size' 'Replication lag'
printf '\e[2J\e[H' >"$(tm display-message -p -t console '#{pane_tty}')"
kill -WINCH "$(console_pid)"
sees 'also if the terminal has returned to its old size before it looks' 'Replication lag'
press q
is_restored 'after q the terminal is as before'

type_line "$drover replay $WORK/session --view events"
sees 'the session is played again' "kill n$first"
press '='
sees 'to its end' 'drover heal'
sees 'all of it is loaded' '^ +plays 1x'
# Time stands still there, so that nothing changes by itself.
for view in 1 2 3 4 6; do
	press "$view"
done
sees 'every view is drawn' 'time +group +position'
press 3
sees 'and the first ones again' 'Links'
# The lowest line is drawn last: before it a part of the other view may still be there.
until_true 60 shows '^ : command +q quit' || give_up 'the whole view is drawn'
left=$(screen)
printf '\033[5;5Hsomebody else writes here' >"$(tm display-message -p -t console '#{pane_tty}')"
until_true 60 shows 'somebody else' || give_up 'another program can write to the terminal'
press C-l
is_drawn_anew() {
	said=$(diff - <(printf "%s\n" "$(screen)") <<<"$left")
}
holds 'drawn anew it is what many small changes had left' until_true 60 is_drawn_anew
press q
is_restored 'the terminal is as before'

for signal in TERM ABRT; do
	type_line "$drover"
	sees 'the console runs' 'healthy: all 3 nodes are up'
	kill -"$signal" "$(console_pid)"
	is_restored "after SIG$signal the terminal is as before"
done

finish

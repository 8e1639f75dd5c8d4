#!/bin/bash
# The terminal is given back, whatever ends or stops the console or the SQL prompt there; numbers are
# C's in every language.
# Needs: locales tmux
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
export TERM=screen-256color

# A language with a decimal comma, for this test only.
mkdir "$WORK/locale"
localedef -i de_DE -f UTF-8 "$WORK/locale/de_DE.UTF-8" || give_up 'a German locale can be made'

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
sees() { # NAME REGEX
	if until_true 60 shows "$2"; then
		pass "$1"
	else
		fail "$1" "does not match: $2" "$(screen)"
	fi
}
press() { # KEY...
	tm send-keys -t console "$@"
}
# For the shell, which a stopped program may have left without a translation of Enter.
type_line() { # TEXT
	press -l "$1"
	press C-j
}

# What a program may leave changed in a terminal.
terminal() {
	tm display-message -p -t console \
		'alternate #{alternate_on}, cursor #{cursor_flag}, keypad #{keypad_cursor_flag}#{keypad_flag}, mouse #{mouse_any_flag}'
	stty -a -F "$(tm display-message -p -t console '#{pane_tty}')"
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
runs() {
	[ -n "$(pid_of_program)" ]
}
is_killed() {
	! runs
}
pid_of_program() {
	pgrep -f -- "^$DROVER -c $C/" | head -n 1
}

is_cleared() {
	! shows 'main>'
}

start_cluster c --nodes 1
tm new-session -d -s console -x 100 -y 30 \
	"env PS1='shell> ' LOCPATH=$WORK/locale LC_ALL=de_DE.UTF-8 bash --norc --noprofile -i" ||
	give_up 'tmux gives a terminal'
until_true 60 shows 'shell>' || give_up 'there is a shell in it'
before=$(terminal)
drover="$DROVER -c $C/cluster.ini"
well='healthy: the only node is up'

type_line "$drover --view nodes"
sees 'the console runs' "$well"
holds 'no number has a comma in it' until_true 60 shows '[0-9]\.[0-9]'
like_without "$(screen)" '[0-9]\.[0-9]' '[0-9],[0-9]|,/s' 'however German the terminal is'
press -l ':sql --timeout 1.5s -e "SELECT 40 + 2"'
press Enter
sees 'and a duration may have its point' '42'
press Escape
press "C-\\"
is_restored 'after ^\ the terminal is as before'

type_line "$drover"
sees 'the console runs again' "$well"
kill -STOP "$(pid_of_program)"
is_stopped() {
	[ "$(ps -o state= -p "$(pid_of_program)")" = T ]
}
holds 'it is stopped from outside' until_true 60 is_stopped
type_line "clear; echo somebody' else'"
sees 'another one writes to its terminal' '^somebody else'
type_line fg
sees 'going on it draws itself anew' "$well"
is_drawn_anew() {
	! shows 'somebody else|shell>'
}
holds 'over all that was there' until_true 60 is_drawn_anew
press C-z
sees '^Z gives the shell the terminal' 'shell> *$'
type_line 'clear; fg'
sees 'and fg gives it back' "$well"
press q
is_restored 'at its end the terminal is as before'

# A shell that edits no lines and mends no terminal.
type_line "PS1='plain> ' exec dash -i"
sees 'another shell' '^plain> *$'
before=$(terminal)
type_line "$drover"
sees 'has a console' "$well"
kill -KILL "$(pid_of_program)"
until_true 60 is_killed || give_up 'SIGKILL ends it'
type_line "$drover"
until_true 60 runs || give_up 'the next one starts'
sees 'after SIGKILL the next one shows the nodes' "$well"
press q
is_restored 'and leaves the terminal as it was before the first'

for signal in QUIT TERM HUP; do
	type_line "$drover sql"
	sees 'the SQL prompt is there' 'main> *$'
	kill -"$signal" "$(pid_of_program)"
	is_restored "after SIG$signal at the SQL prompt the terminal is as before"
	type_line clear
	wait_for 60 is_cleared
done

finish

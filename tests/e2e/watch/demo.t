#!/bin/bash
# drover demo: a cluster to try, in the console and at the SQL prompt, and gone however it is left.
# Needs: tmux
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
export TERM=screen-256color TMPDIR=$WORK/tmp
mkdir "$TMPDIR"

tm() {
	tmux -S "$WORK/tmux" -f /dev/null "$@"
}
trap 'tm kill-server 2>/dev/null; clean_up' EXIT

screen() {
	tm capture-pane -pJ -t demo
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
	tm send-keys -t demo "$@"
}
type_line() { # TEXT
	press -l "$1"
	press C-j
}

# A shell in a new terminal, of 24 lines.
open_terminal() { # [COLUMNS]
	tm kill-session -t demo 2>/dev/null
	tm new-session -d -s demo -x "${1:-80}" -y 24 "env PS1='shell> ' bash --norc --noprofile -i" ||
		give_up 'tmux gives a terminal'
	until_true 60 shows 'shell>' || give_up 'there is a shell in it'
}
demo_pid() {
	pgrep -P "$(tm display-message -p -t demo '#{pane_pid}')"
}
cluster() { # the cluster file of the demo that runs
	echo "$TMPDIR"/drover-demo.*/cluster.ini
}
nothing_is_left() {
	[ -z "$(ls -A "$TMPDIR")" ] && ! pgrep -f -- "$TMPDIR/drover-demo" >/dev/null
}
is_gone_after() { # WHAT
	holds "after $1 no file and no process is left" until_true 60 nothing_is_left
}

# Keeps the server running: one that is just exiting would refuse the next terminal.
tm new-session -d -s idle 'sleep infinity' || give_up 'tmux starts'
open_terminal $((${#TMPDIR} + 60)) # wide enough for the path of the cluster
type_line "$DROVER demo"
sees 'the console opens' 'Throughput'
sees 'and says what to do in it' ':stress'
sees 'and how others join' '^ drover -c .*/cluster.ini *$'
C=$(dirname "$(cluster)")
holds 'from another terminal all is well' wait_health healthy
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1)'
press -l ':stress --duration 2s'
press Enter
sees 'load can be put on it' 'Operations:'
press Escape
press q
sees 'q leaves it' 'stopped the nodes and removed .*drover-demo'
is_gone_after q

for key in C-c C-d; do
	type_line "clear; $DROVER demo --sql"
	sees 'the SQL prompt opens' 'main> *$'
	type_line 'SELECT 40 + 2; ' # tmux takes a semicolon at the end for its own
	sees 'and answers' '42'
	[ "$key" = C-d ] || press C-c
	press C-d
	sees 'it is left' 'stopped the nodes and removed .*drover-demo'
	is_gone_after "$key"
done

for how in '' --sql; do
	for signal in TERM HUP KILL; do
		type_line "clear; $DROVER demo --nodes 1 $how"
		sees "drover demo $how runs" 'Throughput|main> *$'
		kill -"$signal" "$(demo_pid)"
		[ "$signal" = KILL ] || sees "SIG$signal ends it" 'stopped the nodes and removed .*drover-demo'
		is_gone_after "SIG$signal"
		open_terminal
	done
done
type_line "$DROVER demo"
sees 'it runs once more' 'Throughput'
tm kill-session -t demo
is_gone_after 'the end of the terminal'

# Without a terminal.
run_is 8 'without a terminal there is no console' "$DROVER" demo
like "$err" '--sql' 'but SQL'
echo 'CREATE TABLE t(x); INSERT INTO t VALUES(41); SELECT x + 1 AS y FROM t;' >"$WORK/script"
"$DROVER" demo --sql <"$WORK/script" >"$WORK/out" 2>"$WORK/err"
is "$?" 0 'a script is run'
like "$(cat "$WORK/out")" '^ *42$' 'with its results on standard output'
is "$(grep -c '^drover demo: ' "$WORK/err")" 2 'and two lines beside them'
is_gone_after 'the script'
echo 'SELECT * FROM nowhere' | "$DROVER" demo --sql >/dev/null 2>&1
is "$?" 1 'a script that fails has its code'
run_is 2 'no nodes are refused' "$DROVER" demo --nodes 0
run_is 2 'so are too many' "$DROVER" demo --nodes 10
run_is 2 'and what is no number' "$DROVER" demo --nodes many
run_is 0 'one node is enough' "$DROVER" demo --sql --nodes 1
is_gone_after 'all of it'

finish

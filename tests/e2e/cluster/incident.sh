# An operator's everyday tasks in the console, in a terminal of 80x24 (tmux), on a running cluster of
# three nodes. Each task may take 8 keys apart from typed text, and checks the values on the screen
# against what the test caused. Source it after lib.sh. The test defines:
#
#   at_desk COMMAND...       runs it where the operator is
#   my NODE ARGUMENT...      the MySQL client, as root
#   log_file NODE
# shellcheck shell=bash disable=SC2154

tm() {
	tmux -S "$WORK/tmux" -f /dev/null "$@"
}
screen() {
	tm capture-pane -p -t console
}
shows() { # REGEX
	said=$(screen)
	grep -Eq -- "$1" <<<"$said"
}
lacks() { # REGEX
	! shows "$1"
}
sees() { # NAME REGEX
	holds "$1" until_true 40 shows "$2"
}
# A capture can hold half a frame, so a check of several lines has to wait for all of them.
is_soon() { # WANTED NAME COMMAND...: what the command prints for the screen
	holds "$2" until_true 40 prints "$1" "${@:3}"
}
prints() { # WANTED COMMAND...
	said=$(screen)
	[ "$("${@:2}" <<<"$said")" = "$1" ]
}
task() {
	keys=0
}
press() { # KEY...
	keys=$((keys + $#))
	[ "$keys" -le 8 ] || fail 'a task takes at most 8 keys'
	tm send-keys -t console "$@"
}
enter() { # TEXT
	tm send-keys -t console -l -- "${1/%;/\\;}"
	press Enter
}
# Esc followed at once by another key would be read as one sequence.
escape() { # REGEX: what goes away
	press Escape
	wait_for 40 lacks "$1"
}
open_console() {
	TERM=screen-256color at_desk tmux -S "$WORK/tmux" -f /dev/null new-session -d -s console -x 80 -y 24 \
		"$DROVER -c $C/cluster.ini --view nodes" || give_up 'tmux gives a terminal'
	wait_for 40 shows 'healthy: all 3'
}
lead_all() { # NODE
	wait_health healthy || give_up 'the cluster is healthy'
	must transfer "$1"
}
# The longest pause in writes that the new leaders logged when this node died.
logged_outage() { # NODE
	d logs --events -n 1000 | sed -n "s/.*the process of $1 ended.*no writes for \([0-9]*\) ms.*/\1/p" |
		sort -n | tail -n 1
}
has_all_leaders() {
	run d status
	[[ $code = 3 && $out != *'no leader'* ]]
}
successors() {
	run d logs --events -n 1000
	sed -n "s/^\(n.\) .*the process of $1 ended.*/\1/p" <<<"$out" | sort -u | paste -sd ' ' | sed 's/ / and /'
}

before_the_console() {
	must_write 'CREATE NAMESPACE shop'
	must_write 'CREATE TABLE orders(id INTEGER PRIMARY KEY, note); CREATE TABLE big(id INTEGER PRIMARY KEY, b)' -d shop
	must sql -d shop -e "$(seq -f "INSERT INTO orders VALUES(%g, 'new');" 15)"
	must_write 'WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 3000)
		INSERT INTO big SELECT 7 * i, hex(randomblob(150)) FROM c' -d shop
	must_write 'CREATE TABLE ticks(x)'
	must backup "$WORK/b"
	backup_s=$EPOCHSECONDS
	lead_all n3
	sleep 3.5 # the other nodes poll it every two or three seconds
	must kill n3 --yes
	wait_for 60 has_all_leaders
	must start n3
	lead_all n1
}

task_past() {
	task
	sees 'who leads' 'n1 +leader'
	press 7 /
	enter 'from n3'
	sees 'what happened before the console was started' \
		"$(successors n3) took over from n3 \(killed\); no writes for"
	is "$(grep -c 'killed' <<<"$said")" 1 'is one line for all groups'
	escape '/from n3'
	press 3
	sees 'the terms of the killed node are remembered' '^ +n3 .*█'
	task
	press - - -
	sees 'time before the cluster existed is unknown' '^ +\?+.*[█▲]'
	press + + +
}

task_changes() {
	task
	press 6 /
	enter 'table:orders limit:10'
	sees 'the last 10 changes of one table' '^ 10 matches in [0-9]+ entries back to 2'
	is_soon "$(seq 6 15)" 'although 3000 other changes followed them' \
		sed -n 's/.* shop.orders  *insert  *[a-z]*=\([0-9]*\) .*/\1/p'
}

task_copy() {
	local wanted=$'id\tf\tp\n14\t\'=1+1\t344.6\n15\t\'=1+1\t344.6'
	task
	press 8
	enter "SELECT id, '=1+1' AS f, 344.60 AS p FROM shop.orders WHERE id > 13;"
	wait_for 40 shows '2 rows'
	escape 'leave prompt'
	press Y w
	enter "$WORK/r.tsv"
	sees "a query's result is saved" 'saved 2 rows'
	is "$(<"$WORK/r.tsv")" "$wanted" 'as TSV, without formulas'
	is "$(tm show-buffer)" "$wanted" 'and is in the clipboard'
	task
	press w
	enter "$WORK/r.json"
	holds 'JSON has no needless digits' until_true 40 grep -qs '"p": 344\.6$' "$WORK/r.json"
}

task_data() {
	local least=$((EPOCHSECONDS - backup_s - 1)) age
	task
	press d
	sees 'the largest table' 'largest table: shop.big, 3000 rows, 9[0-9][0-9]\.[0-9] kB'
	wait_for 40 shows 'last backup: .* ago \(backed up'
	age=$(perl -ne 'print $1 * 60 + $2 if /last backup: (?:(\d+)m)?(\d+)s ago \(backed up/' <<<"$said")
	holds 'how old the last backup is' test "${age:--9}" -ge $least -a "${age:--9}" -le $((EPOCHSECONDS - made_s))
	press Down Enter
	sees 'Enter browses the table' '^ +21 +[0-9A-F]{20}'
}

task_blocker() {
	local waiter
	mkfifo "$WORK/holder"
	my 2 -n shop <"$WORK/holder" >"$WORK/held" 2>&1 &
	children+=($!)
	exec 7>"$WORK/holder"
	echo "BEGIN; UPDATE orders SET note = 'held' WHERE id = 1; SELECT 'locked';" >&7
	until_true 40 grep -q locked "$WORK/held" || give_up "a row is locked: $(<"$WORK/held")"
	background my 3 shop -e "SET innodb_lock_wait_timeout = 120; update orders set note = concat(note, '!') where id = 1"
	waiter=$!
	wait_for 40 sql_gives 1 'SELECT count(*) FROM system.lock_waits WHERE waiting_ms > 1500'
	task
	press c
	sees 'who blocks this write' '^  └ waiting +n3 +[0-9]+ +root .*update orders set note'
	is_soon 1 'stands above it' grep -Pzc '\n blocking +n2 +[0-9]+ +root +[0-9.]+ s.*\n  └'
	press k
	sees 'killing it is confirmed first' "would end session [0-9]+ of user 'root'"
	press y
	holds 'then the write succeeds' wait $waiter
	exec 7>&-
	holds 'and the blocker is rolled back' sql_gives 'new!' 'SELECT note FROM orders WHERE id = 1' -d shop
}

task_statement() {
	task
	press o
	sees 'statements are ranked' 'TOTAL +CALLS'
	wait_for 40 shows 'root +update orders set'
	like "$(sed -n 3p <<<"$said")" '^ +[0-9.]+ s +1 +[0-9.]+ s +1 +0 +[0-9.]+ s +root +update orders set' \
		'the most expensive statement is the one that waited'
	press Enter
	sees 'Enter shows its plan' 'SEARCH orders USING INTEGER PRIMARY KEY'
	sees 'and its text, without literals' 'update orders set note = concat\(note, \?\) where id = \?'
}

keep_writing() {
	while sleep 0.05; do
		echo 'INSERT INTO ticks VALUES(1);'
	done | my 1 --force main >/dev/null 2>&1
}
inject() { # ARGUMENT...: of fault add
	task
	must fault add "$@" --for 5m --yes
}
recovers() { # NAME
	holds "$1" until_true 60 lacks 'PROBLEM|degraded'
}

task_lag() {
	background keep_writing
	inject n3 delay 200ms
	press 1
	sees 'why a follower lags: its link' 'n3 +follower +slow link \([4-9][0-9][0-9] ms\)'
	sleep 0.2 # for the rest of that frame
	like_without "$(screen)" n1 'n[12] +[a-z]+ .*slow link|healthy' 'which is blamed on no other node, and is not healthy'
	run_is 3 'status is degraded too' d status
	like "$out" 'n3 .* slow link \(' 'with the cause in the row'
	press 4
	sees 'the slowest node' 'slowest: n3'
	sees 'shows its own latency' '^n3 .* [4-9][0-9][0-9] ms +[0-9.]+ m?s'
	must fault clear
	inject n2 disk-slow 300ms
	press 1
	sees 'its disk' 'n2 +follower +slow disk \([3-9][0-9][0-9] ms\)'
	must fault clear
	recovers 'figures recover when the faults end'
	must pause n3 --yes
	sees 'a pause' 'n3 +paused +paused'
	must resume n3
	recovers 'which ends'
}

task_cut() {
	task
	press End P Enter
	wait_for 40 shows 'confirm|cut off'
	! shows confirm || press y
	sees 'cut: the node is cut off, and behind' 'n3 .* cut off, [1-9][0-9]* entries behind'
	press h
	recovers 'and heal'
}

task_failover() {
	lead_all n1
	wait_for 40 shows 'n1 +leader'
	task
	press Home k
	wait_for 40 shows confirm
	press y
	sees 'kill the leader: its process is dead' 'n1 +down +process dead'
	wait_for 60 has_all_leaders
	sees 'who took over, and how long writes stopped' \
		"ago: $(successors n1) took over from n1 \(killed\); no writes for $(logged_outage n1) ms"
}

# The error is in the log of a dead node, before more lines than the console loads.
task_error() {
	local now
	now=$(date -u -d '+1 minute' +%FT%T.000Z)
	{
		echo "$now error store the last straw"
		seq -f "$now info  net   filler %g" 1000
	} >>"$(log_file 1)"
	task
	press 5 /
	enter level:error
	sees 'the last error in any log' "${now:11:12} +n1 +error .*the last straw"
	press y
	wait_for 40 shows clipboard
	is "$(tm show-buffer)" "$now"$'\tn1\terror\tstore\tthe last straw' 'is at the cursor, and y copies it'
}

all_tasks() {
	made_s=$EPOCHSECONDS
	before_the_console
	open_console
	task_past
	task_changes
	task_copy
	task_data
	must config set transactions.idle_ms 120000
	must config set transactions.total_ms 120000
	must top reset
	task_blocker
	task_statement
	task_lag
	task_cut
	task_failover
	task_error
}

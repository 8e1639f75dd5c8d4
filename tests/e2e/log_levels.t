#!/bin/bash
# What an agent logs can be changed while it runs, also for one part of it.
# Needs: logrotate
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"

start_cluster loud --nodes 3
if log_has 1 ' debug '; then
	fail 'at first nothing is told of single messages'
else
	pass 'at first nothing is told of single messages'
fi

set_key 1 log raft debug
kill -HUP "$(pid_of 1)"
must_write 'CREATE TABLE t(id INTEGER PRIMARY KEY)'
told() {
	log_has 1 "debug raft  (meta|shard-1): $1"
}
follows_entries() {
	sql 'INSERT INTO t DEFAULT VALUES' && told '(got|send) entr(y|ies) [0-9]+'
}
holds 'after SIGHUP entries can be followed on their way' until_true 30 follows_entries
follows_votes() {
	d transfer n2 >/dev/null 2>&1
	d transfer n1 >/dev/null 2>&1
	told 'node [23] votes for this node in term'
}
holds 'and an election, vote by vote' until_true 60 follows_votes
holds 'and who has asked for it' until_true 60 story_has \
	" event n[123] hands (meta|shard-1) over to n[12]: 'admin' asked for it"
holds 'both ends of it' until_true 60 story_has " event n[12] leads .* on: n[123] handed it over"
unlike "$(grep -o ' debug [a-z]*' "$C/node1/droverd.log" | sort -u)" 'store|net|http' \
	'while no other part is louder'

# --- logrotate, by the file that comes with drover ---

sed "s|/var/lib/drover/\*|$C/node*|; s|su drover drover|su $(id -un) $(id -gn)|" \
	"$ROOT/ini/watch/logrotate" >"$WORK/rotate"
rotate() {
	PATH=$PATH:/usr/sbin logrotate --force --state "$WORK/rotated" "$WORK/rotate"
}
set_key 1 log raft info
kill -HUP "$(pid_of 1)"
background "$DROVER" -c "$C/cluster.ini" logs -f n1 --since 1d >"$WORK/followed"
until_true 30 test -s "$WORK/followed" || give_up 'logs -f shows a log'
whole() { # what was followed is what the parts have, the newest with something in it
	test -s "$C/node1/droverd.log" &&
		cat "$C"/node1/droverd.log{.1,} 2>/dev/null | sed 's/^/n1  /' | cmp -s - "$WORK/followed"
}
holds 'a log is followed' until_true 30 whole
run_is 0 'logs are rotated' rotate
kill -HUP "$(pid_of 1)"
holds 'who follows one misses nothing by that, and sees nothing twice' until_true 30 whole
run d logs n1 --since 1d
is "$(grep -c 'droverd .* node 1 (n1) of cluster' "$WORK/out") $(grep -c 'read key' "$WORK/out")" \
	"1 $(cat "$C"/node1/droverd.log* | grep -c 'read key')" 'older parts are read, too'

set_key 1 log raft loud
kill -HUP "$(pid_of 1)"
holds 'a level that there is not is named, with its line, and changes nothing' until_true 30 \
	log_has 1 'what is logged stays as it was: .*agent.ini:[0-9]+: raft = loud'

finish

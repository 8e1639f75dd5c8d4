#!/bin/bash
# What an agent logs can be changed while it runs, also for one part of it.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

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
	" event n[123] hands (meta|shard-1) over to n[12]: requested by 'admin'"
holds 'both ends of it' until_true 60 story_has " event n[12] leads .* on: n[123] handed it over"
unlike "$(grep -o ' debug [a-z]*' "$C/node1/droverd.log" | sort -u)" 'store|net|http' \
	'while no other part is louder'

set_key 1 log raft loud
kill -HUP "$(pid_of 1)"
holds 'a level that there is not is named, with its line, and changes nothing' until_true 30 \
	log_has 1 'the settings are unchanged: .*agent.ini:[0-9]+: raft = loud'
holds 'the cluster is degraded' wait_health degraded
like "$(d status)" 'agent.ini could not be reloaded' 'and status says why'
set_key 1 log raft info
kill -HUP "$(pid_of 1)"
holds 'until a reload succeeds' wait_health healthy

finish

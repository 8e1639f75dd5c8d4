#!/bin/bash
# Agents stopped with SIGSTOP: with a majority left writes go on, without one they wait.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1)'

old=$(leader)
run_is 0 'the leader is paused' d pause leader
wait_leader "$old" || give_up 'another leader is elected'
pass 'another leader is elected'
holds 'status exits with 3: degraded' until_true 60 exits_with 3 d status -o json
is "$(j "\$N{$old}{state}")" paused 'the node is shown as paused'
write_after_fault 'INSERT INTO t VALUES(2)'
pass 'writes go on'
gave_up() { # what it had passed on, or would
	log_has 1 "$1" || log_has 2 "$1" || log_has 3 "$1"
}
holds 'who had passed requests on to the old leader no longer waits for it' \
	until_true 60 gave_up "node $old is not responding"

holds 'the log tells why there was an election' until_true 60 story_has \
	" event n[1-3] leads shard-1 from term [0-9]+ on: n$old was silent for [0-9.]+ s"

run_is 0 'the old leader is resumed' d resume "$old"
holds 'which then says what had happened to it' until_true 60 story_has \
	"^n$old .* event this process was stopped for [0-9.]+ s"
holds 'it follows the new one' wait_health healthy
sql 'SELECT count(*) FROM t' "$old" --read linearizable
is "$value" 2 'and reads what was written meanwhile'

# A majority: the two that do not lead.
run_is 0 'the followers are paused' d pause followers --yes
holds 'the leader alone steps down: no quorum' wait_health no_quorum
run_is 4 'status exits with 4' d status
run d sql --timeout 3s -e 'INSERT INTO t VALUES(3)'
like "$code" '^(4|6)$' 'a write is not acknowledged'
run d sql --timeout 3s --read linearizable -e 'SELECT 1'
like "$code" '^(4|6)$' 'nor is a linearizable read answered'

run_is 0 'they are resumed' d resume all
holds 'the cluster heals' wait_health healthy
must_write 'INSERT INTO t VALUES(4)'
pass 'and takes writes'
sql 'SELECT count(*) FROM t WHERE x <> 3' --read linearizable
is "$value" 3 'everything acknowledged is there'
sql 'SELECT count(*) FROM t WHERE x = 3' --read linearizable
like "$value" '^[01]$' 'what was not acknowledged is there once or not at all'
verify_ok 'all nodes hold the same'

finish

#!/bin/bash
# Every node shows the cluster's open transactions and who blocks whom, and can end a blocker.
# Also the shortcuts for hot rows and for reads of unwritten tables.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done
lead=$(leader)
last=$(((lead + 1) % 3 + 1))
must_write "CREATE USER ann PASSWORD 'not a secret' ROLE writer"
must_write 'CREATE TABLE t(id INTEGER PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 0), (2, 0)'

passes() { # CASE
	run /usr/bin/python3 -B "$ROOT/tests/e2e/store/isolation/lock_waits.py" "$1" "$DROVER" "$C" \
		"$lead" $((lead % 3 + 1)) "$last"
	if [ "$code" = 0 ]; then pass "${1//_/ }"; else fail "${1//_/ }" "$out" "$err"; fi
}

passes a_reader_at_a_follower_is_listed
passes every_kind_of_waiter_has_its_blockers
passes users_see_only_their_own
passes an_account_with_a_host_sees_its_own
passes unwritten_tables_are_read_without_the_leader
passes idle_clients_that_disconnect_are_rolled_back
passes a_native_blocker_can_be_ended
run d sessions kill 1 --yes
like "$err" 'found no transaction 1' 'an unknown transaction is an error'
passes a_hot_row_loses_nothing_with_its_leader
must start "$lead"
wait_health healthy || give_up 'the cluster recovers'
must stop "$last" --yes
passes a_missing_node_is_reported
run d sessions
like "$err" "transactions of n$last are missing" 'also by drover sessions'

finish

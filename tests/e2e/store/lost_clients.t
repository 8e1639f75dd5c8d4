#!/bin/bash
# A transaction is rolled back when its client's node, or its native client, stops, dies or falls
# silent, and not otherwise. The time limits are so high that they cannot be the cause.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

passes() { # CASE
	run /usr/bin/python3 -B "$ROOT/tests/e2e/store/isolation/lock_waits.py" "$1" "$DROVER" "$C" \
		"$lead" $((lead % 3 + 1)) $(((lead + 1) % 3 + 1))
	if [ "$code" = 0 ]; then pass "${1//_/ }"; else fail "${1//_/ }" "$out" "$err"; fi
}

try_cluster() { # NAME [FLAG...]
	make_cluster "$@" --nodes 3 --replicas 1
	for node in 1 2 3 4; do
		sed -i 's/^#\?anonymous_loopback = .*/anonymous_loopback = yes/' "$C/node$node/agent.ini"
		set_key "$node" transactions idle_ms 3600000
		set_key "$node" transactions total_ms 3600000
	done
	must start all
	wait_health healthy || give_up 'the cluster becomes healthy'
	for node in 1 2 3 4; do
		wait_for 60 log_has "$node" 'feature level [3-9]'
	done
	lead=$(leader)
	passes a_disconnect_with_the_last_command_is_noticed
	passes a_reset_during_the_first_statement_is_rolled_back
	passes only_lost_clients_lose_their_transactions
	must kill all --yes
}

try_cluster encrypted --tls
[ -z "${THOROUGH:-}" ] || try_cluster plain

finish

#!/bin/bash
# MySQL clients of a new cluster wait for its feature level, even if a slow node needs long to record it.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1
obstacle=$C/node1/data/features.new
mkdir -p "$obstacle"
must start all
wait_for 60 log_has 1 'cannot enable feature level' || give_up 'the node cannot record the level'
mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root -N main >"$WORK/said" 2>&1 \
	-e "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SHOW WARNINGS; SELECT 'begun'" &
client=$!
children+=("$client")
sleep 4 # longer than a node waits for a member that is down
rmdir "$obstacle"
wait "$client"
is "$(<"$WORK/said")" begun 'the first transaction has its isolation level'
finish

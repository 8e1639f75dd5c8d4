#!/bin/bash
# Leaders are spread over the preferred voters, follow pins, and avoid slow and full nodes. No write
# or transaction fails while they move.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 3 --shards 5
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done

run_is 2 'a priority has a range' d member set n1 --priority 101
run_is 2 'a zone has no spaces' d member set n1 --zone 'a b'
run_is 2 'set needs something to set' d member set n1
run_is 2 'of a member' d member set n9 --zone a
run_is 2 'other subcommands do not ignore a zone' d member promote n1 --zone a
run_is 2 'only existing groups are pinned' d transfer n1 --pin --group 6
run_is 2 '--unpin takes no node' d transfer n1 --unpin

python_checks placement.py "${THOROUGH:+1}"
holds 'the reason for a move is an event' story_has 'hands shard-. over to n.: to spread the leaders evenly'
like "$out" "user 'admin' pinned shard-1 to node n3" 'and so is a pin'
verify_ok 'all nodes have the same data'
finish

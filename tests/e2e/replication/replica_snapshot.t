#!/bin/bash
# A source that has cut its log beyond where a replica is gives it a snapshot; also one that is
# itself a replica.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/replication/replica_snapshot.sh
. "$(dirname "$0")/replica_snapshot.sh"

run_is 0 'the replicas are stopped' d stop 4 5
was=$(next_entry)
write_much b
write_much c
holds 'the log goes on without them and is cut' until_true 90 cut_beyond "$was" 1 2 3
run_is 0 'the replicas are started' d start 4 5
for n in 4 5; do
	holds "n$n comes back" until_true 120 caught_up "$n"
	holds "n$n took a snapshot" log_has "$n" 'fetching a snapshot'
done
verify_ok 'and all hold the same'

finish

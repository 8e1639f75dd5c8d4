#!/bin/bash
# A replica is killed again and again while it receives a snapshot, and then catches up.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/replication/replica_snapshot.sh
. "$(dirname "$0")/replica_snapshot.sh"

run_is 0 'a replica is stopped' d stop 4
was=$(next_entry)
write_much d
write_much e
holds 'the log is cut' until_true 90 cut_beyond "$was" 1 2 3
for pause in 0.05 0.2 0.4; do
	d start 4 >"$WORK/out" 2>&1
	sleep "$pause"
	d kill 4 --yes >"$WORK/out" 2>&1
done
run_is 0 'killed three times on the way it is started once more' d start 4
holds 'it comes back all the same' until_true 120 caught_up 4
holds 'by a snapshot' log_has 4 'fetching a snapshot'
holds 'and the one behind it' until_true 120 caught_up 5
verify_ok 'all hold the same'

finish

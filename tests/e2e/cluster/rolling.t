#!/bin/bash
# restart --rolling: one node at a time, with the cluster serving all the while.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x)'
pids="$(pid_of 1) $(pid_of 2) $(pid_of 3)"

start_stress --concurrency 4
run_is 0 'restart --rolling all' d restart --rolling all
new="$(pid_of 1) $(pid_of 2) $(pid_of 3)"
for n in 1 2 3; do
	is "$([ "$(cut -d' ' -f$n <<<"$pids")" != "$(cut -d' ' -f$n <<<"$new")" ] && echo new)" new \
		"node $n runs as another process"
	holds "node $n stopped in order" log_has "$n" ' stopped$'
done
holds 'the cluster is healthy' wait_health healthy
stop_stress 'through the restarts'
verify_ok 'all nodes hold the same'

# With one node down a rolling restart would take the quorum away.
run_is 0 'one node is killed' d kill "$(follower)"
run_is 8 'a rolling restart that would cost the quorum is refused' d restart --rolling "$(leader)"
like "$err" 'would lose its quorum without it' 'with the reason'
holds 'the cluster still has a leader' wait_leader

finish

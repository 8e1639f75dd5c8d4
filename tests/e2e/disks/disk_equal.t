#!/bin/bash
# Leadership stays where it is while all disks are equally slow. With THOROUGH=1 that lasts an hour.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3
# The short run shares the machine with other tests, whose load must not cause an election.
for node in 1 2 3; do
	[ -n "${THOROUGH:-}" ] || set_key "$node" raft election_ms 3000
done
must start all
must_write 'CREATE TABLE t(x)'
terms() {
	run d status -o json
	j 'join " ", map { $_->{term} } map { @{$_->{groups}} } @{$_->{nodes}}'
}
wait_health healthy || give_up 'the cluster becomes healthy'
before=$(terms)
like "$before" '^[1-9][0-9]*( [1-9][0-9]*){5}$' 'both groups have a term on each node'

stalls=(300ms) seconds=8
[ -z "${THOROUGH:-}" ] || stalls=(100ms 300ms 800ms 2500ms) seconds=900
for stall in "${stalls[@]}"; do
	must fault add all fsync-stall "$stall" --for 20m --yes
	for ((end = SECONDS + seconds; SECONDS < end; )); do
		must_write 'INSERT INTO t VALUES(1)'
	done
	must fault clear
	is "$(terms)" "$before" "no leader has changed with $stall per sync"
done
finish

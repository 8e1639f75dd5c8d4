#!/bin/bash
# Replicas that follow each other, and nobody else.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

caught_up() { # NODE
	run d status -o json
	[ "$(j "\$N{$1}{sync_state} eq 'synced' && \$G{$1}{applied} >= \$G{1}{committed} ? 1 : 0")" = 1 ]
}

make_cluster c --nodes 1 --replicas 2
set_key 2 replica source 3
set_key 3 replica source 2
run_is 0 'all are started' d start 1 2 3
must_write 'CREATE TABLE t(x)'
holds 'one notices' until_true 60 log_has 2 'the sources form a cycle'
holds 'and the other' until_true 60 log_has 3 'the sources form a cycle'
run_is 0 'one is stopped' d stop 2
set_key 2 replica source 1
run_is 0 'and follows a member from now on' d start 2
holds 'it catches up' until_true 60 caught_up 2
holds 'and so does the one behind it' until_true 90 caught_up 3

finish

#!/bin/bash
# A member was down while another one was added, and comes back when that one leads: it does not know
# it, and learns of it from the others.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3
run_is 0 'a cluster starts' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)'
down=$(($(leader) % 3 + 1))
run_is 0 'a follower is killed' d kill "n$down"
run_is 0 'a node is added meanwhile' d member add n4
run_is 0 'and leads' d transfer n4
run_is 0 'the killed one starts' d start "n$down"
holds 'it follows the new one' wait_health healthy
must_write 'INSERT INTO t VALUES(1)'
verify_ok 'all four hold the same'
finish

#!/bin/bash
# A program that was connected before a node came goes on when that node leads, and when all that
# it was told of at first are gone.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

start_cluster c --nodes 3
cp "$C/cluster.ini" "$C/before.ini"
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)'
background "$DROVER" -c "$C/before.ini" wal all -d main -o json -f --from 1 >"$WORK/feed" 2>"$WORK/feed.err"

# Writers and readers, who know nodes 1 to 3 only, until they are told to stop.
STRESS_INI=$C/before.ini start_stress --concurrency 8 --read-ratio 0.2 --read linearizable
last_index() { # NODE
	run d status -o json
	j "\$G{$1}{committed}"
}
has_grown() { # NODE FROM
	[ "$(last_index "$1")" -gt "$2" ]
}

run_is 0 'a node is added' d member add n4
run_is 0 'and made the leader' d transfer n4
leads() {
	[ "$(leader)" = "$1" ]
}
holds 'which it is' until_true 60 leads 4
from=$(last_index 4)
holds 'it is written to by those who did not know it' until_true 60 has_grown 4 $((from + 200))
holds 'the work goes on' stress_goes_on

# Those that were there first go, one after the other.
run_is 0 'a second node is added' d member add n5
for id in 1 2 3; do
	run_is 0 "n$id is removed" d member remove "n$id" --yes
done
run_is 0 'the second one is made the leader' d transfer n5
from=$(last_index 5)
holds 'it is written to' until_true 60 has_grown 5 $((from + 200))
holds 'the work goes on' stress_goes_on

must_write 'INSERT INTO t VALUES(4711)'
holds 'a change feed of all nodes has found the new ones' until_true 60 grep -q 4711 "$WORK/feed"

holds 'more than 1,000 requests succeed' until_true 60 stress_has_reached 1001
stop_stress 'in the end'
is "$(j '$_->{failed}')" 0 'not one request has failed'
verify_ok 'the nodes hold the same'

# Without any of the first nodes there is nobody to ask.
run timeout 60 "$DROVER" -c "$C/before.ini" sql -e 'SELECT 1'
is "$code" 5 'who starts now needs a node that is still a member'
run_is 0 'such as cluster.ini has' d sql -e 'SELECT 1'

finish

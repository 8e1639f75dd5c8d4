#!/bin/bash
# drover chaos run: expectations that hold and that do not, and a cluster that heals when the program ends early.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

no_faults() {
	run d fault list -o json
	[ "$out" = '[]' ]
}

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY); INSERT INTO t VALUES(1)'

# --- schedules ---
cat >"$WORK/chaos.ini" <<'END'
[chaos]
title = The leader is alone
[0s]
expect = healthy within 60s
do = partition isolate leader
expect = another-leader within 60s
do = heal
expect = healthy within 60s
expect = verify within 60s
END
run_is 0 'a schedule whose expectations hold' d chaos run "$WORK/chaos.ini" --yes -o json
is "$(j 'scalar grep { $_->{ok} } @{$_->{steps}}')" 6 'all its steps do'
printf '[0s]\ndo = kill 1\nexpect = healthy within 1s\n' >"$WORK/wrong.ini"
run_is 1 'one whose expectation does not' d chaos run "$WORK/wrong.ini" --yes
like "$out" 'FAILED +expect +healthy' 'says which'
holds 'and all nodes run again' wait_health healthy
printf '[0s]\ndo = explode 1\n' >"$WORK/wrong.ini"
run_is 2 'a mistake in the file is wrong usage' d chaos run "$WORK/wrong.ini" --yes
like "$err" 'wrong.ini:2: unknown action .explode.; the actions are fault' 'with its line and what is allowed'

# --- who made the partition dies ---
is_cut() {
	run d status -o json
	[ "$(j 'scalar grep { $_->{kind} eq "cut" } map { @{$_->{faults} || []} } @{$_->{nodes}}')" -gt 0 ]
}
printf '[0s]\ndo = partition isolate leader --for 8s\n[1h]\ndo = heal\n' >"$WORK/long.ini"
background "$DROVER" -c "$C/cluster.ini" chaos run "$WORK/long.ini" --yes >/dev/null 2>&1
console=$!
holds 'a schedule cuts the leader off' until_true 60 is_cut
kill -KILL "$console"
holds 'its program is killed, and the cluster heals by itself' until_true 60 no_faults
holds 'and is healthy' wait_health healthy
verify_ok 'all nodes hold the same'

is_down() { # NODE
	run d status -o json
	[ "$(j "\$N{$1}{state}")" = down ]
}
printf '[0s]\ndo = kill 1\n[1h]\ndo = start 1\n' >"$WORK/long.ini"
background "$DROVER" -c "$C/cluster.ini" chaos run "$WORK/long.ini" --yes >/dev/null 2>&1
console=$!
holds 'a schedule kills a node' until_true 60 is_down 1
kill -TERM "$console"
wait "$console"
is $? 130 'it is asked to end'
holds 'and puts the cluster right before it does' wait_health healthy

finish

#!/bin/bash
# Faults made to order: what they do to a running cluster, what is told of them, and that they end.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

no_faults() {
	run d fault list -o json
	[ "$out" = '[]' ]
}
struck() { # KIND: has it done anything anywhere?
	run d fault list -o json
	[ "$(j "scalar grep { \$_->{kind} eq '$1' && \$_->{count} > 0 } @\$_")" -gt 0 ]
}

two_lost() { # messages, each while it led
	run d fault list -o json
	[ "$(j 'my %n; $_->{lost} > 0 and $n{$_->{node_id}}++ for @$_; scalar keys %n')" -ge 2 ]
}
hour_behind() { # NODE
	run d status -o json
	[ "$(j "time - \$N{$1}{time_us} / 1e6 > 1800 ? 1 : 0")" = 1 ]
}

slow_ping() { # the way there and back, between all
	run d status -o json
	[ "$(j 'scalar grep { ($_->{rtt_us} || 0) >= 200000 } map { @{$_->{peers}} } @{$_->{nodes}}')" = 6 ]
}
seconds_ahead() { # NODE OTHER
	run d status -o json
	[ "$(j "\$N{$1}{time_us} - \$N{$2}{time_us} > 2e6 ? 1 : 0")" = 1 ]
}

make_cluster c --nodes 3
run_is 0 'three nodes start' d start all
holds 'and are healthy' wait_health healthy
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)'

# --- links ---
run_is 0 'bad lines between all' d fault add all delay 20±10ms loss 5% duplicate 10% reorder 10% \
	replay 5% --for 10m --seed 5
for x in 1 2 3 4 5; do
	write_after_fault "INSERT OR IGNORE INTO t VALUES($x)"
done
pass 'writes get through'
for kind in delay loss duplicate reorder replay; do
	holds "$kind has struck" until_true 60 struck "$kind"
done
run d status
like "$out" "faults are injected: see 'drover fault list'" 'status says that it is on purpose'
run_is 0 'lines that are narrow, hold all back, and come and go' \
	d fault add all rate 20k stall 20ms flap 300ms --for 10m --yes
for kind in rate stall flap; do
	holds "$kind has struck" until_true 60 struck "$kind"
done
run_is 0 'all is cleared' d fault clear
run_is 0 'only pings are slow' d fault add all delay 100ms types ping --for 10m
holds 'and status shows how long they take' until_true 60 slow_ping
run_is 0 'that is cleared' d fault clear
holds 'no fault is left' no_faults
holds 'the cluster is healthy' wait_health healthy
verify_ok 'all nodes hold the same'

# --- a fault that follows the leader ---
run_is 0 'no leader is heard by the others' d fault add 'leader>followers' cut --follow --yes --for 10m
holds 'one after the other is struck as it comes to lead' until_true 60 two_lost
run_is 0 'healing ends it as well' d heal
holds 'the cluster is healthy again' wait_health healthy
holds 'no fault is left' no_faults

# --- disks and clocks ---
run_is 0 'slow disks' d fault add all fsync-stall 20ms disk-slow 1ms --for 10m
must_write 'INSERT INTO t VALUES(10)'
holds 'syncs were held up' struck fsync-stall
holds 'and so were writes' struck disk-slow
run d heal
must_write 'CREATE TABLE big(b BLOB)'
wait_leader '' || give_up 'a node leads'
run_is 0 "the leader's disk is full" d fault add leader disk-full --for 10m
run d fault list -o json
full=$(j '$_->[0]{node_id}')
holds 'it hands over to another, though nobody writes' until_true 60 has_leader "$full"
status_says() { # REGEX
	run d status
	grep -Eq -- "$1" <<<"$out"
}
holds 'and status says why' until_true 60 status_says "n$full: .*disk.*full"
write_after_fault 'INSERT INTO big VALUES(1)'
pass 'which takes writes'
run_is 0 'all disks are full' d fault add all disk-full --for 10m --yes
holds 'and status says that nothing can be written' until_true 60 status_says 'NO QUORUM: .*disks? of n1, n2, n3'
run d sql -e 'INSERT INTO big VALUES(2)'
like "$code $err" '^1 .* the disk of node n. is full: ' 'a writer is told'
unlike "$err" 'not completed within' 'before his time is up'
run d heal
holds 'with space again all is well' wait_health healthy
victim=$(follower)
run_is 0 "a node's clock is an hour behind" d fault add "$victim" clock -1h
holds 'and it says so' hour_behind "$victim"
run d heal
is_right() {
	run d status -o json
	[ "$(j "\$N{$1}{time_us} && time - \$N{$1}{time_us} / 1e6 < 1800 ? 1 : 0")" = 1 ]
}
holds 'then it is right again' until_true 20 is_right "$victim"
run_is 0 'a clock that runs too fast' d fault add "$victim" drift 300000ppm --for 10m
holds 'is ahead of the others after a while' until_true 60 seconds_ahead "$victim" $((victim % 3 + 1))
run d heal
pid=$(pid_of "$victim")
run_is 0 'a sync that fails' d fault add "$victim" fsync-error --for 10m
write_after_fault 'REPLACE INTO t VALUES(11)'
holds 'ends the agent, as it must' until_true 60 is_gone "$pid"
holds 'which says why' log_has "$victim" 'injected fault \(fsync-error\)'
run_is 0 'it is started' d start "$victim"
holds 'and is well: its faults ended with it' wait_health healthy
verify_ok 'all nodes hold the same'

# --- leases ---
run_is 0 'a fault for a second' d fault add 1:2 stall 100ms --for 1s
holds 'ends by itself' until_true 60 no_faults

# --- consent and dry run ---
run_is 8 'what may cost the quorum is refused without a terminal' d fault add all cut
holds 'and not done' no_faults
run_is 0 'a dry run tells each node'\''s part' d fault add 1:2 delay 50 -n -o json
is "$(j 'join "; ", map { "$_->{name} $_->{text}" } @{$_->{nodes}}')" \
	'n1 delay 50ms, to n2; n2 delay 50ms, to n1' 'and does nothing'
holds 'nothing is injected' no_faults
run_is 2 'a misspelt fault is wrong usage' d fault add 1:2 dealy 50

finish

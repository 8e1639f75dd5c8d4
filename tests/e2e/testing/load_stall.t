#!/bin/bash
# What a load test reports when its server stands still or dies, or a worker is killed; and stages.
# Latencies are compared with the measured standstill, as lower bounds that hold on any machine.
# shellcheck source=tests/e2e/lib.sh
# shellcheck disable=SC2016 # Perl in single quotes is meant as it is
. "$(dirname "$0")/../lib.sh"
cd "$WORK" || exit 1

start_cluster c --nodes 1
printf 'tables:\n  - name: t\n    columns: {id: int, note: text}\n' >s.yaml
target=(--schema s.yaml --source drover --connection-string "mysql://root@127.0.0.1:$((base + 3))/main")
args=(load run "${target[@]}" --workers 2 --row-count 200 --replace
	--concurrency 2 --report-interval 200ms --listen 127.0.0.1:0 -o json)

start() { # FLAG...: returns when the mixed phase is under way
	: >run.err
	background timeout -k 10 200 "$DROVER" "${args[@]}" "$@" >run.out 2>run.err
	pid=$!
	wait_for 60 grep -q 'reads/s [1-9]' run.err
}

collect() {
	wait "$pid"
	code=$?
	out=$(cat run.out)
}

worker_pid() { # NUMBER
	pgrep -P "$(pgrep -P "$pid")" -f "worker-$1 "
}

both_silent() { # SECONDS
	grep -Eq "no success for [$1-9]\." run.err
}

# --- the server stands still from some time on until after the end ---

start --duration 3s --rate 100 --fail-if 'read:p99>1500ms'
kill -STOP "$(pid_of 1)"
wait_for 60 both_silent 4
kill -CONT "$(pid_of 1)"
collect
is "$code" 1 'a standstill crosses a limit of p99'
is "$(j '$_->{mixed}{ops} + $_->{mixed}{not_started} + $_->{mixed}{errors} - $_->{mixed}{retries}')" 600 \
	'every planned operation is counted'
is "$(j 'my $n = 0; $n += $_->[1] for map { @{$_->{result}{mixed}{histogram}{buckets}} } @{$_->{workers}}; $n')" \
	600 'and is in the percentiles'
is "$(j '$_->{mixed}{not_started} > 0 && $_->{mixed}{latency_ms}{p99} > 3800')" 1 \
	'also those that never started, with their wait'
is "$(j 'join " ", map { "$_->{name} " . ($_->{latency_ms}{p99} > 3500) } @{$_->{mixed}{by_operation}}')" \
	'read 1 update 1' 'in each kind of operation'
is "$(j 'scalar grep { $_->{type} eq "outage" && $_->{to_ms} - $_->{from_ms} > 3900 } @{$_->{mixed}{events}}')" 1 \
	'the standstill is one outage'
is "$(j '(grep { !defined $_->{p99_ms} } @{$_->{mixed}{intervals}}) > 5')" 1 'whose intervals have no latency'
is "$(j 'join " ", @{$_->{settings}}{qw(workers rate duration read-ratio)}')" '2 100 3s 0.5' 'the settings are there'
holds 'the page shades the outage' grep -q '<rect class=outage' results/report.html
run "$DROVER" load aggregate
like "$out" 'mixed +[0-9.]+ s +[0-9.]+ s +outage: no request succeeded' 'the table lists it'
like "$out" 'so the true latencies are higher' 'and says that the waits were cut short'
run "$DROVER" load aggregate --fail-if 'raed:p99>1s'
like "$code $err" "^2 .*'raed' is not a phase or operation; use one of populate, mixed, read, update" \
	'a limit for an unknown operation is refused'

# --- the server and a worker are killed ---

start --duration 5s --rate 100
wait_for 60 grep -q '"by_operation":\[{' results/worker-1.partial
kill -KILL "$(worker_pid 1)" "$(pid_of 1)"
wait_for 60 grep -q 'errors [1-9]' run.err
must start 1
collect
is "$code" 0 'a test survives its server and a worker'
is "$(j '$_->{populate}{rows}')" 200 'the rows of the killed worker still count'
is "$(j 'join " ", map { $_->{result}{restarts} } @{$_->{workers}}')" '1 0' 'its restart is reported'
is "$(j '(grep { $_->{type} eq "restart" } @{$_->{mixed}{events}})[0]{from_ms} >= 1000')" 1 \
	'with what it had measured before'
run "$DROVER" load aggregate
like "$out" 'mixed .* worker-1 was restarted' 'the table says when'
like "$out" 'mixed +[0-9.]+ s +[0-9.]+ s +[0-9,]+ errors?' 'and when there were errors'
run_is 0 'every row is right' "$DROVER" load verify "${target[@]}" -r 200

# --- stages ---

start --duration 600ms --stages 20:60:20,100000000
kill -KILL "$(worker_pid 2)"
collect
is "$code" 0 'stages survive a killed worker'
is "$(j 'join " ", map { $_->{rate} + 0 } @{$_->{mixed}{stages}}')" '20 40 60 100000000' 'each counts once'
is "$(j 'join " ", map { $_->{operations} + $_->{not_started} } @{$_->{mixed}{stages}}[0 .. 2]')" '12 24 36' \
	'with the operations of both workers'
is "$(j '$_->{mixed}{stages}[3]{verdict}')" behind 'one that cannot be reached is marked'
holds 'the page has latency against throughput' grep -q "aria-label='Latency against throughput'" results/report.html
run "$DROVER" load aggregate
like "$out" ' [|][ .]*[*]' 'and so has the terminal'

run "$DROVER" "${args[@]}" --duration 200ms --stages 10 --find-limit 'p99<1us'
is "$code $(j '$_->{mixed}{limit}{rate} // "none"')" '1 none' 'a bound that no rate keeps is a failure'
run "$DROVER" "${args[@]}" --duration 1s --rate 5 --stages 10
like "$code $err" '^2 .*--rate cannot be combined with --stages' 'a rate that would have no effect is refused'
run "$DROVER" "${args[@]}" --warm-up 1s
like "$code $err" '^2 .*--warm-up .* requires --duration' 'so is a warm-up, before any worker starts'
finish

#!/bin/bash
# drover check --faults: the seed's plan, a short run that holds, what is kept and what is left
# behind, and that a history which does not hold is found.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

# Everything it makes lies here.
export TMPDIR=$WORK/tmp
mkdir "$TMPDIR"

check() {
	timeout -k 10 $((300 * ${E2E_PATIENCE:-1})) "$DROVER" check "$@"
}

nothing_left() {
	no_own_pids && [ -z "$(ls -A "$TMPDIR")" ]
}

# --- the plan ---
run_is 0 'a dry run shows the seed'\''s faults' check --faults 7 --duration 60s -n
plan=$out
like "$plan" '^seed 7: [0-9]+ faults in 60 s on 3 nodes with 3 data groups' 'and says for what'
like "$plan" '^ +[0-9.]+ s +(kill|pause|restart|partition|inject) ' 'a line for each'
run check --faults 7 --duration 60s -n
is "$out" "$plan" 'the same seed has the same faults'
run check --faults 8 --duration 60s -n
[ "$out" != "$plan" ]
is $? 0 'another seed has others'
run check --faults 7 --duration 60s -n -o json
is "$(j '$_->{seed} == 7 && @{$_->{faults}} > 0 && $_->{faults}[0]{at_ms} >= 1000 ? 1 : 0')" 1 \
	'the plan as JSON'
holds 'a dry run starts nothing' nothing_left

# --- a run ---
# A busy machine needs longer to write so much that the logs are cut. A run that fails is not repeated.
for seconds in 22 90; do
	rm -rf "$TMPDIR"/drover-check.*
	run check --faults 3 --duration ${seconds}s --keep -o json
	[[ $code = 0 && $out = *'; 0 log entries were truncated'* ]] || break
done
is "$code" 0 'a run under faults holds'
[ "$code" = 0 ] || tail -n 3 <<<"$err" | sed 's/^/# /'
is "$(j '$_->{ok} ? 1 : 0')" 1 'and says so in its JSON'
is "$(j 'scalar grep { $_->{ok} } @{$_->{steps}}')" 7 'all steps are done'
is "$(j 'join " ", map { $_->{name} } @{$_->{workloads}}')" 'register append bank set counter' \
	'five workloads were at work'
is "$(j 'scalar grep { $_->{ok_under_faults} > 0 } @{$_->{workloads}}')" 5 \
	'each got something done while the faults went on'
is "$(j 'scalar grep { $_->{verdict} eq "holds" } @{$_->{workloads}}')" 5 'each history holds'
is "$(j '(grep { $_->{what} =~ /^(kill|pause|restart|partition)$/ } @{$_->{faults}}) > 2 ? 1 : 0')" \
	1 'the faults that were done are listed'
like "$(j '$_->{steps}[6]{detail}')" 'the same on 3 nodes and the replica.* [1-9][0-9]* log entries were truncated' \
	'the replica has the same as the nodes, though logs were cut meanwhile'
like "$err" '^ +[0-9.]+ s  (kill|pause|partition|restart|inject) .*n[0-9]' \
	'the time line is shown as it goes'
like "$err" ' ok [0-9]+ .* register [0-9]+/s  append [0-9]+/s' 'and how the workloads fare'
kept=$(sed -n "s/.*files are kept in //p" <<<"$err")
holds 'the directory that is kept is named' test -d "$kept"
holds 'in it: histories' test -s "$kept/histories/register.jsonl"
holds 'the time line, which tells how to repeat the run' \
	grep -q "check --faults 3 --duration ${seconds}000ms --nodes 3 --shards 3" "$kept/timeline.txt"
holds 'and the agents'\'' logs and data' test -s "$kept/node1/droverd.log" -a -d "$kept/node1/data"
holds 'but no agent runs any more' no_own_pids

# --- a history that does not hold ---
for kind in register append bank set counter; do
	run_is 0 "the kept history holds: $kind" check --history "$kept/histories/$kind.jsonl"
done
# An acknowledged value is gone from the last read.
perl -MJSON::PP -e '
	my @lines = <>;
	for my $i (reverse 0 .. $#lines) {
		my $event = decode_json($lines[$i]);
		next unless $event->{type} eq "ok" && ref $event->{value} && @{$event->{value}} > 2;
		splice @{$event->{value}}, 1, 1;
		$lines[$i] = JSON::PP->new->canonical->encode($event) . "\n";
		last;
	}
	print @lines;
' "$kept/histories/set.jsonl" >"$WORK/lost.jsonl"
run_is 7 'with a value missing from the last read it does not' check --history "$WORK/lost.jsonl"
# A read has got what nobody wrote.
perl -MJSON::PP -e '
	my ($done, %op);
	while (<>) {
		my $event = decode_json($_);
		$op{$event->{process}} = $event->{op} if $event->{type} && $event->{type} eq "invoke";
		if (!$done && $. > 500 && $event->{type} eq "ok" && $op{$event->{process}} eq "read") {
			$event->{value} = 987654321987;
			$_ = JSON::PP->new->canonical->encode($event) . "\n";
			$done = 1;
		}
		print;
	}
' "$kept/histories/register.jsonl" >"$WORK/invented.jsonl"
run_is 7 'nor with a value that nobody wrote' check --history "$WORK/invented.jsonl"
rm -rf "$kept"

# --- what is wrong usage ---
while IFS='|' read -r want args; do
	# shellcheck disable=SC2086
	run check $args
	is "$code" 2 "wrong usage: check $args"
	like "$err" "$want" "says what is right: $want"
done <<'END'
faults takes a whole number, not 'x'|--faults x
faults takes a seed, 0 or more|--faults -1
duration must be 5s to 1h|--faults 1 --duration 2s
nodes must be 3 to 9|--faults 1 --nodes 2
shards must be 1 to 32|--faults 1 --shards 0
entries cannot be used with --faults|--faults 1 --entries 5
duration requires --faults SEED|--duration 60s
dry-run requires --faults SEED|-n
history starts no cluster and cannot be used with --faults|--history x --faults 1
END

finish

#!/bin/bash
# Histories: what drover check --history says about recorded ones, and workloads that record them.
# Needs: e2e/workloads
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

examples=$ROOT/tests/history
for kind in register append bank set counter; do
	run "$DROVER" check --history "$examples/${kind}_holds.jsonl"
	is "$code" 0 "a $kind history that holds"
	like "$out" '^holds: ' 'is told to'
	run "$DROVER" check --history "$examples/${kind}_violated.jsonl" -o json
	is "$code" 7 "a $kind history that does not"
	is "$(j '"$_->{history} $_->{verdict} " . ($_->{ok} ? 1 : 0)')" "$kind violated 0" \
		'is told as JSON'
	like "$(j '$_->{explanation}')" 'lines [0-9]+-' 'with the operations that show it'
	like "$err" 'VIOLATED' 'and on stderr'
done
run "$DROVER" check --history "$examples/append_violated.jsonl"
like "$out" '^violated \(G2\): ' 'an anomaly has its name'
like "$out" 'T1 comes before T2: .*\(rw\)' 'a cycle its reasons'
run "$DROVER" check --history "$examples/set_violated.jsonl" -o tsv
is "$(wc -l <<<"$out")" 2 'TSV is a head and a line'

run_is 0 'a history from stdin' sh -c "'$DROVER' check --history - <'$examples/set_holds.jsonl'"
run_is 1 'a file that is not there' "$DROVER" check --history "$WORK/none.jsonl"
like "$err" 'none.jsonl' 'is named'
sed '3s/ok/okay/' "$examples/set_holds.jsonl" >"$WORK/wrong.jsonl"
run_is 2 'a file that is wrong' "$DROVER" check --history "$WORK/wrong.jsonl"
like "$err" 'wrong.jsonl:3: "type" is "invoke", "ok", "fail" or "unknown"' \
	'is told with the line and what it should be'
is "$out" '' 'and nothing on stdout'
sed '4s/"b"/"a"/' "$examples/set_holds.jsonl" >"$WORK/twice.jsonl"
run_is 2 'a file that cannot be judged' "$DROVER" check --history "$WORK/twice.jsonl"
like "$err" 'line 4' 'is told with the line'
run_is 2 'a run and a history at once' "$DROVER" check --history x --nodes 3

# A cluster whose leader is killed meanwhile.
mkdir "$WORK/histories"
run timeout -k 10 $((240 * ${E2E_PATIENCE:-1})) "$(dirname "$DROVER")/e2e/workloads" \
	"$WORK/histories" 3
is "$code" 0 'workloads on a cluster whose leader is killed and started again'
is "$(grep -c ' holds ' <<<"$out")" 5 'all five hold'
for kind in register append bank set counter; do
	run "$DROVER" check --history "$WORK/histories/$kind.jsonl" -o json
	is "$code" 0 "what was recorded of the $kind workload holds"
	holds 'and is not empty' [ "$(j '$_->{acknowledged}')" -gt 20 ]
done

# One acknowledged element taken out of all that was read at the end.
perl -ne '
	BEGIN { open my $f, "<", $ARGV[0]; @all = <$f>;
		for (reverse @all) { if (/"type":"ok".*"value":\[(\d+)/) { $gone = $1; last } } }
	if (/"type":"ok"/) { s/\[$gone,/[/; s/\[$gone\]/[]/; s/,$gone(?=[,\]])// }
	print;
' "$WORK/histories/set.jsonl" >"$WORK/lost.jsonl"
run "$DROVER" check --history "$WORK/lost.jsonl" -o json
is "$code $(j '$_->{anomaly}')" '7 lost' 'an element taken out of the reads is missed'

finish

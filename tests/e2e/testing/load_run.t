#!/bin/bash
# drover load run on this machine: workers that are killed, ^C, a browser's look, results of two runs.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$WORK" || exit 1
mkdir csv

cat >schema.yaml <<'END'
tables:
  - name: users
    primary_key: id
    columns:
      - {name: id, data_type: integer}
      - {name: name, data_type: name}
  - name: orders
    primary_key: id
    columns:
      - {name: id, data_type: uuid}
      - {name: user_id, data_type: integer}
END

args=(load run --source csv --schema schema.yaml --connection-string "$WORK/csv" --report-interval 200ms)
load() { # FLAG...
	timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) "$DROVER" "${args[@]}" "$@"
}

rows() { # how many lines without headings there are
	cat csv/*.csv | grep -cv '^id,'
}

# --- a short one ---

run load --workers 3 --row-count 5000 --fail-if 'errors>0'
is "$code" 0 'three workers fill two tables'
like "$out" 'TOTAL +3 workers +10,000 ' 'and the result is that of all'
is "$(rows)" 10000 'with as many rows'
holds 'there is a page of it' grep -q 'Rows per second.*</html>' results/report.html
run load --workers 2 --row-count 5000 --replace --fail-if 'rows/s>1'
is "$code" 1 'a limit that is crossed is a failure'
like "$err" 'Moved earlier results to results/20.*Z' 'earlier results are not mixed in'
run_is 0 'and can be compared' "$DROVER" load compare results/20*Z results --tolerance 100000%
run load --workers 2 --row-count 5000
is "$code" 8 'files that have rows already are refused'
like "$err" 'tables are already present: .*--replace' 'which is said, with what to do'

# --- a long one, which is disturbed ---

# Batches of one row take their time.
start() { # ROWS: leaves its pid in $pid
	: >long.err # or the output of the previous run ends the wait before this one catches signals
	"$DROVER" "${args[@]}" --workers 2 --row-count "$1" --batch-size 1 --replace >long.out 2>long.err </dev/null &
	pid=$!
	children+=("$pid")
	until_true 60 grep -q 'rows/s' long.err || give_up 'the test does not begin'
}

worker() { # NUMBER: its pid
	pgrep -P "$pid" -f "worker-$1 "
}

start 400000
held=$(worker 2)
kill -STOP "$held" # so that the test outlasts these steps
kill -KILL "$(worker 1)"
url=$(grep -o 'http://[0-9.:]*' long.err)
like "$(curl -s "$url/")" 'running' 'a browser sees the test'
out=$(curl -s "$url/live.json")
is "$(j 'scalar @{$_->{workers}}')" 2 'and programs how fast each worker is'
run load --workers 1 --row-count 10 --replace
is "$code" 8 'another test does not write into its results'
like "$err" 'a running load test is writing its results to results' 'and says why'
kill -CONT "$held"
wait "$pid"
is $? 0 'a worker that was killed does not spoil it'
like "$(cat long.err)" 'worker-1: it was killed by signal 9 .*restarting it' 'it is started again'
is "$(rows)" 800000 'and no row is missing or there twice'

start 100000000
kill -INT "$pid"
wait "$pid"
is $? 130 '^C ends it'
like "$(cat long.out)" 'TOTAL +2 workers +[1-9]' 'and what there is is shown'
start 100000000
kill -KILL "$pid"
gone() {
	! pgrep -f "load worker .*$WORK/csv" >/dev/null
}
holds 'no worker outlives drover' until_true 20 gone

# --- workers that somebody else starts, as in containers ---

base=$(free_base) || give_up 'no free ports'
"$DROVER" load aggregate --listen "127.0.0.1:$base" --workers 3 --missing-after 5s --results-dir gathered \
	>gathered.out 2>gathered.err </dev/null &
pid=$!
children+=("$pid")
for i in 1 2; do
	background "$DROVER" load worker --source csv --schema schema.yaml --connection-string "$WORK/csv" --replace \
		--worker-id "$i" --workers 3 --row-count 300 --coordinator "127.0.0.1:$base" \
		--metrics-output "elsewhere/worker-$i.json" >/dev/null 2>&1
done
wait "$pid"
is $? 1 'of three workers one never comes'
like "$(cat gathered.out)" 'worker-3 missing: it has not connected for 5 s' 'which is named'
like "$(cat gathered.out)" 'TOTAL +3 workers +400 ' 'the others have done their part'
run_is 1 'their results are written where they are gathered' \
	"$DROVER" load aggregate --results-dir gathered --workers 3
like "$out" 'TOTAL +3 workers +400 ' 'and are the same'

# --- what is refused before anything starts ---

run load --workers 0
is "$code" 2 'no workers'
run load --fail-if 'speed>9'
like "$code $err" "^2 .*unknown metric 'speed'" 'an unknown limit'
run "$DROVER" load run --local --source csv --schema schema.yaml
like "$code $err" '^2 .*--connection-string is missing' 'no place to write to'
run load --schema nowhere.yaml
is "$code" 1 'no schema'
finish

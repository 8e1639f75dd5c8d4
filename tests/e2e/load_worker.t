#!/bin/bash
# Workers of a load test that are killed, started again and share a table: every row is there once, and
# after reading and updating it holds what was written last.
# Needs: postgresql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

cd "$WORK" || exit 1
cat >people.yaml <<'YAML'
tables:
  - name: people
    primary_key: id
    columns:
      - {name: id, data_type: integer}
      - {name: name, data_type: name}
      - {name: born, data_type: timestamp}
YAML
schema=$ROOT/share/load/shop.yaml

worker() { # FLAG...
	timeout -k 5 120 "$DROVER" load worker "$@"
}

verify() { # NAME FLAG...
	run_is 0 "$1" timeout 120 "$DROVER" load verify "${@:2}"
}

written() { # PROGRESS-FILE BATCHES: are more of them written?
	[ "$(tail -n 1 "$1" 2>/dev/null | tr -cd '#' | wc -c)" -gt "$2" ]
}

# --- files ---

csv=(--source csv --connection-string "$WORK/csv" --schema people.yaml --row-count 600000)
# The kernel kills it in the middle of a write, wherever the machine is by then.
(
	ulimit -f 10000
	exec "$DROVER" load worker "${csv[@]}"
) >first.log 2>&1
is $? $((128 + $(kill -l XFSZ))) 'a worker is killed while it writes'
is "$(ls csv)" people-1.csv 'half a table does not look like a whole one'
run_is 0 'the same command goes on then' worker "${csv[@]}"
like "$out" 'Going on with the run that was interrupted' 'and says so'
is "$(ls csv)" people.csv 'the table is whole'
verify 'every row is there once' "${csv[@]}"
like "$out" 'Found: +600000' 'all of them'

run_is 8 'a second run is refused' worker "${csv[@]}"
like "$err" 'people \(600000 rows\); --replace drops it, --append keeps the rows' \
	'it says what is there and what can be done'
out=$(cat results/worker-1.json)
is "$(j '$_->{success} . $_->{metrics}{rows_processed}')" 1600000 'the result of the first run stays'

csv=(--source csv --connection-string "$WORK/csv" --schema people.yaml --row-count 3000)
run_is 0 'unless it is to replace the table' worker "${csv[@]}" --replace
sed -i -e '5d' -e '8s/,[^,]*,/,Nobody,/' -e '11p' csv/people.csv
run_is 7 'what is wrong with the data is found' timeout 60 "$DROVER" load verify "${csv[@]}" -o json
is "$(j 'join " ", @$_{qw(missing differing additional)}')" '1 1 1' 'one row each'
like "$("$DROVER" load aggregate)" 'expected, 3000 found, 1 missing' 'the aggregate tells it too'
like "$out" "row 6 \(id 7\): name is 'Nobody', not '" 'with an example'

run_is 2 'a column that does not exist is refused' worker "${csv[@]}" --tables 'people,animals'
like "$err" "no table 'animals'" 'by its name'
run_is 2 'files have no single rows to read' worker "${csv[@]}" --replace --duration 5s
is "$(wc -l <csv/people.csv)" 3001 'and are not touched by then'

# --- PostgreSQL ---

start_postgresql
pg=(--source postgresql --connection-string "$POSTGRESQL/shop" --schema "$schema" --row-count 60000
	--tables users --workers 3)
for i in 1 2 3; do
	background "$DROVER" load worker "${pg[@]}" --worker-id $i --duration 2s --hot-keys 20 --report-interval 500ms \
		>"w$i.log"
	pids[i]=$!
done
holds 'three workers share a table' until_true 30 grep -q 'Reads: [1-9]' w2.log
kill -KILL "${pids[2]}"
wait "${pids[1]}" && wait "${pids[3]}"
is $? 0 'two end well while the third is killed between updates'
run_is 0 'it goes on' worker "${pg[@]}" --worker-id 2 --duration 1s --hot-keys 20
verify 'every row holds what was written last' "${pg[@]:0:10}"
like "$out" 'Found: +60000' 'and is there once'

pg=(--connection-string "$POSTGRESQL/shop" --schema "$schema" --row-count 2000000
	--tables orders --metrics-output orders/worker-1.json)
background "$DROVER" load worker "${pg[@]}" >interrupted.log
pid=$!
holds 'another one fills' until_true 30 written orders/worker-1.progress 20
kill -TERM "$pid"
wait "$pid"
is $? 130 'SIGTERM ends it'
out=$(cat orders/worker-1.json)
is "$(j '$_->{success} ? "all" : $_->{metrics}{rows_processed} > 0 ? "some" : "none"')" some \
	'its result says how far it came'
finish

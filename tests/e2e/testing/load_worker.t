#!/bin/bash
# A worker of a load test that is killed and started again writes every row once, and drover load verify
# finds rows that are wrong.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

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

worker() { # FLAG...
	timeout -k 5 120 "$DROVER" load worker "$@"
}

verify() { # NAME FLAG...
	run_is 0 "$1" timeout 120 "$DROVER" load verify "${@:2}"
}

csv=(--source csv --connection-string "$WORK/csv" --schema people.yaml --row-count 600000)
# The kernel kills it in the middle of a write, wherever the machine is by then.
(
	ulimit -f 10000
	exec "$DROVER" load worker "${csv[@]}"
) >first.log 2>&1
is $? $((128 + $(kill -l XFSZ))) 'a worker is killed while it writes'
is "$(ls csv)" people-1.csv 'half a table does not look like a whole one'
run_is 0 'the same command goes on then' worker "${csv[@]}"
like "$out" 'Resuming the interrupted run' 'and says so'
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

finish

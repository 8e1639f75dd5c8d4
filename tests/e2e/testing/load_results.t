#!/bin/bash
# Results of load tests as people and other tools leave them: whole, half, of the wrong type, missing.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

aggregate() { # DIR FLAG...
	run "$DROVER" load aggregate --results-dir "$WORK/$1" "${@:2}"
}

# A worker's file with the keys that other tools write, and no more.
put_worker() { # DIR NUMBER ROWS MILLISECONDS
	mkdir -p "$WORK/$1"
	cat >"$WORK/$1/worker-$2.json" <<-END
		{"worker_id":"worker-$2","hostname":"h","started_at":"2024-01-15T10:00:00Z",
		 "completed_at":"2024-01-15T10:05:32Z","success":true,
		 "environment":{"cpu_cores":2,"memory_mb":2048,"tmpfs_enabled":true,"tmpfs_size_mb":1024},
		 "tables_processed":["users","or|ders"],"operation":"populate",
		 "metrics":{"rows_processed":$3,"duration_ms":$4,"batch_count":5,"rows_per_second":1,"bytes_written":9},
		 "errors":[],"verification_report":null}
	END
}

# --- good ones ---

put_worker good 1 50000 200000
put_worker good 2 30000 100000
put_worker good 10 20000 50000
aggregate good
is "$code" 0 'whole results are a success'
like "$out" 'TOTAL +3 workers +100,000 +3m20s\* +500\.0†' 'the longest gives the time, and the throughput of all'
is "$(grep -o '^worker-[0-9]*' <<<"$out" | tr '\n' ' ')" 'worker-1 worker-2 worker-10 ' 'in their order'
aggregate good -o json
is "$(j 'join " ", $_->{success} ? "well" : "", $_->{populate}{rows}, $_->{populate}{rows_per_second} + 0')" \
	'well 100000 500' 'the same as JSON'
cp "$WORK/out" "$WORK/good.json"
aggregate good --output-format markdown
like "$out" '^\| worker-1 \| users, or\\\|ders \| 50,000' 'as Markdown a table has its columns'
aggregate good --output-format html
like "$out" '^<!DOCTYPE html>.*</html>$' 'as a page'
aggregate good --output-format pdf
is "$code" 2 'but not as PDF'
LC_ALL=C aggregate good
like "$out" '^-----' 'a terminal without UTF-8 gets plain rules'

# --- bad ones ---

aggregate good --workers 4
is "$code" 1 'with two missing and a strange one it is no success'
like "$out" 'worker-10 failed: it does not belong to a test of 4 workers' 'which is said'
like "$out" 'TOTAL +5 workers +80,000 ' 'and not counted'
aggregate nowhere
is "$code" 1 'no directory, no success'
mkdir "$WORK/empty"
aggregate empty
like "$code $err" '^1 .*has no results' 'nor in an empty one'

put_worker bad 1 100 1000
put_worker bad 2 100 1000
put_worker bad 4 100 1000
head -c 200 "$WORK/bad/worker-2.json" >"$WORK/half" && mv "$WORK/half" "$WORK/bad/worker-2.json"
sed -i 's/"rows_processed":100/"rows_processed":"many"/' "$WORK/bad/worker-4.json"
echo 'not ours' >"$WORK/bad/worker-x.json"
aggregate bad --workers 4
is "$code" 1 'one missing and two broken are a failure'
like "$out" 'worker-2 failed: .*worker-2\.json:[0-9]+: ' 'half a file is named, with its line'
like "$out" 'worker-3 missing' 'so is who is missing'
like "$out" "worker-4 failed: .*'metrics.rows_processed' is missing or not a valid number" 'and a wrong type'
like "$out" 'TOTAL +4 workers +100 ' 'what is whole still counts'
echo '{"workers": 3}' >"$WORK/good/run.json"
put_worker noted 1 100 1000
echo '{"workers": 2}' >"$WORK/noted/run.json"
aggregate noted
like "$out" 'worker-2 missing' 'the directory says how many there must be'
rm "$WORK/good/run.json"

# --- limits and comparisons ---

aggregate good --fail-if 'rows/s<400' --fail-if 'errors>0'
is "$code" 0 'limits that are kept'
aggregate good --fail-if 'rows/s<600' --fail-if 'errors>0'
is "$code" 1 'one that is not'
like "$out" 'rows/s<600 +populate: 500.0/s +FAILED' 'which is said'
aggregate good --fail-if 'p98>5ms'
is "$code" 2 'an unknown one is refused'
like "$err" "unknown metric 'p98'; use one of p50" 'with those that there are'

put_worker slow 1 50000 230000
put_worker slow 2 50000 230000
run_is 1 'slower by more than the tolerance' "$DROVER" load compare "$WORK/good.json" "$WORK/slow"
like "$out" 'rows/s +500.0/s +434.8/s +-13.0% +worse' 'side by side'
run_is 0 'or less' "$DROVER" load compare "$WORK/good.json" "$WORK/slow" --tolerance 15%
run_is 0 'faster is fine' "$DROVER" load compare "$WORK/slow" "$WORK/good" --tolerance 0
run_is 2 'a tolerance is a share' "$DROVER" load compare "$WORK/slow" "$WORK/good" --tolerance much
echo '[1' >"$WORK/broken.json"
run_is 2 'a broken file is no test' "$DROVER" load compare "$WORK/good" "$WORK/broken.json"
finish

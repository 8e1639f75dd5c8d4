#!/bin/bash
# Workers of a load test that share a table in PostgreSQL, and are killed and started again: every row is
# there once, and after reading and updating it holds what was written last.
# Needs: postgresql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

cd "$WORK" || exit 1
schema=$ROOT/ini/load/shop.yaml

written() { # PROGRESS-FILE BATCHES: are more of them written?
	[ "$(tail -n 1 "$1" 2>/dev/null | tr -cd '#' | wc -c)" -gt "$2" ]
}

start_postgresql
pg=(--source postgresql --connection-string "$POSTGRESQL/shop" --schema "$schema" --row-count 60000
	--tables users --workers 3)
for i in 1 2 3; do
	duration=2s
	[ $i != 2 ] || duration=1h # until it is killed
	background "$DROVER" load worker "${pg[@]}" --worker-id $i --duration $duration --hot-keys 20 \
		--report-interval 500ms >"w$i.log"
	pids[i]=$!
done
holds 'three workers share a table' until_true 60 grep -q 'Reads: [1-9]' w2.log
kill -KILL "${pids[2]}"
wait "${pids[1]}" && wait "${pids[3]}"
is $? 0 'two end well while the third is killed between updates'
run_is 0 'it goes on' timeout -k 5 120 "$DROVER" load worker "${pg[@]}" --worker-id 2 --duration 1s --hot-keys 20
run_is 0 'every row holds what was written last' timeout 120 "$DROVER" load verify "${pg[@]:0:10}"
like "$out" 'Found: +60000' 'and is there once'

pg=(--connection-string "$POSTGRESQL/shop" --schema "$schema" --row-count 2000000
	--tables orders --metrics-output orders/worker-1.json)
background "$DROVER" load worker "${pg[@]}" >interrupted.log
pid=$!
holds 'another one fills' until_true 60 written orders/worker-1.progress 20
kill -TERM "$pid"
wait "$pid"
is $? 130 'SIGTERM ends it'
out=$(cat orders/worker-1.json)
is "$(j '$_->{success} ? "all" : $_->{metrics}{rows_processed} > 0 ? "some" : "none"')" some \
	'its result says how far it came'
finish

#!/bin/bash
# What a session of MySQL's keeps beside its queries: Python's PyMySQL at three nodes.
# Needs: jq mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
# Older nodes would not know the functions and flags.
for n in 1 2 3; do
	wait_for 60 log_has $n 'feature level [2-9]'
done

m() {
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N -n main -e "$2" 2>&1
}
stops=$(($(leader) % 3 + 1))
m $stops 'CREATE TABLE stops (a INT PRIMARY KEY, b INT); INSERT INTO stops VALUES (1, 1)'
m $stops "BEGIN; UPDATE stops SET b = 5; SELECT 'open'; DO SLEEP(60)" >"$WORK/open" &
children+=($!)
wait_for 60 grep -qs open "$WORK/open"
run d stop n$stops
is "$(m "$(leader)" 'UPDATE stops SET b = b + 1; SELECT b FROM stops')" 2 \
	'nobody waits for the open transaction of a node that was stopped'
run d start n$stops
wait_health healthy || give_up 'the cluster becomes healthy again'

none_open() {
	run d status -o json
	[ "$(jq '[.nodes[].groups[].open_transactions] | add' <<<"$out")" = 0 ]
}
for ending in '' ROLLBACK COMMIT 'CREATE TABLE IF NOT EXISTS stops (a INT)'; do
	echo "BEGIN; INSERT INTO stops SELECT * FROM stops; $ending" | tr ';' '\n' | sed 's/$/;/' |
		mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root --force main 2>&1
done >"$WORK/failed"
is "$(grep -c '^ERROR' "$WORK/failed") $(grep -c '^ERROR 1062' "$WORK/failed")" '4 4' 'first statements of transactions fail'
holds 'and the leader does not keep these open' until_true 60 none_open

timeout -k 10 $((90 * ${E2E_PATIENCE:-1})) /usr/bin/python3 "$ROOT/tests/e2e/clients/session.py" $((base + 3)) \
	$((base + 7)) $((base + 11)) "$(pid_of 1)" "$(pid_of 2)" "$(pid_of 3)" $(($(leader) - 1)) >"$WORK/shown" 2>&1
said=$(tail -n 20 "$WORK/shown")
while read -r line; do
	case $line in
	'ok - '*) pass "${line#ok - }" ;;
	'not ok - '*) fail "${line#not ok - }" ;;
	esac
done <"$WORK/shown"
is "$(tail -n 1 "$WORK/shown")" end 'the client comes to its end'

finish

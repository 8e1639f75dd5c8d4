#!/bin/bash
# drover stress over MySQL and HTTP tells acknowledged, failed and unknown writes apart, and notices wrong
# responses and wrong data. A proxy in front of a real node mistreats writes and counts them, and curl counts
# what the node has.
# Needs: curl mariadb python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

start_cluster c --nodes 1
declare -A node_port=([http]=$((base + 2)) [mysql]=$((base + 3)))
declare -A proxy_port=([http]=$((base + 10)) [mysql]=$((base + 11)))
for protocol in mysql http; do
	background /usr/bin/python3 "$ROOT/tests/e2e/testing/stress_proxy.py" $protocol "${proxy_port[$protocol]}" \
		"${node_port[$protocol]}" "$WORK/plan" >"$WORK/$protocol.proxy" 2>&1
done

mistreated_enough() {
	[ "$(grep -c '^done' "$WORK/plan")" -ge 3 ]
}

# Runs until three writes were mistreated. Sets $mistreated, and $counted to the sum of the counters.
through_proxy() { # ACTION EVERY [FLAG...]
	echo "$1 $2" >"$WORK/plan"
	launch_stress --protocol "$protocol" --hosts "127.0.0.1:${proxy_port[$protocol]}" --keep --read-ratio 0 \
		--concurrency 1 --hot-ratio 1 "${@:3}"
	wait_for 60 mistreated_enough
	end_stress
	mistreated=$(grep -c '^done' "$WORK/plan")
	counted=$(curl -s --noproxy '*' "http://127.0.0.1:${node_port[http]}/v1/api/sql" \
		-d "{\"namespace_id\":\"stress\",\"sql\":\"SELECT sum(count) FROM $(stress_tables)_hot\"}" |
		perl "$ROOT/tests/e2e/json.pl" '$_->{results}[0]{rows}[0][0]')
}

outcomes() {
	j '"failed $_->{failed} unknown $_->{unknown} verified " . ($_->{verified} ? 1 : 0)'
}

for protocol in mysql http; do
	wait_for 60 grep -q listening "$WORK/$protocol.proxy"
	for batch in ${THOROUGH:+1} 3; do
		name="$protocol, $batch rows"
		through_proxy lose-request 4 --batch "$batch"
		is "$(outcomes)" "failed $mistreated unknown $mistreated verified 1" "$name: lost requests are unknown"
		is "$counted" "$(j '$_->{ok}')" "$name: and are not sent again"
		through_proxy lose-response 4 --batch "$batch"
		is "$(outcomes)" "failed $mistreated unknown $mistreated verified 1" "$name: lost responses are unknown"
		is "$counted" "$(j '$_->{ops}')" "$name: and their writes were executed once"
	done
	if [ $protocol = mysql ]; then
		through_proxy lose-early 5 --batch 3
		is "$(outcomes)" "failed $mistreated unknown 0 verified 1" 'a transaction that is cut before COMMIT has failed'
		is "$counted" "$(j '$_->{ok}')" 'and left nothing'
	fi

	through_proxy late-1 4 --hot-keys 0 --keys 1
	is "$(outcomes)" "failed $mistreated unknown $mistreated verified 1" \
		"$protocol: a late write does not overwrite a newer one"
	# The fill is one write, and a page of the check holds three of these rows.
	through_proxy late-2 1 --fill --hot-keys 0 --keys 4 --batch 4 --value-bytes 350000 --rate 50 --seed 1
	is "$(outcomes)" "failed $mistreated unknown $mistreated verified 1" \
		"$protocol: a write that arrives between two pages of the check is not called partial"

	through_proxy false-success 4 --hot-keys 0
	is "$code" 7 "$protocol: an acknowledged write that is missing is a violation"
	like "$out" 'key [0-9]+ is missing; its write [0-9]+ was acknowledged' "$protocol: and is named"
	through_proxy false-failure 4 --batch 2
	is "$code $(j '$_->{unknown}')" '7 0' "$protocol: a failed write that is present is a violation"
	like "$out" 'which failed or was never sent' "$protocol: and is named"
done

# Changes by somebody else. After --fill, keys below 500 hold write 1 and the others write 2.
for protocol in ${THOROUGH:+native} mysql http; do
	launch_stress --protocol "$protocol" --fill --keys 1000 --concurrency 1 --read-ratio 1 --rate 5 --report-interval 20ms
	wait_for 60 grep -q Ops: "$WORK/stress.err"
	tables=$(stress_tables)
	must_write "DELETE FROM ${tables}_keys WHERE key = 10; UPDATE ${tables}_keys SET value = 'x' WHERE key = 20;
		UPDATE ${tables}_keys SET n = 1 WHERE key = 700; INSERT INTO ${tables}_keys VALUES(5000, 0, 1, '');
		DELETE FROM ${tables}_hot WHERE key = 3" -d stress
	end_stress
	is "$code" 7 "$protocol: changed data is a violation"
	for text in 'key 10 is missing' 'key 20 holds a different value' 'key 700 holds write 1; the later write 2' \
		'key 5000 holds write 1; it was never written' 'hot key 3 is missing'; do
		like "$out" "$text" "$protocol: $text"
	done
done

finish

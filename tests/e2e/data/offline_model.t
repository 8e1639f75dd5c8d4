#!/bin/bash
# Random offline writes and events, against a model that predicts each conflict: tests/e2e/data/offline_model.
#
#   SEED=7                 chooses the transactions and events
#   EVENTS="image rewind"  only these events of events.py
#   TRANSACTIONS=20000     adds rounds with random events until that many were queued
#   PER_ROUND=400          transactions between a cut and its merges
#   THOROUGH=1             two fresh seeds at once, with 50,000 each; SEEDS sets their number
#
# Needs: pymysql early
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

[ -z "${THOROUGH:-}" ] || : "${SEEDS:=2}" "${TRANSACTIONS:=50000}" "${PER_ROUND:=5000}"
first=${SEED:-$DEFAULT_SEED}
runs=()
for ((seed = first; seed < first + ${SEEDS:-1}; seed++)); do
	start_cluster "seed$seed" --nodes 3 --replicas 2 --mysql-defaults
	for node in 1 2 3 4 5; do
		wait_for 60 log_has "$node" 'feature level [5-9]'
	done
	# shellcheck disable=SC2086 # a list of words
	background env TMPDIR="$C" PYTHONPATH="$ROOT/tests/e2e/clients" /usr/bin/python3 -B \
		"$ROOT/tests/e2e/data/offline_model" "$DROVER" "$C/cluster.ini" "$base" --seed "$seed" \
		--transactions "${TRANSACTIONS:-0}" --per-round "${PER_ROUND:-400}" \
		${EVENTS+--events $EVENTS} >"$C/output" 2>&1
	runs[seed]=$!
done
for seed in "${!runs[@]}"; do
	C=$WORK/seed$seed
	wait "${runs[seed]}"
	result=$?
	sed 's/^/# /' "$C/output"
	is "$result" 0 "SEED=$seed: the cluster agrees with the model"
	[ "$result" != 0 ] || verify_ok "all nodes have the same rows"
done
finish

#!/bin/bash
# Random offline writes and events, against a model that predicts each conflict: tests/e2e/offline_model.
#
#   SEED=7                 chooses the transactions and events
#   EVENTS="image rewind"  only these events of events.py
#   TRANSACTIONS=20000     adds rounds with random events until that many were queued
#   PER_ROUND=500          transactions between a cut and its merges
#   THOROUGH=1             100,000 transactions with a fresh seed
#
# Needs: pymysql early
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"

[ -z "${THOROUGH:-}" ] || : "${TRANSACTIONS:=100000}" "${PER_ROUND:=5000}"
seed=${SEED:-$DEFAULT_SEED}
start_cluster c --nodes 3 --replicas 2 --mysql-defaults
for node in 1 2 3 4 5; do
	wait_for 60 log_has "$node" 'feature level [4-9]'
done
# shellcheck disable=SC2086 # a list of words
TMPDIR=$C PYTHONPATH=$ROOT/tests/e2e/clients /usr/bin/python3 -B "$ROOT/tests/e2e/offline_model" \
	"$DROVER" "$C/cluster.ini" "$base" --seed "$seed" --transactions "${TRANSACTIONS:-0}" \
	--per-round "${PER_ROUND:-500}" ${EVENTS+--events $EVENTS} 2>&1 | sed -u 's/^/# /'
[ "${PIPESTATUS[0]}" = 0 ] || give_up "SEED=$seed: the cluster agrees with the model"
pass "SEED=$seed: the cluster agrees with the model"
verify_ok "all nodes have the same rows"
finish

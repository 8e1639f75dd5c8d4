#!/bin/bash
# All features at once on the same tables, while nodes are killed, cut off and damaged: tests/e2e/combined.
#
#   SEED=7          chooses the operations and faults, but not their timing
#   DURATION=600    repeats rounds on the same cluster for that many seconds (default: one round)
#   SHORT=1         a round needs one success of each feature, instead of every operation
#   THOROUGH=1      four fresh seeds of 150 s each; SEEDS sets their number
#   MYSQL_LOOPS=8   event loops of each node (default: 1, 2, 4 or 8, by the seed)
#   AGENT=FILE      another droverd than the one with sanitizers
#   JOBS_ONLY=a,b   only these modules of tests/e2e/combined/jobs, to narrow down a failure
#
# Needs: long sanitized pymysql mariadbd curl
export DROVERD=${AGENT:-$(dirname "$0")/../../../build/asan/droverd}
# SQLite has no sanitizer, so what it reads from freed memory must be garbage.
export ASAN_OPTIONS=${ASAN_OPTIONS:-exitcode=99:max_free_fill_size=65536}
export no_proxy=127.0.0.1
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/../migrate/migrate.sh"

[ -z "${THOROUGH:-}" ] || : "${SEEDS:=4}" "${DURATION:=150}"
DAMAGES=yes
first=${SEED:-$DEFAULT_SEED}
spare=$(free_base) || give_up 'no free ports'
start_server --innodb-buffer-pool-size=16M
for ((seed = first; seed < first + ${SEEDS:-1} && !failed; seed++)); do
	MYSQL_LOOPS=${MYSQL_LOOPS:-$((1 << (seed + 1) % 4))} STATISTICS=yes \
		make_cluster "seed$seed" --nodes 3 --replicas 2 --mysql-defaults
	for node in 1 2 3 4; do
		set_key "$node" node damage_faults yes
	done
	set_key 5 replica namespaces 'shop, depot'
	set_key 5 replica tables "$(printf '%s, ' {entries,items}{,_{1..5}})accounts"
	must start all
	wait_health healthy || give_up 'the cluster becomes healthy'
	for node in 1 2 3 4 5; do
		wait_for 60 log_has "$node" 'feature level [5-9]'
	done
	TMPDIR=$C PYTHONPATH=$ROOT/tests/e2e/clients:$ROOT/tests/e2e/sqlfuzz /usr/bin/python3 -B \
		"$ROOT/tests/e2e/combined" "$DROVER" "$C/cluster.ini" "$base" "$spare" "$SERVER_PORT" --seed "$seed" \
		--duration "${DURATION:-0}" ${SHORT:+--short} --jobs "${JOBS_ONLY:-}" --crashes "$CRASHES" 2>&1 |
		sed -u 's/^/# /'
	is "${PIPESTATUS[0]}" 0 "SEED=$seed: every feature works, and no result is wrong"
	is "$(grep -aE -A 25 "$CRASHES" "$C/proxy.log")" '' 'the proxy has not crashed'
done
finish

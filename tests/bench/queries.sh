#!/bin/bash
# For bench_queries: starts one node of drover beside MySQL 8.4, and takes a measurement of tests/bench/queries.
#
#   tests/bench/queries.sh queries|queries_generated RUNS
set -u
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../e2e/testing/load_servers.sh"
SEGMENT_MB=64 STATISTICS=yes # the defaults

start_node() { # NAME LEVEL; sets `address` to its PORT:PID
	make_cluster "$1" --nodes 1 --mysql-compat 8.4
	must up --mysql-compat 8.4
	wait_for 60 log_has 1 "feature level $2"
	address=$((base + 3)):$(pid_of 1)
}

measure() { # SCRIPT ARGUMENT...
	PYTHONPATH=$ROOT/tests/e2e/sqlfuzz /usr/bin/python3 -B "$ROOT/tests/bench/queries/$1" "${@:2}" \
		"${options[@]}" || give_up 'the measurement succeeds'
}

MYSQL_FLAGS=(--character-set-server=utf8mb4 --collation-server=utf8mb4_0900_ai_ci --innodb-buffer-pool-size=1G
	--pid-file="$WORK/mysql.pid")
start_mysql
start_node c '[5-9]'
options=(--drover "$address" --mysql "$MYSQL_PORT:$(<"$WORK/mysql.pid")" --scale "${BENCH_SCALE:-1}" --runs "$2")

if [ "$1" = queries ]; then
	old=${DROVER_BASELINE:-$("$ROOT/scripts/released" 0.4.0 --optimised)} || give_up 'release 0.4.0 is built'
	DROVER=$old/drover DROVER_AGENT=$old/droverd start_node released '[4-9]'
	measure fixed.py load compare planning --release "$address"
else
	measure generated.py load times --seed "${SEED:-$((RANDOM * 32768 + RANDOM))}" --queries "${QUERIES:-2000}"
fi

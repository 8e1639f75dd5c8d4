#!/bin/bash
# For script.h: starts a cluster and takes one measurement of proxy.py, replay.py or undo.py on it.
#
#   tests/bench/proxy.sh MEASUREMENT RUNS SECONDS
set -u
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
SEGMENT_MB=64 STATISTICS=yes # the defaults

first=$DROVERD level=5 command=$DROVER
if [ "$1" = proxy_wordpress_upgrade ]; then
	first=$("$ROOT/scripts/released" 0.3.0 --optimised)/droverd || give_up 'release 0.3.0 is built'
	level=3 command=${first%d}
fi
DROVER=$command DROVER_AGENT=$first start_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has "$node" "feature level [$level-9]"
done
ulimit -n "$(ulimit -Hn)"
PATH=$PATH:/usr/sbin PYTHONPATH=$ROOT/tests/e2e/clients /usr/bin/python3 -B "$ROOT/tests/bench/${1%%_*}.py" \
	"$DROVER" "$C/cluster.ini" "$base" "$@" || give_up 'the measurement succeeds'

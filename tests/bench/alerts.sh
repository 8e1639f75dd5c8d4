#!/bin/bash
# For bench_alerts: runs alerts.py on a new cluster.
#
#   tests/bench/alerts.sh kill start | pause resume
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
export no_proxy=127.0.0.1

start_cluster c --nodes 3
PYTHONPATH=$ROOT/tests/e2e/clients /usr/bin/python3 -B "$ROOT/tests/bench/alerts.py" \
	"$DROVER" "$C/cluster.ini" "$base" "$@" || give_up 'the measurement succeeds'

#!/bin/bash
# For bench_shop: loads a shop into one node of drover and into MariaDB, and compares everyday queries
# (shop/compare.py). Prints a line for each query and then the figures, RUNS times.
#
#   tests/bench/shop.sh RUNS [FLAG of drover init...]
set -u
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../e2e/testing/load_servers.sh"
SEGMENT_MB=64 # the default

start_beside_mariadb --nodes 1 "${@:2}"
mariadb --no-defaults -h 127.0.0.1 -P "${MARIADB##*:}" -u root -e 'SET GLOBAL innodb_buffer_pool_size = 1 << 30' ||
	give_up "MariaDB's cache holds all tables"

compare() { # load|measure
	/usr/bin/python3 -B "$ROOT/tests/bench/shop/compare.py" "$1" $((base + 3)) "$(pid_of 1)" \
		"${MARIADB##*:}" "$(cat "$WORK/mariadb/pid")"
}

compare load || give_up 'the shop is loaded'
for _ in $(seq "$1"); do
	compare measure || give_up 'both servers give the same results'
done

#!/bin/bash
# MySQL sessions on eight event loops share what they share on one.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

MYSQL_LOOPS=8 make_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	set_key "$node" limits mysql_connections 30
done
must start all
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [4-9]'
done
wait_health healthy || give_up 'the cluster becomes healthy'
is "$(cat /proc/"$(pid_of 1)"/task/*/comm | grep -cx mysql)" 16 'each loop has its two threads'

steps=60
[ -z "${THOROUGH:-}" ] || steps=1000
diag "SEED=${SEED:=$DEFAULT_SEED}"
python_checks loops.py "$(leader)" "$SEED" "${STEPS:-$steps}"
must stop all --yes

MYSQL_LOOPS=0 make_cluster default --nodes 1
processor=$(awk '/^Cpus_allowed_list/ { print $2 + 0 }' /proc/self/status)
run_is 0 'a node starts on one processor' taskset -c "$processor" "$DROVER" -c "$C/cluster.ini" start all
holds 'and has one loop by default' until_true 60 log_has 1 'event loops: 1\)'
finish

#!/bin/bash
# Random interleavings of transactions at three nodes differ from MariaDB only as the isolation levels
# allow. SEED chooses the first schedule and SCHEDULES their number.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

seed=${SEED:-$DEFAULT_SEED} schedules=100
[ -z "${THOROUGH:-}" ] || schedules=2000
diag "SEED=$seed"

start_beside_mariadb --nodes 3
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done
run /usr/bin/python3 -B "$ROOT/tests/e2e/store/isolation/interleavings.py" "${MARIADB##*:}" \
	$((base + 3)) $((base + 7)) $((base + 11)) --seed "$seed" --schedules "${SCHEDULES:-$schedules}"
diag "${out//$'\n'/$'\n# '}"
is "$code$err" 0 'every result is one that its isolation level allows'
verify_ok 'all nodes hold the same rows'

finish

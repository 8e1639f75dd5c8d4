#!/bin/bash
# Sets of privileges allow the same statements as in MariaDB, over MySQL and HTTP and at every node.
# PRIVILEGE_SETS=200 compares more sets; SEED chooses them.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 3
SEED=${SEED:-1}
diag "SEED=$SEED"
run /usr/bin/python3 "$ROOT/tests/e2e/clients/privileges.py" "${MARIADB##*:}" "$SEED" "${PRIVILEGE_SETS:-10}" \
	$((base + 3)):$((base + 2)) $((base + 7)):$((base + 6)) $((base + 11)):$((base + 10))
is "$out$err" compared 'sets of privileges allow what they allow in MariaDB, and SHOW GRANTS is the same'

finish

#!/bin/bash
# Random table definitions on PostgreSQL, MariaDB and drover, through 'drover load schema', 'run' and 'verify'.
# SEED is the first seed, SEEDS their number for each target.
# Needs: long mariadbd postgresql pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

cd "$WORK" || exit 1
start_postgresql
start_mariadb
start_cluster c --nodes 1
seed=${SEED:-$DEFAULT_SEED}

try() { # SEEDS TARGET ADDRESS
	run_is 0 "$2 at $3, from seed $seed" timeout 1200 /usr/bin/python3 "$ROOT/tests/e2e/clients/random_schemas.py" \
		"$DROVER" "$2" "$3" "$seed" "${SEEDS:-$1}" $((base + 3))
	seed=$((seed + ${SEEDS:-$1}))
}

try 8 postgresql "$POSTGRESQL/{}"
try 8 mysql "$MARIADB/{}"
for address in "$C/cluster.ini?namespace={}" "http://127.0.0.1:$((base + 2))/{}" "mysql://root@127.0.0.1:$((base + 3))/{}"; do
	try 2 drover-sqlite "$address"
	try 2 drover-mysql "$address"
done

# A key of müll needs a row of users for each row of b, so the limit on users' rows must apply to b too.
seed=711923
SEEDS=1 try 1 drover-mysql "mysql://root@127.0.0.1:$((base + 3))/{}"

finish

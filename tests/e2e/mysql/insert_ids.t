#!/bin/bash
# LAST_INSERT_ID() does not depend on how a row asks for its id: with NULL, 0, '0', 0.0 or a parameter.
# Needs: mariadbd python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/../migrate/migrate.sh"

ids() { /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/insert_ids.py" "$1" 2>&1; }

start_server --skip-log-bin
start_mysql_cluster 3
node=$(follower)
is "$(ids "$SERVER_PORT")" '1782 statements' 'a real server agrees with the model'
is "$(ids $((base + 4 * node - 1)))" '1782 statements' 'and so does drover, at a follower'
finish

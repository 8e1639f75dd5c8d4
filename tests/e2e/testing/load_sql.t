#!/bin/bash
# Real SQL databases as sources of a load test: each takes every type of a schema, names and texts
# that need quoting, and loses no row when its connections are cut or it crashes.
# Needs: mariadbd postgresql e2e/source_test
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

source_test() { # KIND ADDRESS SCHEMA [ROWS [BATCH [BREAK]]]
	run timeout 100 "$(dirname "$DROVER")/e2e/source_test" "$@"
}
types=$ROOT/tests/data/load_types.yaml
cat >"$WORK/users.yaml" <<'YAML'
tables:
  - name: users
    columns:
      - {name: id, data_type: integer, primary_key: true}
      - {name: name, data_type: name}
      - {name: created_at, data_type: timestamp}
YAML

install_mariadb &
installing=$!

# --- PostgreSQL ---

start_postgresql
source_test postgresql "$POSTGRESQL/types" "$types" 400 150
is "$code" 0 'PostgreSQL: all types come back as they were written'
source_test postgresql "$POSTGRESQL/cut" "$WORK/users.yaml" 15000 150 "for i in 1 2 3 4 5; do
	psql -U postgres -h 127.0.0.1 -p ${POSTGRESQL##*:} -c \"SELECT pg_terminate_backend(pid)
		FROM pg_stat_activity WHERE application_name = 'drover load'\"; done"
is "$code" 0 'PostgreSQL: cut connections cost no row'
like "$out" '[1-9] connections lost' 'and some were cut'
source_test postgresql "$POSTGRESQL/crash" "$WORK/users.yaml" 15000 150 "$WORK/postgresql/restart"
is "$code" 0 'PostgreSQL: nor does a crash of the server'
like "$out" '[1-9] connections lost' 'and it did crash'

# --- MariaDB ---

start_mariadb $installing
source_test mysql "$MARIADB/types" "$types" 400 150
is "$code" 0 'MariaDB: all types come back as they were written'
# Too much for the buffers on the way: the server must not wait until somebody reads it.
cat >"$WORK/wide.yaml" <<YAML
tables:
  - name: wide
    columns:
      - {name: id, data_type: integer, primary_key: true}
      - {name: a, data_type: text, generator: {type: pattern, pattern: "$(printf '{letters:1000}%.0s' {1..60})"}}
YAML
source_test mysql "$MARIADB/wide" "$WORK/wide.yaml" 250 100
is "$code" 0 'MariaDB: a scan that ends early lets go of the table'
client="mariadb --no-defaults -u root -h 127.0.0.1 -P ${MARIADB##*:}"
source_test mysql "$MARIADB/cut" "$WORK/users.yaml" 15000 150 "for i in 1 2 3 4 5; do
	$client -Ne \"SELECT concat('KILL ', id, ';') FROM information_schema.processlist WHERE db = 'cut'\" |
		$client -f; done"
is "$code" 0 'MariaDB: cut connections cost no row'
like "$out" '[1-9] connections lost' 'and some were cut'
source_test mysql "$MARIADB/crash" "$WORK/users.yaml" 15000 150 "$WORK/mariadb/restart"
is "$code" 0 'MariaDB: nor does a crash of the server'
like "$out" '[1-9] connections lost' 'and it did crash'

finish

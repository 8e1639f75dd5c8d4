#!/bin/bash
# An unedited dump of MariaDB comes back from drover with the same rows, definitions and attributes.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_cluster c --nodes 1
start_mariadb ''
wait_for 60 log_has 1 'feature level [4-9]'
m() { mariadb --no-defaults -h 127.0.0.1 -u root -c --default-character-set=utf8mb4 -P "$@" 2>&1; }
trip() { /usr/bin/python3 -B "$ROOT/tests/e2e/clients/round_trip.py" "$1" $((base + 3)) shop mariadb-dump "${@:2}"; }
port=${MARIADB##*:}

is "$(m "$port" -e 'CREATE DATABASE shop COLLATE utf8mb4_general_ci' &&
	cat "$ROOT"/tests/data/round_trip/{both,mariadb}.sql | m "$port" shop)" '' 'MariaDB has a database'
run_is 0 'it comes back without mysql_compat' trip "$port" --routines --events
must config set mysql_compat=8.4
has_compat() { m $((base + 3)) -e 'SHOW CREATE DATABASE shop' | grep -q ENCRYPTION; }
wait_for 60 has_compat
run_is 0 'and with it' trip "$port"
run_is 0 "drover reads all of its own dump" trip $((base + 3))
is "$(m $((base + 3)) -N -e 'SHOW CREATE TABLE shop.aria' | grep -o uca1400 | wc -l)" 3 'including what MySQL lacks'
like "$(mariadb-dump --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root --hex-blob shop vals | grep -o '^INSERT.*) VALUES')" \
	'hidden.\) VALUES' 'a dump has no values for a generated column, which MySQL would reject'
finish

#!/bin/bash
# drover load against PostgreSQL 18, with SCRAM, each TLS mode, and a crash of the server.
# Needs: postgresql-18 openssl e2e/source_test
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"
# shellcheck source=tests/e2e/testing/load_connect.sh
. "$(dirname "$0")/load_connect.sh"
# shellcheck source=tests/e2e/testing/load_real.sh
. "$(dirname "$0")/load_real.sh"

PATH=$ROOT/build/postgresql/bin:$PATH
address() { echo "$POSTGRESQL/$1"; }
query() { psql "$POSTGRESQL/$1" -qAtF ' ' -c "$2"; }
count() { query "$1" "SELECT count(*), count(DISTINCT id) FROM $2"; }

make_certificates
start_postgresql_18
check_postgresql_addresses
verify_one "${POSTGRESQL/:s3cr*@/:wrong@}/one"
like "$code $err" '^8 .*password authentication failed' 'a wrong password is reported'
check_whole_run postgresql
is "$(query shop "SELECT DISTINCT metadata->>'source', pg_typeof(details), pg_typeof(price),
	pg_typeof(sku), pg_typeof(tags) FROM products")" 'loadtest jsonb numeric uuid text[]' "columns have PostgreSQL's types"
check_workloads
check_existing_schema types
check_failures crash 'a crash of the server' "$WORK/postgresql/restart"

finish

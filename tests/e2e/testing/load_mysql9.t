#!/bin/bash
# drover load against MySQL 9, with caching_sha2_password, each TLS mode, and a crash of the server.
# Needs: mysql-9 openssl python3 e2e/source_test
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"
# shellcheck source=tests/e2e/testing/load_connect.sh
. "$(dirname "$0")/load_connect.sh"
# shellcheck source=tests/e2e/testing/load_real.sh
. "$(dirname "$0")/load_real.sh"

admin() { mysql_9 "$1"; }
address() { echo "$MYSQL9/$1?ssl-mode=REQUIRED"; }
query() { mysql_9 "USE $1; $2" | xargs -r; }
count() { query "$1" "SELECT count(*), count(DISTINCT id) FROM $2"; }

make_certificates
start_mysql_9
is "$(mysql_9 "SELECT plugin FROM mysql.user WHERE user = 'ann'")" caching_sha2_password 'the user has the default plugin'
check_whole_run mysql
is "$(mysql_9 "SELECT DISTINCT data_type, metadata->>'\$.source', json_type(metadata->'\$.checked')
	FROM shop.products, information_schema.columns WHERE table_schema = 'shop' AND column_name = 'metadata'" | xargs)" \
	'json loadtest BOOLEAN' 'JSON is stored as JSON'
check_workloads
check_existing_schema types
check_failures crash 'a crash of the server' "$WORK/mysql9/restart"
wait_for 120 admin 'DO 1' 2>/dev/null
# After each of its restarts the password is not cached, so both kinds of full authentication are used.
check_mysql_addresses "$WORK/mysql9" "${MYSQL9##*:}" --tls-version=

finish

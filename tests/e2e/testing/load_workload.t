#!/bin/bash
# Workload files on MariaDB, PostgreSQL and drover's three protocols; workload_checks.py has the checks.
# Needs: mariadbd postgresql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"
# shellcheck source=tests/e2e/testing/workload_checks.sh
. "$(dirname "$0")/workload_checks.sh"

cd "$WORK" || exit 1
install_mariadb &
installs=$!
start_postgresql
start_cluster c --nodes 1
start_mariadb "$installs"
wait_for 60 log_has 1 'feature level [2-9]'
port=mysql://root@127.0.0.1:$((base + 3))

check_workloads "mariadb,mysql,$MARIADB/{},$MARIADB" \
	"postgresql,postgresql,$POSTGRESQL/{},$POSTGRESQL" \
	"drover_mysql,drover,$port/{},$port" \
	"drover_native,drover,$C/cluster.ini?namespace={},$port" \
	"drover_http,drover,http://127.0.0.1:$((base + 2))/{},$port"

time_out() { # ADDRESS SLEEP-FUNCTION WEIGHT-OF-QUICK FLAG...
	printf 'operations: [{name: slow, weight: 1000, sql: "SELECT %s(5)"}, {name: quick, weight: %s, sql: SELECT 1}]' \
		"$2" "$3" >slow.yaml
	run timeout 60 "$DROVER" load run --workload slow.yaml --connection-string "$1" --workers 1 --concurrency 2 \
		--timeout 300ms --listen "127.0.0.1:$((base + 10))" "${@:4}"
}
time_out "$POSTGRESQL/postgres" pg_sleep 100000 --duration 2s
like "$code ${out##*$'\n'}" '^0 .*TIMEOUT +no result within --timeout' 'an operation that times out is an error, and is not retried'
time_out "$MARIADB/mysql" sleep 0.001 --duration 200ms
like "$code ${err##*$'\n'}" '^6 .*every operation timed out' 'a run fails if nothing succeeded'
finish

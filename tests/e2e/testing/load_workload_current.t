#!/bin/bash
# Workload files on MySQL 9 and PostgreSQL 18, with every check of workload_checks.py.
# Needs: mysql-9 postgresql-18 python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"
# shellcheck source=tests/e2e/testing/workload_checks.sh
. "$(dirname "$0")/workload_checks.sh"

cd "$WORK" || exit 1
start_postgresql_18
start_mysql_9
THOROUGH=1 check_workloads "mysql9,mysql,$MYSQL9/{},$MYSQL9" "postgresql18,postgresql,$POSTGRESQL/{},$POSTGRESQL"
finish

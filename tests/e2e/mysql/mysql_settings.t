#!/bin/bash
# A session's settings, privileges and KILL have the effect that they have in MySQL 8.4, also while databases
# are dropped or a replica is cut off.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 1 --replicas 1 --mysql-compat 8.4
must start all
for node in 1 2; do
	wait_for 60 log_has "$node" 'feature level [5-9]'
done

python_checks settings.py
holds 'SET GLOBAL long_query_time applies to the log' log_has 1 'a statement of .* took .*FROM .*ran'
client=(--no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)))
run_is 0 'the client connects with --safe-updates' mariadb "${client[@]}" -u root --safe-updates -e 'DO 1'
run_is 0 'an account for dumps can lock, flush and read views' \
	mariadb-dump "${client[@]}" -u dumper -ppw --lock-all-tables --flush-logs shop
finish

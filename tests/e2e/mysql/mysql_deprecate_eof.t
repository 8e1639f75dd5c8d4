#!/bin/bash
# Nodes and the proxy offer CLIENT_DEPRECATE_EOF, and then send the packets that MariaDB sends.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_beside_mariadb --nodes 3 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has $node 'feature level [5-9]'
done
python_checks deprecate_eof.py "${MARIADB##*:}"
finish

#!/bin/bash
# An account has two passwords while one is rotated, and its sessions stay open.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has $node 'feature level [5-9]'
done
python_checks password_rotation.py
finish

#!/bin/bash
# A damaged database is isolated and replaced, and clients get right results meanwhile.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

DAMAGES=yes
for script in repair repair_leader; do
	make_cluster $script --nodes 3 --mysql-defaults
	for node in 1 2 3; do
		set_key "$node" raft balance no
	done
	must start all
	wait_for 60 log_has 1 'feature level [5-9]'
	python_checks $script.py
	must stop all --yes
done
finish

#!/bin/bash
# Sessions of drover proxy survive their node, or end in a way that their client notices.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_with() { # REQUEST_MS NAME [FLAG...]
	make_cluster "${@:2}" --nodes 3 --mysql-defaults
	for node in 1 2 3; do
		set_key "$node" listen anonymous_loopback yes
		set_key "$node" limits request_ms "$1"
		set_key "$node" raft balance no
	done
	must start all
	wait_for 60 log_has 1 'feature level [4-9]'
}

start_with 30000 secure --tls
python_checks proxy_sessions.py
must stop all --yes

start_with 3000 plain
python_checks proxy_outage.py
finish

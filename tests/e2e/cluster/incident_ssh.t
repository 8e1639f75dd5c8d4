#!/bin/bash
# The tasks of incident.sh on hosts that are reached over ssh, with three data groups.
# Needs: root sshd tmux mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/hosts.sh
. "$(dirname "$0")/../hosts/hosts.sh"
# shellcheck source=tests/e2e/cluster/incident.sh
. "$(dirname "$0")/incident.sh"

at_desk() {
	testbed run "$@"
}
my() {
	local port
	port=$(sed -n 's/^mysql *= .*:\([0-9]*\)$/\1/p' "$C/node$1/agent.ini")
	testbed on "$1" mariadb --no-defaults -h 127.0.0.1 -P "$port" -u root -psecret "${@:2}"
}
log_file() {
	echo "$WORK/$BED/host$1/node$1/droverd.log"
}

TESTBED_SHARDS=3 make_hosts 3 ssh
must deploy all
must_write "CREATE USER root PASSWORD 'secret' ROLE admin"
all_tasks

task
press 1
testbed unplug 1
sees 'a lost host is not a dead process' 'n1 +unreachable +host unreachable'
finish

#!/bin/bash
# The tasks of incident.sh on a cluster on this machine, and commands at the prompt.
# Needs: tmux mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/cluster/incident.sh
. "$(dirname "$0")/incident.sh"

at_desk() {
	"$@"
}
my() {
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root "${@:2}"
}
log_file() {
	echo "$C/node$1/droverd.log"
}

start_cluster c --nodes 3
all_tasks

confirmed() { # COMMAND
	task
	press :
	enter "$1"
	wait_for 40 shows confirm
	press y
}
confirmed 'user add ann --role reader'
holds 'a command without a dry run works at the prompt' \
	until_true 40 sql_gives reader "SELECT role FROM system.users WHERE name = 'ann'"
task
press :
enter 'user passwd ann'
wait_for 40 shows 'Password for ann'
enter secret
wait_for 40 shows Again
enter secret
holds 'so does one that asks for a password' \
	until_true 40 sql_gives 1 "SELECT has_password FROM system.users WHERE name = 'ann'"
wait_for 40 shows 'back in the console'
must fs create docs
confirmed 'fs drop docs'
holds 'and a subcommand' until_true 40 sql_gives 0 "SELECT count(*) FROM system.namespaces WHERE name = 'docs'"
task
press :
enter "sql \"CREATE USER bob IDENTIFIED BY 'hunter2'\""
holds 'and sql with a statement' until_true 40 sql_gives 1 "SELECT count(*) FROM system.users WHERE name = 'bob'"
wait_for 40 lacks 'sql .* \.\.\.'

wait_for 40 my 2 -e 'DO 1' -u bob -phunter2 2>/dev/null
background my 2 -e 'SELECT SLEEP(60)' -u bob -phunter2 >/dev/null 2>&1
press c
sees 'a session that sleeps is running' 'running +n2 .*SELECT SLEEP'
press q
wait_for 40 test -s "$XDG_STATE_HOME/drover/console_history"
unlike "$(<"$XDG_STATE_HOME/drover/console_history")" hunter2 'passwords are not saved in the history'
finish

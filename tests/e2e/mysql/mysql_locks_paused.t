#!/bin/bash
# A node that is paused until the others consider it dead loses its GET_LOCK locks, but not those that
# it takes afterwards.
# Needs: mariadb sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/mysql/mysql_locks.sh
. "$(dirname "$0")/mysql_locks.sh"

other=$((lives % 3 + 1))
m $other "SELECT GET_LOCK('kept', 0); DO SLEEP(600)" >"$WORK/kept" &
children+=($!)
wait_for 60 rows_are kept
# Only a node that has used locks lately looks for those of dead nodes.
is "$(m "$lives" "SELECT GET_LOCK('kept', 0), GET_LOCK('a', 0)")" $'0\t1' "a running node's lock holds"
kill -STOP "$(pid_of $other)"
holds "a paused node's rows go" until_true 60 rows_are ''
kill -CONT "$(pid_of $other)"
is "$(m $other "SELECT GET_LOCK('new', 0); DO SLEEP(8); SELECT IS_USED_LOCK('new') = CONNECTION_ID()")" $'1\n1' \
	'what it takes afterwards stays'

finish

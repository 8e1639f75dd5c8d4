#!/bin/bash
# What MySQL's GET_LOCK leaves when a node dies: nothing, and nobody else loses a lock for it.
# Needs: mariadb sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/mysql/mysql_locks.sh
. "$(dirname "$0")/mysql_locks.sh"

dies=$((lives % 3 + 1)) other=$((dies % 3 + 1))

# It is over before its node has told that it lives. Meanwhile another node looks for what dead ones
# have left, as it does when a session with a temporary table ends. Prints errors.
lock_briefly() {
	{
		echo 'LOCK TABLES brief WRITE;'
		sleep 0.1
		m $other 'CREATE TEMPORARY TABLE own (a INT)' >&2
		sleep 0.2
		echo 'UNLOCK TABLES;'
	} | mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * lives - 1)) -u root main 2>&1
}
m "$lives" 'CREATE TABLE brief (a INT)'
is "$(lock_briefly)" '' 'a table is locked for a moment'

m $dies "SELECT GET_LOCK('a', 0), GET_LOCK('b', 0), GET_LOCK('c', 0); DO SLEEP(600)" >"$WORK/dies" &
children+=($!)
m $other "SELECT GET_LOCK('kept', 0); DO SLEEP(600)" >"$WORK/kept" &
children+=($!)
holds 'each lock has a row' until_true 60 rows_are a,b,c,kept
kill -9 "$(pid_of $dies)"
holds "a dead node's rows go, though nobody asks for its locks" until_true 60 rows_are kept
is "$(m "$lives" "SELECT GET_LOCK('kept', 0), GET_LOCK('a', 0)")" $'0\t1' "a living node's lock stays"
is "$(lock_briefly)" '' 'nor is a node taken for dead that has locked a table for a moment, long ago and now'

finish

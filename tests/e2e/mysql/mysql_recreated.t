#!/bin/bash
# A database is dropped and created again in another data group, while a node lags. That node's plans for the old
# database must not run in the new one, although the log indexes of the two groups cannot be compared.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

at() { # NODE STATEMENTS
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N -e "$2" 2>&1
}

group_of() { # DATABASE
	at 1 "SELECT group_id FROM system.namespaces WHERE name = '$1'"
}

# Whether the plan seems too old or new enough depends on which group has the longer log.
lengthen_log() { # DATABASE
	at 1 "USE $1; CREATE TABLE filler (n INT); $(printf 'INSERT INTO filler VALUES (%d);' $(seq $((entries += 40))))"
}

create_in_other_group() { # DATABASE
	local old
	old=$(group_of "$1")
	at 1 "DROP DATABASE $1; CREATE DATABASE $1"
	[ "$(group_of "$1")" != "$old" ] || give_up 'the database gets another group'
}

writes_to_new() { # LONGER_LOG STATEMENTS
	local name=shop$((++round))
	at 1 "CREATE DATABASE $name"
	[ "$1" != old ] || lengthen_log "$name"
	at 2 "USE $name; CREATE TABLE t (price DECIMAL(5,0)); INSERT INTO t VALUES (1)"
	must fault add 'n1>n2' delay 1500ms types append --yes
	create_in_other_group "$name"
	[ "$1" != new ] || lengthen_log "$name"
	at 1 "CREATE TABLE $name.t (price DECIMAL(5,2))"
	is "$(at 2 "USE $name; $2")$(at 1 "SELECT price FROM $name.t")" 2.25 "the $1 group has the longer log: $2"
	must fault clear
}

entries=0 round=0
start_cluster c --nodes 2 --shards 2
must member demote n2 --yes
wait_for 60 log_has 2 'feature level [5-9]'
for longer in old new; do
	writes_to_new $longer 'INSERT INTO t VALUES (2.25)'
	writes_to_new $longer 'BEGIN; INSERT INTO t VALUES (2.25); COMMIT'
done
finish

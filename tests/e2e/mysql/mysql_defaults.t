#!/bin/bash
# --mysql-defaults, read consistency and lock timeouts of MySQL sessions, at a delayed follower too.
# Needs: mariadb curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

m() { # NODE SQL
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N -n main \
		-e "$2" 2>&1 | tr '\t\n' '  ' | sed 's/ $//'
}
shows() { # NODE VALUES [SQL]
	[ "$(m "$1" "${3:-} SELECT @@drover_read_consistency, @@wsrep_sync_wait,
		@@innodb_snapshot_isolation, @@innodb_lock_wait_timeout, @@lock_wait_timeout")" = "$2" ]
}
takes() { # LEAST_MS REGEX COMMAND...
	local begun=${EPOCHREALTIME/[.,]/}
	[[ $("${@:3}" 2>&1) =~ $2 ]] && ((${EPOCHREALTIME/[.,]/} - begun >= $1 * 1000))
}

make_cluster c --nodes 3 --replicas 1 --mysql-defaults
for n in 1 2 3 4; do
	set_key $n limits request_ms 3000
done
run_is 0 'the cluster starts' d up --mysql-defaults
for n in 1 2 3 4; do
	wait_for 60 log_has $n 'feature level [3-9]'
done
is "$(d config get mysql_defaults)" yes 'the setting is stored'
run_is 0 'the lock timeout is changed' d config set lock_wait_ms=2000
near=$(leader)
far=$((near % 3 + 1))
holds 'a voter follows both' until_true 60 shows $far 'linearizable 1 0 2 2'
holds 'a replica keeps session reads' until_true 60 shows 4 'session 0 0 2 2'
holds 'the alias sets the level' shows $far 'session 0 0 2 2' 'SET wsrep_sync_wait = 0;'
holds 'and the level the alias' shows $far 'stale 0 0 2 2' 'SET drover_read_consistency = STALE;'
holds 'DEFAULT restores the settings' shows $far 'linearizable 1 0 2 2' \
	'SET wsrep_sync_wait = 0, lock_wait_timeout = 9; SET wsrep_sync_wait = DEFAULT, lock_wait_timeout = DEFAULT;'
like "$(m $far 'SET drover_read_consistency = fast')" 'ERROR 1231' 'other levels are rejected'

sees() { # WRITE READ RESULT
	is "$(m "$near" "$1")$(m $far "$2")" "$3" "the follower sees $1"
}
m $far 'SHOW TABLES'
run_is 0 'a follower is delayed' d fault add "n$near:n$far" delay 60ms --yes
sees 'CREATE TABLE t (id INT PRIMARY KEY)' 'SELECT count(*) FROM t' 0
sees 'INSERT INTO t VALUES (1)' "PREPARE p FROM 'SELECT id FROM t'; EXECUTE p" 1
sees 'ALTER TABLE t ADD v INT DEFAULT 7' "PREPARE p FROM 'SELECT v FROM t'; EXECUTE p" 7
sees 'UPDATE t SET v = 8' 'SET @v = (SELECT v FROM t); SELECT @v' 8
sees 'CREATE TABLE u (a INT)' 'SHOW TABLES' 't u'
sees 'CREATE PROCEDURE p() SELECT 1' 'CALL p' 1
sees 'CREATE OR REPLACE PROCEDURE p() SELECT 2' 'CALL p' 2
like "$(m $far 'SELECT * FROM missing')" 'ERROR 1146' 'a missing table is still reported'
holds 'forwarded requests are delayed both ways' takes 350 '^$' m $far \
	'BEGIN; INSERT INTO u VALUES (1); INSERT INTO u VALUES (2); ROLLBACK'
run d heal

run_is 0 'the setting is removed' d config unset mysql_defaults
holds 'without a restart' until_true 60 shows $far 'session 0 1 2 2'

mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -n main \
	-e "BEGIN; UPDATE t SET v = 0; SELECT 'held'; DO SLEEP(60)" >"$WORK/holder" 2>&1 &
children+=($!)
wait_for 60 grep -qs held "$WORK/holder"
declare -A waiters
waits() { # WHAT LEAST_MS REGEX COMMAND...
	takes "${@:2}" &
	waiters[$1]=$!
}
write='UPDATE t SET v = 1'
for n in "$near" $far; do
	waits "n$n: the default" 2000 'ERROR 1205' m "$n" "$write"
	waits "n$n: 0" 0 'ERROR 1205' m "$n" "SET innodb_lock_wait_timeout = 0; $write"
	waits "n$n: above request_ms" 4000 'ERROR 1205' m "$n" "SET innodb_lock_wait_timeout = 4; $write"
	waits "n$n: in a transaction" 4000 'ERROR 1205' m "$n" "SET innodb_lock_wait_timeout = 4; BEGIN; $write"
	waits "n$n: DDL" 4000 'ERROR 1205' m "$n" 'SET lock_wait_timeout = 4; ALTER TABLE t ADD w INT'
	waits "n$n: HTTP" 2000 holds curl -s "127.0.0.1:$((base + 4 * n - 2))/v1/api/sql" -d "{\"sql\":\"$write\"}"
done
waits native 2000 holds d sql --timeout 3s -e "$write"
for what in "${!waiters[@]}"; do
	wait "${waiters[$what]}"
	is $? 0 "the lock timeout is waited: $what"
done

run_is 2 'another version than 8.4 is rejected' "$DROVER" init "$WORK/other" --mysql-compat 5.7
like "$err" 'use 8.4' 'with the remedy'
run_is 2 'up does not ignore --mysql-compat for a cluster without it' d up --mysql-compat 8.4
must config set mysql_compat=8.4
has_collation() { [ "$(m "$far" 'SELECT @@collation_server')" = utf8mb4_0900_ai_ci ]; }
holds 'mysql_compat includes mysql_defaults' until_true 60 has_collation

finish

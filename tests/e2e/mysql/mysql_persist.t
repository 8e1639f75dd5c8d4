#!/bin/bash
# SET PERSIST, and SET GLOBAL through a proxy, reach every node and outlast failovers, restarts and restores.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

my() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N -e "$1" 2>&1 | xargs; }
responds() { [ "$(my 'SELECT 1')" = 1 ]; }
variables() { d config list -o tsv | grep '^mysql\.' | cut -f 1-3 | xargs; }
rejects() { # REGEX ARGUMENT...
	run d config set "${@:2}"
	like "$code $err" "^2 .*$1" "config set rejects ${*:2}"
}

make_cluster c --nodes 3 --replicas 1 --mysql-compat 8.4
for node in 1 2 3; do
	set_key "$node" raft balance no
done
must start all
for node in 1 2 3 4; do
	wait_for 60 log_has "$node" 'feature level [5-9]'
done
python_checks persist.py
holds 'the events name the change' until_true 30 story_has 'set mysql.time_zone = \+02:00'

# --- drover config ---

is "$(my "RESET PERSIST; SET PERSIST time_zone = '+02:00', sql_mode = ''")" '' 'two values are stored'
is "$(variables)" 'mysql.sql_mode cluster mysql.time_zone +02:00 cluster' 'config list shows them'
is "$(d config get mysql.time_zone)" +02:00 'config get prints one'
run d config get mysql.wait_timeout
like "$code $err" '^1 .*stores no value' 'and fails for one that is not stored'
must config set MySQL.Wait_Timeout=777 mysql.long_query_time=0.5 mysql.transaction_isolation=read-committed slow_ms=777
ASK='SELECT @@time_zone, @@wait_timeout, @@long_query_time, @@tx_isolation, LENGTH(@@sql_mode)'
is "$(my "$ASK")" '+02:00 777 0.500000 READ-COMMITTED 0' 'config set changes variables, and keeps the others'
rejects 'Unknown or incorrect time zone' mysql.time_zone=Nowhere slow_ms=888
rejects 'Unknown system variable' mysql.nonsense=1
rejects 'Incorrect argument type' mysql.wait_timeout=soon
rejects 'has no effect' mysql.max_allowed_packet=2048
rejects "stored as 'transaction_isolation'" mysql.tx_isolation=SERIALIZABLE
rejects 'needs a value' mysql.time_zone
is "$(d config get slow_ms)" 777 'a rejected command stores nothing'
must config unset mysql.wait_timeout
WANTED='+02:00 28800 0.500000 READ-COMMITTED 0'
is "$(my "$ASK")" "$WANTED" 'config unset restores the default'

# --- restarts and restores ---

must backup "$WORK/backup/"
must stop all --yes
must start 1
wait_for 60 responds
is "$(my "$ASK")" "$WANTED" 'a node has the values after a restart, even without a quorum'
like "$(my 'SET PERSIST wait_timeout = 5')" 'ERROR 1290' 'where SET PERSIST fails'
must stop 1 --yes

start_cluster other --nodes 1 --mysql-compat 8.4
is "$(my 'SET PERSIST wait_timeout = 555; SELECT @@global.wait_timeout')" 555 'a new cluster stores a value at once'
must restore "$WORK/backup/" --settings --yes
is "$(my "$ASK")" "$WANTED" "a restore replaces the cluster's values with the backup's"
finish

#!/bin/bash
# Two Galera nodes as source and as target, with writes on both. SEED and KILLS are as in migrate_kills.t.
# Needs: galera pymysql
SERVER=mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

export TZ=UTC
group=$(free_base) || give_up 'no free ports for Galera'
[ "$EUID" != 0 ] || SERVER_USER=nobody # the state transfer's rsync does not run as root
start_galera_node() { # GROUP_PORT [FLAG...]
	start_server --wsrep-on=ON --wsrep-provider=/usr/lib/galera/libgalera_smm.so --innodb-autoinc-lock-mode=2 \
		--wsrep-node-address="127.0.0.1:$1" --wsrep-cluster-address="gcomm://127.0.0.1:$group" \
		--wsrep-provider-options="gmcast.listen_addr=tcp://127.0.0.1:$1;ist.recv_addr=127.0.0.1:$(($1 + 1))" \
		--wsrep-sst-receive-address="127.0.0.1:$(($1 + 2))" --event-scheduler=ON "${@:2}"
	wait_for 60 server_gives $'wsrep_local_state\t4' "SHOW STATUS LIKE 'wsrep_local_state'"
}
start_galera_node "$group" --wsrep-new-cluster
other_port=$SERVER_PORT other_url=$URL other_dir=$SERVER_DIR
start_galera_node $((group + 3)) --log-slave-updates
on_other() { SERVER_PORT=$other_port must_on_server "$1"; }
start_mysql_cluster 3

on_other 'CREATE DATABASE app; CREATE TABLE app.t(id INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO app.t VALUES()'
run_is 8 'a node without log_slave_updates is not followed' d import "$other_url/app" --follow
like "$out$err" log_slave_updates 'and the setting is named'

wait_for 60 server_gives 1 'SELECT COUNT(*) FROM app.t'
on_other "CREATE EVENT app.later ON SCHEDULE AT '2037-01-01' DO DO 1"
wait_for 60 server_gives 1 'SELECT COUNT(*) FROM information_schema.events'
run d import "$URL/app" --check
like "$out" 'app.later belongs to another server' "the other node's event is listed"
start_follower import app
wait_for 60 cluster_gives 1 'SELECT COUNT(*) FROM app.t'
on_other 'ALTER TABLE app.t ADD n INT; INSERT INTO app.t(n) VALUES(7)'
holds "the other node's changes arrive" until_true 60 cluster_gives 7 'SELECT SUM(n) FROM app.t'

must_on_server 'SET GLOBAL read_only = ON'
keep_writing() { until [ -e "$WORK/stop" ]; do on_port "$other_port" 'INSERT INTO app.t VALUES()'; done; }
background keep_writing
writer=$!
run_is 8 'there is no cutover while the other node writes' d import "$URL/app" --cutover --quiet-time 60s --timeout 2s
like "$err" 'writes are still arriving' 'and the error says so'
touch "$WORK/stop"
wait "$writer"
run_is 0 'but there is one afterwards' d import "$URL/app" --cutover --watch 0
wait_follower
is "$(on_cluster 'SELECT * FROM app.t')" "$(on_port "$other_port" 'SELECT * FROM app.t')" 'with all its rows'
on_other 'INSERT INTO app.t(n) VALUES(1)'
wait_for 60 server_gives 8 'SELECT SUM(n) FROM app.t'
run_is 7 'a later write on the other node is reported' d import "$URL/app" --cutover --watch 0
must_on_server 'SET GLOBAL read_only = OFF'

on_other "CREATE DATABASE jobs; CREATE EVENT jobs.job ON SCHEDULE AT '2037-01-01' DO DO 1"
enabled="SET wsrep_sync_wait = 1; SELECT status = 'ENABLED' FROM information_schema.events WHERE event_name = 'job'"
wait_for 60 server_gives 0 "$enabled"
must import "$URL/jobs"
on_other 'ALTER EVENT jobs.job ENABLE'
must_on_server "$enabled"
must import "$URL/jobs" --cutover --force --watch 0
must export "$URL/jobs"
is "$(on_port "$other_port" "$enabled") $(on_server "$enabled")" '0 0' "an export suspends the other node's event"
must export "$URL/jobs" --cutover --watch 0
is "$(on_port "$other_port" "$enabled") $(on_server "$enabled")" '0 1' 'and its cutover enables it on one node'

zoned='SELECT UNIX_TIMESTAMP(at) FROM app.t LIMIT 1'
on_other "SET time_zone = '+01:00'; ALTER TABLE app.t ADD at TIMESTAMP DEFAULT '1970-01-02'"
is "$(on_port "$other_port" "$zoned") $(on_server "SET wsrep_sync_wait = 1; $zoned")" '82800 86400' \
	"Galera's own nodes diverge after a schema change in another time zone"
run d export "$URL/app" --check
like "$out" 'ignore the time zone' 'so an export warns of that'
export SCHEMA_TIME_ZONE=+00:00
export SCHEMA_TIME_DIGITS=0 # they also diverge in the microseconds of a new column's CURRENT_TIMESTAMP

: "${SEED:=$DEFAULT_SEED}"
/usr/bin/python3 -B "$ROOT/tests/e2e/migrate/migration" "$DROVER" "$C/cluster.ini" "$base" "$SEED" "${KILLS:-20}" \
	"$SERVER_DIR,$other_dir" 2>&1 | sed -u 's/^/# /'
is "${PIPESTATUS[0]}" 0 "SEED=$SEED: an application that writes on both nodes moves in and back"
finish

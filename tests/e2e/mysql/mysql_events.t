#!/bin/bash
# Scheduled events: their statements, privileges, restores and faults. The results in clients/events.txt were
# recorded from MySQL 8.4.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

m() { mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root -N -e "$1" 2>&1; }
gives() { [ "$(m "$2")" = "$1" ]; }

make_cluster c --nodes 3 --replicas 1 --mysql-compat 8.4
must up --mysql-compat 8.4
for node in 1 2 3 4; do
	wait_for 60 log_has "$node" 'feature level [4-9]'
done
cases=$ROOT/tests/e2e/clients/events.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 4 * $(follower) - 1)) "$cases" 2>&1 |
	diff "$cases" -)" '' "the results are MySQL's"
python_checks events.py
verify_ok 'the nodes hold the same'

must backup "$WORK/backup/"
must kill all --yes
run "$DROVERD" recover -c "$C/node1/agent.ini" --force-new-cluster --yes
like "$out" 'SET GLOBAL event_scheduler = ON' 'a recovery says how to resume events'
must start n1
holds 'and turns the scheduler off' until_true 60 gives OFF 'SELECT @@event_scheduler'
must kill n1 --yes

make_cluster rebuilt --nodes 1 --mysql-compat 8.4
run_is 0 'the cluster is rebuilt' d restore "$WORK/backup/"
like "$err" 'ALTER EVENT .main...tick. ENABLE' 'a rebuild says how to enable the events'
like "$(m "SHOW EVENTS FROM main LIKE 'tick'")" REPLICA_SIDE_DISABLED 'which are disabled'
holds 'and unknown to the scheduler' sql_gives 0 'SELECT count(*) FROM system.scheduled_events'
is "$(m 'DELETE FROM main.log; ALTER EVENT main.tick ENABLE')" '' 'one is enabled'
holds 'and runs' until_true 60 gives tick 'SELECT DISTINCT what FROM main.log'
finish

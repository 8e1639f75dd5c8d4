#!/bin/bash
# The role proxy, what a proxy sees of failing nodes, its metrics, and its line in `drover status`.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/proxy/proxy_watch.sh
. "$(dirname "$0")/proxy_watch.sh"

READY='n1=ready n2=ready n3=ready'
start_cluster c --nodes 3 --replicas 1
must config set raft.balance=no
add_proxy proxy

# --- the role ---

as_web() {
	timeout 120 "$DROVER" -c "$C/web.ini" "$@"
}

for command in 'sql -e VALUES(1)' 'user list' 'user add web --role admin' 'member list' 'wal 1' "backup $WORK/copy.db" status; do
	# shellcheck disable=SC2086 # a list of words
	run as_web $command
	like "$code $(paste -s <<<"$out $err")" '^[1-8] .*has the role proxy' "the role cannot run: $command"
done
for statement in "CREATE USER web PASSWORD 'web-password' ROLE admin" "ALTER USER web PASSWORD 'web-password'" \
	'ALTER USER web ROLE admin' 'GRANT writer ON main TO web' 'GRANT ALL ON *.* TO web'; do
	run d sql -e "$statement"
	like "$code $err" '^8 .*has the role proxy' "refused: $statement"
done
run_is 2 'it is not for passwords' d user add other --role proxy --password
run_is 2 'or namespaces' d user grant app main proxy
run_is 8 'an account with a password cannot get it' d user add app --role proxy
must user add former
must user grant former main writer
must user add former --role proxy
must user export "$WORK/users.sql"
like_without "$(<"$WORK/users.sql")" "'app'" 'web|former' 'an export has no proxies'
must backup "$WORK/backup/"
must user drop former --yes
must restore "$WORK/backup" --users --yes
holds 'a restore keeps the role, without earlier grants' until_true 60 \
	sql_gives proxy "SELECT role || grants FROM system.users WHERE name = 'former'"

# --- the nodes' states ---

run d status -o json
like_without "$out" '"nodes"' proxies 'status has no proxies before one runs'
sed -i "s/^rpc = .*:$((base + 9))$/rpc = 127.0.0.1:$((base + 37))/" "$C/web.ini"
holds "the proxy's file has an outdated address" grep -q ":$((base + 37))" "$C/web.ini"
start_proxy
sees "$READY" 'the proxy sees the voters, and no replica'
serves 'it serves clients'
holds 'and counts them' has_metric 'accepted_total 1'
like "$(page /health -i)" '^HTTP/1.1 200' '/health is good'
like "$(page /other -i)" '^HTTP/1.1 404' 'there are no other pages'
like "$(page /metrics -i -X POST)" '^HTTP/1.1 405' 'or methods'

must transfer 1
holds 'it knows the leader' until_true 60 has_metric 'node_leads\{member="n1"\} 1'
must fault add 3 disk-full --for 10m --yes
sees 'n1=ready n2=ready n3=behind' 'a node with a full disk is behind'
must heal
must fault add 3 fsync-stall 5000 --for 10m --yes
must_write 'INSERT INTO t VALUES (3)'
sees 'n1=ready n2=ready n3=hung' 'a node with a stalled disk is hung'
must heal
sees "$READY" 'until it has caught up'
must partition isolate 1 --for 10m --yes
sees 'n1=leaderless n2=ready n3=ready' 'a leader that is cut off is leaderless'
holds 'and leads nothing' has_metric 'node_leads\{member="n1"\} 0'
must heal
kill -STOP "$(pid_of 2)"
sees 'n1=ready n2=silent n3=ready' 'a frozen node is silent'
kill -KILL "$(pid_of 2)" "$(pid_of 3)"
sees 'n1=leaderless n2=down n3=down' 'killed nodes are down'
holds 'which is logged' proxy_logs 'warn +proxy n3 is down: '
like "$(page /health -i)" '^HTTP/1.1 503' '/health fails without a quorum'
# The new reason is logged even after a refused connection, which has the same error code.
stop_proxy
start_proxy
set_key 3 listen mysql off
must start 2 3
sees 'n1=ready n2=ready n3=down' 'a restarted node is found, unless it has no MySQL port'
holds 'which is explained' until_true 60 proxy_logs 'n3 is down: it does not serve MySQL'

# --- status ---

has_a_client() {
	run d status
	grep -Eq "^web +up +$HOSTNAME +[0-9][^ ]+ +1 +127.0.0.1:$((base + 38))" <<<"$out"
}

kill -KILL "$proxy"
wait "$proxy" 2>/dev/null
holds 'a killed proxy is silent' until_true 60 status_lists web=silent
like "$(d status)" 'proxy web has not reported for' 'with a warning'
start_proxy
holds 'its successor replaces it' until_true 60 status_lists web=up
begin
holds 'the table has host, version, clients and address' until_true 60 has_a_client
kill "$proxy"
holds 'a drain is shown' until_true 60 status_lists web=draining
holds 'and closes the metrics port' until_true 60 exits_with 7 page /health
commits 'the last client finishes'
holds 'the proxy ends' wait "$proxy"
holds 'and leaves the status' until_true 60 status_lists ''
start_proxy
stop_proxy
holds 'also if it had nothing to drain' until_true 60 status_lists ''

start_proxy
must user drop web --yes
sees 'n1=down n2=down n3=down' 'dropping its user cuts a proxy off'
holds 'and removes it from the status' until_true 60 status_lists ''
stop_proxy
run as_web proxy --listen "127.0.0.1:$((base + 38))"
like "$code $(tail -n 1 <<<"$err")" '^8 .*as user web.*does not know our key' 'it cannot start again'
finish

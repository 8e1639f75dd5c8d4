#!/bin/bash
# The process of a proxy: its flags, draining, and replacing it by hand.
# Needs: mariadb pymysql curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/proxy/proxy_install.sh
. "$(dirname "$0")/proxy_install.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 1
add_web_user
must_write 'CREATE TABLE t(x)'
port=$((base + 20)) metrics=$((base + 21)) socket=$WORK/mysql.sock

use_program() { # PATH
	ln -sf "$1" "$WORK/drover"
}
start_proxy() { # FLAG...
	background "$WORK/drover" -c "$C/cluster.ini" proxy --pid-file "$WORK/pid" "$@" 2>"$WORK/proxy.log"
	pid=$!
	wait_for 60 grep -q "ready on .* pid $pid" "$WORK/proxy.log"
}
# Further statements go to descriptor 7.
open_transaction() {
	: >"$WORK/session"
	exec 7> >(client "$socket" >"$WORK/session" 2>&1)
	echo "BEGIN; INSERT INTO t VALUES(1); SELECT 'open';" >&7
	wait_for 60 grep -qx open "$WORK/session"
}
commits() {
	echo "COMMIT; SELECT 'committed';" >&7
	exec 7>&-
	until_true 60 grep -qx committed "$WORK/session"
}
rejects() { # REGEX FLAG...
	run d proxy "${@:2}"
	like "$code $err" "$1" "proxy ${*:2} is rejected"
}

rejects '^2 .*--insecure' --listen "0.0.0.0:$port"
rejects '^2 .*HOST:PORT' --listen "$port"
rejects '^2 .*both off' --listen off
rejects '^2 .*at most 1h' --socket "$socket" --drain 2h
rejects '^1 .*in use' --socket "$socket" --metrics "127.0.0.1:$base"
holds 'and leaves no socket' test ! -e "$socket"
rejects '^8 .*not a list of members' --socket "$socket" --members "$C/cluster.ini"
rejects '^5 .*cannot connect' check --socket "$socket"
rejects '^5 .*not a proxy' check --listen "127.0.0.1:$((base + 3))"
rejects '^1 .*not a proxy' reload "$(pid_of 1)"

use_program "$DROVER"
ulimit -Sn 512
start_proxy --listen "127.0.0.1:$port" --socket "$socket" --metrics "127.0.0.1:$metrics" --drain 10m
like "$(<"/proc/$pid/limits")" "open files +$(ulimit -Hn) " 'it raises its limit of descriptors'
holds 'it saves the members' until_true 60 test -s "$C/c.members"
rejects '^1 .*another process listens' --socket "$socket"
run_is 0 'proxy check' d proxy check --listen "127.0.0.1:$port" --socket "$socket"

# --- replacing ---

start_load "$port" "$socket"
reload_fails() { # REGEX NAME
	run d proxy reload "$pid"
	like "$code $(<"$WORK/pid") $err" "^1 $pid .*not replaced.*$1" "$2"
}
use_program "$WORK/missing"
reload_fails 'cannot run' 'a missing program replaces nothing'
use_program /bin/false
reload_fails 'exited before' 'nor does one that exits'
if [ -n "${THOROUGH:-}" ]; then
	printf '#!/bin/sh\necho $$ >%s/hung\nexec sleep 100\n' "$WORK" >"$WORK/hang"
	chmod +x "$WORK/hang"
	use_program "$WORK/hang"
	reload_fails 'not ready' 'or hangs'
	holds 'which is killed' until_true 30 is_gone "$(<"$WORK/hung")"
fi
use_program "$DROVER"
mv "$C/keys/admin.key" "$WORK"
reload_fails admin.key 'the error of a successor is reported'
mv "$WORK/admin.key" "$C/keys"

new_program
use_program "$WORK/new/drover"
open_transaction
run_is 0 'a new program replaces it' d proxy reload "$pid"
holds 'and runs' test "/proc/$(<"$WORK/pid")/exe" -ef "$WORK/new/drover"
rejects '^1 .*draining' reload "$pid"
holds 'the old process finishes a transaction' commits
run_is 0 'and exits' wait "$pid"
for _ in 1 2 3 4 5 6 7 8 9 10; do
	must proxy reload "$(<"$WORK/pid")"
done
load_ok 'no connection has failed'
run_is 0 'the metrics are passed on too' curl -fsS --noproxy '*' "http://127.0.0.1:$metrics/metrics"

# --- draining ---

pid=$(<"$WORK/pid")
open_transaction
kill "$pid"
holds 'after SIGTERM it accepts no client' until_true 60 exits_with 5 d proxy check --listen "127.0.0.1:$port"
holds 'but finishes a transaction' commits
holds 'and exits' until_true 60 is_gone "$pid"
holds 'without its socket and pid file' test ! -e "$socket" -a ! -e "$WORK/pid"

start_proxy --socket "$socket" --drain 10m
open_transaction
kill -INT "$pid"
wait_for 60 grep -q draining "$WORK/proxy.log"
kill -INT "$pid"
run_is 1 'a second signal ends it at once' wait "$pid"
exec 7>&-

start_proxy --socket "$socket" --drain 200ms
open_transaction
kill "$pid"
holds 'so does the time limit' until_true 20 is_gone "$pid"
exec 7>&-

start_proxy --socket "$socket"
printf '#!/bin/sh\nkill %s\nexec "%s" "$@"\n' "$pid" "$DROVER" >"$WORK/stopper"
chmod +x "$WORK/stopper"
use_program "$WORK/stopper"
must proxy reload "$pid"
holds 'SIGTERM during a reload stops the successor too' until_true 60 test ! -e "$socket"
holds 'only the committed rows exist' sql_gives 2 'SELECT count(*) FROM t'

# --- passing connections on ---

must stop all --yes
start_cluster secure --nodes 1 --tls --mysql-defaults
wait_for 60 log_has 1 'feature level [4-9]'
python_checks proxy_transfer.py
finish

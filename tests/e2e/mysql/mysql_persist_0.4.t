#!/bin/bash
# Beside the previous release, nothing claims to have changed a variable for the whole cluster.
# Needs: 0.4.0 mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'
old() { DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd "$@"; }
my() { mariadb --no-defaults -u boss -ppw -N "${@:2}" -e "$1" 2>&1; }
on_node() { my "$2" --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)); }
on_proxy() { my "$1" -S "$WORK/proxy.sock"; }
proxy_is_at_n1() { [ "$(on_proxy 'SELECT @@hostname')" = n1 ]; }
upgrade() { # NODE
	must stop "$1" --yes
	must start "$1"
	wait_health healthy || give_up 'the cluster becomes healthy'
}

old make_cluster c --nodes 2
set_key 1 raft balance no
set_key 2 raft balance no
old must start all
wait_for 60 log_has 1 'feature level 4'
must_write "CREATE USER boss PASSWORD 'pw' ROLE admin"
upgrade 1
must transfer 1
background "$DROVER" -c "$C/cluster.ini" proxy --socket "$WORK/proxy.sock" 2>"$WORK/proxy.log"
proxy=$!
wait_for 60 proxy_is_at_n1

like "$(on_node 1 'SET PERSIST wait_timeout = 5')" 'ERROR 1235 .* n2 runs an older version' 'SET PERSIST fails'
like "$(on_node 1 'RESET PERSIST')" 'ERROR 1235 ' 'as does RESET PERSIST'
is "$(on_node 1 'SELECT @@wait_timeout')" 28800 'without an effect'
run d config set mysql.wait_timeout=5
like "$code $err" '^(1|2) .* upgrade' 'and drover config'
like "$(on_proxy 'SET GLOBAL wait_timeout = 6; SHOW WARNINGS')" 'Only node n1 .* feature level 5' \
	'SET GLOBAL through a proxy warns'
is "$(on_node 1 'SELECT @@wait_timeout') $(on_node 2 'SELECT @@wait_timeout')" '6 28800' 'and works as before'

upgrade 2
wait_for 60 log_has 2 'feature level [5-9]'
is "$(on_node 2 'SET PERSIST wait_timeout = 7; SHOW WARNINGS')" '' 'after the upgrade, SET PERSIST succeeds'
run_is 0 "0.4.0's command line changes a setting" old d config set slow_ms=777
is "$(on_node 1 'SELECT @@wait_timeout')" 7 'and keeps the variable'
kill "$proxy"
finish

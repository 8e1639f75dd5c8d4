#!/bin/bash
# A proxy routes to the nodes of a release that knows nothing of proxies, with and without TLS, and follows
# their upgrade. The release is 0.3.0, unless RELEASE is 0.2.0.
# Needs: long curl mariadb 0.3.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/proxy/proxy_watch.sh
. "$(dirname "$0")/proxy_watch.sh"
# shellcheck source=tests/e2e/releases/upgrade.sh
. "$(dirname "$0")/../releases/upgrade.sh"

[ "$RELEASE" = 0.2.0 ] || RELEASE=0.3.0
OLD=$("$ROOT/scripts/released" "$RELEASE") || give_up "release $RELEASE is built"
READY='n1=ready n2=ready n3=ready'

follows_upgrade() { # NAME [FLAG...]
	local node MEMBERS=$WORK/$1.members
	DROVER=$OLD/drover STATISTICS=yes make_cluster "$@" --nodes 3
	for node in 1 2 3; do
		set_key "$node" listen anonymous_loopback yes
	done
	DROVER_AGENT=$OLD/droverd must start all
	wait_for 60 has_health healthy
	run d user add web --role proxy
	like "$code $err" '^[1-8] .*needs feature level 4' "$1: the release has no role proxy"
	add_proxy reader
	PROXY_TLS=yes start_proxy
	sees "$READY" "$1: a reader's proxy sees the old nodes"
	holds "$1: and warns that it only routes" proxy_logs 'connections end with their node'
	is "$(my 1 'SELECT 1')" 1 "$1: they admit local clients without a password"
	like "$(client -u root -e 'SELECT 1')" '^ERROR 1045.*needs a password' \
		"$1: but not the proxy's"
	serves "$1: the proxy routes"
	like "$(app --ssl -e status)" 'Cipher in use' "$1: also a client with TLS"
	like "$(client -u app -pwrong -e 'SELECT 1')" '^ERROR 1045' "$1: a wrong password is refused"
	must transfer 1
	must kill 1 --yes
	sees 'n1=down n2=ready n3=ready' "$1: the leader is killed"
	serves "$1: new clients reach another node"

	must start 1
	wait_for 60 has_health healthy
	holds "$1: the first upgraded node gets the proxy's report" until_true 60 status_lists web=up
	must transfer 1
	run d user add web --role proxy
	like "$code $err" '^[1-8] .*role proxy.*n[23]' "$1: the role waits for the others"
	for node in 2 3; do
		serves "$1: clients are served before the upgrade of n$node"
		restart_with "$NEW" "$node"
	done
	for node in 1 2 3; do
		wait_for 60 log_has $node 'feature level [4-9]'
	done
	run_is 0 "$1: the running proxy gets its role" d user add web --role proxy
	sees "$READY" "$1: it sees the upgraded nodes"
	is "$(app <<<"SET @x = 7;
system kill -KILL $(pid_of "$(leader)")
SELECT @x;")" 7 "$1: and sessions now survive their node"
	stop_proxy
	must stop all --yes
}

follows_upgrade plain
follows_upgrade tls --tls
finish

#!/bin/bash
# A cluster of containers: made by the release's image and by Compose, taken over by drover, upgraded one
# by one, and then killed, paused and cut off from its network under load, of which nothing may be lost.
# drover cannot read the engine's messages here, so it works whatever their wording.
# Needs: containers compose 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/containers.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"
containers
released_image "$RELEASE"
foreign_engine "$ENGINE"

container() { # NODE
	echo "$(basename "$C")-n$1"
}
state() { # NODE
	engine inspect --format '{{.State.Status}}' "$(container "$1")"
}
# A container that has ended is "stopped" until podman has cleaned up after it.
has_exited() { # NODE...
	local node
	for node; do
		[ "$(state "$node")" = exited ] || return 1
	done
}
# With another address after a restart, this machine's ARP cache could hide the node for a minute.
has_fixed_mac() { # NODE NAME
	local ip
	ip=$(sed -n "/^\[node $1\]/,/^peer/s/^peer = \(.*\):.*/\1/p" "$C/cluster.ini")
	# shellcheck disable=SC2086 # four numbers
	is "$(engine exec "$(container "$1")" sh -c 'cat /sys/class/net/eth*/address')" \
		"$(printf '02:42:%02x:%02x:%02x:%02x' ${ip//./ })" "$2"
}
status_says() { # REGEX
	run d status
	grep -Eq -- "$1" <<<"$out"
}

# --- Compose ---

STATISTICS=yes make_cluster boxes --containers --image "localhost/drover:$RELEASE"
docker_socket
run_is 0 'docker-compose starts the file as drover has written it' \
	docker-compose --project-directory "$C" -f "$C/compose.yaml" up -d
holds 'and the nodes are a cluster' wait_health healthy
is "$(engine exec "$(container 1)" id -u)" 10001 'whose agents are not root'
is "$(grep -c '^    mac_address: "02:42:0a:' "$C/compose.yaml")" 3 'the file gives them MAC addresses'
# podman ignores those, so they change with the upgrade. Let this network's ARP entries expire soon.
if [ "$ENGINE" = podman ]; then
	bridge=$(podman network inspect --format '{{.NetworkInterface}}' boxes)
	ip ntable change name arp_cache dev "$bridge" base_reachable 2000 delay_probe 1000 || give_up 'the bridge is tuned'
fi
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY); INSERT INTO t VALUES(1), (2), (3)'

# --- the release's image gives way to this version's ---

run_is 0 'they get a new image, one after the other' d upgrade all --rolling --image localhost/drover:latest
run d status -o json
is "$(j 'join " ", map { $_->{version} } @{$_->{nodes}}')" \
	"$(for _ in 1 2 3; do "$DROVER" --version | sed 's/.* //'; done | xargs)" 'and run this version'
holds 'which has all the rows' sql_gives 3 'SELECT count(*) FROM t'
is "$(grep -c 'drover:latest' "$C/compose.yaml")" 3 'Compose will start the new one, too'

# --- verbs and faults, under load ---

start_stress --rate 200 --concurrency 4
run_is 0 'a container is killed' d kill 2
holds 'and stays down' until_true 60 has_exited 2
run_is 0 'another one is paused' d pause 3 --yes
is "$(state 3)" paused 'with all that is in it'
run_is 0 'it goes on' d resume 3
run_is 0 'and the first one is started' d start 2
has_fixed_mac 2 'with the MAC address that it had'
holds 'all is well' wait_health healthy

engine network disconnect "$(basename "$C")" "$(container 1)"
holds 'one is cut off from the network, and status says so' until_true 60 status_says \
	"n1: its container is running but disconnected from network boxes, or has the wrong address there; 'drover heal n1'"
run_is 3 'verify misses it' d verify --timeout 3s
like_without "$out" "n1 .*disconnected.*'drover heal n1'" TLS 'and suggests heal too'
run_is 0 'which connects it again' d heal n1
has_fixed_mac 1 'with the MAC address that it had'
holds 'all is well again' wait_health healthy
run_is 0 'they are restarted without an interruption' d restart --rolling all
stop_stress 'through these faults'
verify_ok 'and all nodes hold the same'

# Another name of the same image: the release would refuse the upgraded data before the question.
run_is 8 'an upgrade that costs the quorum asks' d upgrade all --image localhost/drover
is "$(grep -c 'drover:latest' "$C/cluster.ini")" 3 'and without an answer changes nothing'

# --- what else is done to nodes ---

run_is 0 'a shell in a container' d shell 1 -- drover --version
like "$out" '^drover ' 'has drover'
run d logs n2 -n 100000
like "$out" 'SIGTERM: stopping' 'logs go back to before the last start'
run_is 0 'a fourth node comes in' d member add n4
holds 'and is one of them' until_true 60 status_says 'all 4 nodes are up'
run_is 0 'and leaves' d member remove n4 --yes
is "$(engine ps --all --quiet | wc -l)" 3 'without leaving a container'

is "$(engine ps --quiet --filter label=com.docker.compose.version | wc -l)" 3 'all have the label that Compose 1 needs'
if [ "$ENGINE" = docker ]; then
	run_is 0 'docker-compose takes the containers over' docker-compose -f "$C/compose.yaml" up -d
	is "$(engine ps --quiet --filter label=com.docker.compose.config-hash=drover)" '' 'by recreating them'
	holds 'with their data' until_true 120 sql_gives 3 'SELECT count(*) FROM t'
fi

# --- what is in the way ---

run_is 0 'all are stopped' d stop all --yes
holds 'and stay so' until_true 60 has_exited 1 2 3
background perl -MIO::Socket -e '$| = 1; my $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1",
	LocalPort => shift, Listen => 1, ReuseAddr => 1) or die; print "ready\n"; sleep' "$((base + 2))" >"$WORK/listens"
wait_for 20 test -s "$WORK/listens"
run d start 1
is "$code" 1 'a port that somebody else has'
like "$out$err" "127.0.0.1:$((base + 2)) is in use on this machine" 'is named'
kill "${children[-1]}"
run d upgrade 1 --image localhost/debian:12 --yes
like "$code $err" '^2 .*localhost/debian:12 does not contain droverd' 'an image of something else changes nothing'
run d upgrade 1 --image localhost/nothing:1 --yes
like "$code $err" "^1 .*image localhost/nothing:1 not found; build it with 'make image'" 'nor does one that is not there'
mkdir "$WORK/other"
run "$DROVER" init "$WORK/other/boxes" --containers --base-port "$base"
run "$DROVER" -c "$WORK/other/boxes/cluster.ini" up
like "$code $err" "^1 .*container boxes-n1 already exists and belongs to the cluster in $C/node1" 'a second cluster of the same name leaves the first alone'
run env DROVER_ENGINE=nothing "$DROVER" -c "$C/cluster.ini" up
is "$(wc -l <<<"$err")" 1 'without an engine there is one line'
like "$code $err" '^1 .*nothing is not installed' 'that says so'

run_is 0 'clean' d clean --yes
is "$(engine ps --all --quiet | wc -l)" 0 'leaves no container'
like_without "$(engine network ls)" NAME boxes 'and no network'
is "$(find "$C"/node[123] -printf '%U\n' | sort -u)" 10001 "all files belong to the containers' user"
if [ "$ENGINE" = docker ]; then
	run_is 0 'so docker-compose starts an empty cluster' docker-compose -f "$C/compose.yaml" up -d
	holds 'which is healthy' wait_health healthy
fi
finish

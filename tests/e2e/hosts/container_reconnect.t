#!/bin/bash
# After `network disconnect`, a plain `network connect` brings nodes back, although with other addresses.
# compose_v2.t shows the same for the newer Compose, and container_cluster.t a network without DNS.
# Needs: long containers compose mariadb 0.3.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/containers.sh"
# shellcheck source=tests/e2e/proxy/proxy_install.sh
. "$(dirname "$0")/../proxy/proxy_install.sh"
NETWORK=netavark containers
released_image 0.3.0
docker_socket

start_cluster shop --containers --tls --image localhost/drover:latest
add_web_user
port=$((base + 20))
must proxy install --container --listen "127.0.0.1:$port"

move_containers shop shop-n3 shop-n1 shop-n2
holds 'nodes with TLS find each other when all have new addresses' all_replicate
holds 'and the proxy finds them' until_true 60 serves "$port"
exits_with 0 engine restart shop-n1 || give_up 'a container is restarted'
holds 'the engine can restart such a container' all_replicate
like "$(engine run --rm --network shop localhost/debian:12 cat /etc/hosts)" '^10\.201\.[0-9]+\.1(2[89]|[3-8][0-9]|9[01])\s' \
	'an application gets an address that no node or proxy can have'
run_is 0 'a new member finds them' d member add extra
run_is 1 'no node accepts unencrypted clients' grep '^insecure = yes' "$C"/node*/agent.ini
move_containers shop shop-extra
write_after_fault 'CREATE TABLE IF NOT EXISTS later(x)'
holds 'and is found' until_true 60 sql_gives 0 'SELECT count(*) FROM later' --read stale extra
wait_health healthy || give_up 'the cluster becomes healthy'
must member remove extra --yes
must heal n1 # otherwise Docker would give it the same dynamic address again
move_containers shop shop-n1
holds 'a node works at another address' all_replicate
engine network disconnect shop shop-n3
run_is 5 'heal cannot reach a disconnected node' d heal n1
like "$err" '^n1 works at another address' 'and leaves the other alone while the quorum depends on it'
run_is 0 'heal for all nodes' d heal
like "$(head -n 1 <<<"$err")" '^n3 is reconnected' 'begins with the one that is disconnected'
holds 'and all work again' all_replicate
move_containers shop shop-n2
holds 'also after another has moved' all_replicate
must partition isolate n2
holds 'a partition takes effect' wait_health degraded
must heal
holds 'and heal ends it' all_replicate
like "$(address_of shop-n2)" '\.12$' 'with the configured address'

exits_with 0 docker-compose -f "$C/compose.yaml" down || give_up 'Compose removes the containers'
run_is 0 'Compose 1 creates the containers' docker-compose -f "$C/compose.yaml" up -d
wait_health healthy || give_up 'the cluster becomes healthy'
move_containers shop shop-n2 shop-n3 shop-n1
holds 'they find each other too' all_replicate
holds 'and so does their proxy' until_true 60 serves "$port"
verify_ok 'all nodes hold the same'
must clean --yes

# --- a cluster that a release created ---

status_suggests_heal() {
	run d status
	grep -q "n2: .*wrong address.*'drover heal n2'" <<<"$out"
}

released=$("$ROOT/scripts/released" 0.3.0)/drover
DROVER=$released STATISTICS=yes make_cluster old --containers --image localhost/drover:0.3.0
# This creates the network. 0.3.0 needs a Docker client that is as old as the engine.
PATH=/usr/bin:$PATH DROVER=$released must start all
wait_health healthy || give_up 'the cluster becomes healthy'
sed -Ei '/^\[listen\]/,/^\[tls\]/s/^(peer|rpc) = [0-9.]+/\1 = 0.0.0.0/' "$C/node1/agent.ini"
run_is 0 'it is upgraded' d upgrade all --rolling --image localhost/drover:latest
like "$err" 'warning: while n1 is down, another container' 'with a warning about its network'
move_containers old old-n1
holds 'an upgraded node rejoins if it listens as the manual says' all_replicate
move_containers old old-n2
holds 'for another one, status suggests heal' until_true 60 status_suggests_heal
must heal n2
holds 'which brings it back' all_replicate
must stop all --yes
exits_with 0 engine rm old-n1 old-n2 old-n3 || give_up 'the containers are removed'
exits_with 0 engine network rm old || give_up 'the network is removed'
run_is 0 'the network is recreated as the warning says' d up
unlike "$err" 'another container' 'which ends the warning'
holds 'and keeps the data' sql_gives 0 "SELECT count(*) FROM probe_$probes"
finish

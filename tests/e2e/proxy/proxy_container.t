#!/bin/bash
# A proxy beside a cluster's containers, run by drover and by Compose.
# Needs: long containers compose mariadb curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/../hosts/containers.sh"
# shellcheck source=tests/e2e/proxy/proxy_install.sh
. "$(dirname "$0")/proxy_install.sh"
NETWORK=netavark containers
docker_socket

start_cluster shop --containers --tls --image localhost/drover:latest
add_web_user
port=$((base + 20))

inspect() { # FIELD
	engine inspect --format "{{.$1}}" shop-proxy
}
is_healthy() {
	[ "$ENGINE" = docker ] || run podman healthcheck run shop-proxy
	[ "$(inspect State.Health.Status)" = healthy ]
}
reachable_by_name() {
	exits_with 0 engine exec shop-proxy drover proxy check --listen proxy:3306
}

before=$(<"$C/compose.yaml")
run_is 0 'proxy install --container' d proxy install --container --listen "127.0.0.1:$port"
holds 'serves' serves "$port"
is "$(engine port shop-proxy)" "3306/tcp -> 127.0.0.1:$port" 'on loopback only'
holds 'and as proxy:3306 in the network' reachable_by_name
holds 'its health check passes' until_true 60 is_healthy
run engine exec shop-proxy drover proxy reload 1
like "$code $err" '^1 .*replace the container' 'a reload, which would end the container, is refused'
id=$(inspect Id)
must proxy install --container
is "$(inspect Id)" "$id" 'repeating it keeps the container'
run_is 1 'a port in use is rejected' d proxy install --container --listen "127.0.0.1:$((base + 1))"
holds 'and the previous one serves' serves "$port"
must proxy install --container --metrics "127.0.0.1:$((port + 1))"
must key rotate proxy
must kill leader
holds 'it serves with a new key, and without the leader' until_true 60 serves "$port"
must up

id=$(inspect Id)
run_is 2 'an image without drover is rejected' d upgrade proxy --image localhost/debian:12
is "$(inspect Id)" "$id" 'before the proxy is stopped'
mkdir "$WORK/next"
printf 'FROM localhost/drover:latest\nLABEL next=1\n' >"$WORK/next/Dockerfile"
exits_with 0 engine build -t localhost/drover:next "$WORK/next" || give_up 'another image is built'
run_is 0 'upgrade all' d upgrade --rolling all --image localhost/drover:next
is "$(inspect Config.Image) $(cat "$C"/{cluster.ini,compose.yaml} | grep -c drover:next)" 'localhost/drover:next 8' \
	'includes the proxy'

run_is 0 'Compose removes the containers' docker-compose -f "$C/compose.yaml" down
is "$(engine ps --all --quiet)" '' "also the proxy's"
run_is 0 'and creates them' docker-compose -f "$C/compose.yaml" up -d
holds 'its proxy serves' until_true 60 serves "$port"
holds 'also by name' reachable_by_name
run_is 0 'with metrics' curl -fsS --noproxy '*' "http://127.0.0.1:$((port + 1))/metrics"

must clean --yes
is "$(engine ps --all --quiet)" '' 'clean removes the container'
must up
add_web_user
holds 'and up brings it back' until_true 60 serves "$port"

run_is 0 'proxy remove' d proxy remove proxy --yes
like_without "$(engine ps --all --format '{{.Names}}')" shop-n1 shop-proxy 'removes the container'
is "$(<"$C/compose.yaml")" "${before//:latest/:next}" 'and the service'
finish

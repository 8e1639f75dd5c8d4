#!/bin/bash
# Compose v2 and drover take over each other's containers, and it runs load
# tests. drover cannot read the engine's messages here. PostgreSQL's image is a stand-in.
# Needs: compose-v2 postgresql curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/containers.sh"
# shellcheck source=tests/e2e/testing/postgresql.sh
. "$(dirname "$0")/../testing/postgresql.sh"
NETWORK=netavark containers
docker_socket
foreign_engine "$ENGINE"
# Both 'docker compose', where there is a docker, and 'docker-compose' are this one.
PATH=$ROOT/build/compose/bin:$PATH
export DOCKER_CONFIG=$HOME/.docker
mkdir -p "$DOCKER_CONFIG/cli-plugins"
echo '{}' >"$DOCKER_CONFIG/config.json"
ln -s "$(realpath "$ROOT/build/compose/bin/docker-compose")" "$DOCKER_CONFIG/cli-plugins/docker-compose"

# --- a cluster ---

compose() {
	timeout -k 10 $((200 * ${E2E_PATIENCE:-1})) docker-compose -f "$C/compose.yaml" "$@"
}
misplace() { # CONTAINER
	engine network disconnect My.Shop "$1" || give_up 'a container is disconnected'
	engine network connect My.Shop "$1" || give_up 'a container is reconnected'
}
status_says() { # REGEX
	run d status
	grep -Eq -- "$1" <<<"$out"
}

make_cluster My.Shop --containers --image localhost/drover:latest # which Compose calls myshop
run_is 0 'drover creates the network and the containers' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(42)'
run compose ps --services
is "$(sort <<<"$out" | xargs)" 'n1 n2 n3' 'Compose sees them'

address=$(address_of My.Shop-n2)
move_containers My.Shop My.Shop-n2
holds 'a container with another address rejoins' all_replicate
run_is 0 'heal' d heal n2
is "$(address_of My.Shop-n2)" "$address" 'gives it its address again'
holds 'and it rejoins' wait_health healthy
if [ "$ENGINE" = docker ]; then
	engine network disconnect My.Shop My.Shop-n2
	wait_for 60 status_says 'n2: .*disconnected'
	run_is 0 'the engine reconnects it with its address' engine network connect --ip "$address" My.Shop My.Shop-n2
	holds 'and it rejoins without heal' wait_health healthy
fi
must stop n2
misplace My.Shop-n2
run_is 0 'so does start, for a stopped container' d start n2
is "$(address_of My.Shop-n2)" "$address" 'with its address'
holds 'and it rejoins' wait_health healthy

run_is 0 'Compose takes the containers over' compose up --detach
is "$(engine ps --quiet --filter label=com.docker.compose.config-hash=drover)" '' 'with its own settings'
holds 'the cluster is healthy' wait_health healthy
move_containers My.Shop My.Shop-n3 My.Shop-n1
holds 'also after two were disconnected and connected' all_replicate
run_is 0 'drover restarts them' d restart --rolling all
run_is 0 'Compose removes them' compose down
is "$(engine ps --all --quiet; engine network ls --quiet --filter name=Shop)" '' 'with their network'
run_is 0 'and creates all anew' compose up --detach
holds 'with the data' until_true 120 sql_gives 42 'SELECT x FROM t'
run_is 0 'drover removes them' d clean --yes
is "$(engine ps --all --quiet; engine network ls --quiet --filter name=Shop)" '' 'with their network'

# --- load tests ---

load_image
postgresql_image docker.io/library/postgres:16
cat >"$WORK/schema.yaml" <<'END'
tables:
  - name: users
    columns:
      - {name: id, data_type: integer, primary_key: true}
      - {name: email, data_type: email}
  - name: others
    columns:
      - {name: id, data_type: integer, primary_key: true}
END
load() { # FLAG...
	timeout -k 10 $((300 * ${E2E_PATIENCE:-1})) "$DROVER" load run --schema "$WORK/schema.yaml" --row-count 2000 \
		--results-dir "$WORK/results" -o json "$@"
}
psql_gives() { # STATEMENT
	engine exec "$(engine ps --quiet --filter label=com.docker.compose.service=postgresql)" \
		psql -U postgres -d loadtest -Atc "$1"
}

background load --source postgresql --platform docker-compose --output-dir "$WORK/files" --listen "localhost:$((base + 30))" \
	--tables users --duration 15s --rate 50 --keep >"$WORK/result" 2>"$WORK/told"
loading=$!
holds 'the live report is at the address of --listen' until_true 200 exits_with 0 \
	curl -fsS --noproxy '*' --max-time 5 "http://localhost:$((base + 30))/live.json"
wait $loading
status=$? said=$(<"$WORK/told")
is $status 0 'a load test runs'
is "$(psql_gives 'SELECT count(DISTINCT id) FROM users') $(psql_gives "SELECT to_regclass('others')")" '2000 ' \
	'and fills the tables of --tables'
project=$(grep -o 'loadtest-[0-9a-f]\{8\}' "$WORK/told" | tail -n 1)
kept() {
	docker-compose --project-name "$project" -f "$WORK/files/docker-compose.loadtest.yml" "$@"
}
run_is 0 'the file in --output-dir verifies the updates' kept run --rm --no-deps -T verify
run_is 0 'and removes the test' kept down --volumes

run_is 1 'a limit of --fail-if is enforced' load --source drover --fail-if 'rows/s>1'
is "$(j 'join " ", map { $_->{state} } @{$_->{workers}}')" 'done done' 'on a test of drover itself'
is "$(engine ps --all --quiet; engine volume ls --quiet --filter name=loadtest)" '' 'which leaves nothing behind'
finish

#!/bin/bash
# The container image: one agent runs from it, without root, tells how it is, ends in order, and finds its
# data again in another container.
#
# IMAGE_FROM_SOURCE=1 compiles the image's programs as users do, with `make image`. That takes minutes and
# the network, so it is for `make long`.
# Needs: containers
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/containers.sh"
containers
image=localhost/drover
if [ -n "${IMAGE_FROM_SOURCE:-}" ]; then
	image=localhost/drover:source
	run make -C "$ROOT" image ENGINE=podman BASE=localhost/debian:12 IMAGE=$image FLAGS='--network host'
	[ "$code" = 0 ] || give_up 'make image builds it from the sources'
fi

mkdir "$WORK/sent"
sed -n 's/^!//p' "$ROOT/.dockerignore" | xargs tar -c -C "$ROOT" | tar -x -C "$WORK/sent"
run_is 0 '.dockerignore lets through all that the programs are made of' make -n -C "$WORK/sent" all

run podman run --rm --no-healthcheck $image drover --version
is "$out" "$("$DROVER" --version)" 'the command line runs'
run podman run --rm --no-healthcheck $image
is "$code" 1 'an agent without a configuration ends'
is "$err" 'droverd: /var/lib/drover/agent.ini: no such file; create one with drover init, or with droverd --join for a running cluster' \
	'with one line that tells what to do'
run podman run --rm --no-healthcheck $image sh -c 'id -u; id -g; stat -c "%U %G" .'
is "$(xargs <<<"$out")" '10001 10001 drover drover' 'it runs as the user drover, whose directory that is'

echo 'SELECT 6 * 7;' >"$WORK/try.sql"
out=$(timeout 120 podman run --rm --interactive --no-healthcheck $image drover demo --sql <"$WORK/try.sql")
like "$out" '^ *42$' 'a whole cluster can be tried in one container'

# --- an agent ---

make_cluster c --nodes 1
set_key 1 listen rpc "0.0.0.0:$((base + 1))"
set_key 1 listen insecure yes
sed -i 's/^\[node 1\]$/&\ncontrol = none/' "$C/cluster.ini"
run podman run --rm --no-healthcheck --user root --volume "$C/node1:/node:ro" --volume data:/var/lib/drover \
	$image sh -c 'cp -r /node/. . && chown -R drover:drover .'
is "$code" 0 'a volume gets the directory of a node'

agent() { # NAME
	run podman run --detach --name "$1" --publish "127.0.0.1:$((base + 1)):$((base + 1))" \
		--volume data:/var/lib/drover $image
}
is_well() { # NAME
	run podman healthcheck run "$1"
	[ "$code" = 0 ]
}
ends_in_order() { # NAME [EXIT-CODE]
	run podman stop --time 60 "$1"
	is "$(podman inspect --format '{{.State.ExitCode}}' "$1")" "${2:-0}" 'SIGTERM ends it in order'
}
watches() {
	podman logs watch 2>&1 | grep -q healthy
}

agent first
is "$code" 0 'an agent starts on it'
holds 'it becomes healthy' until_true 60 is_well first
is "$(podman inspect --format '{{.State.Health.Status}}' first)" healthy 'podman says so, too'
run podman exec first droverd --health
is "$out" 'n1 serves: ok' 'the health check tells what it found'
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(42)'
run podman run --detach --name watch --no-healthcheck --network host --user root --volume "$C:/c:ro" \
	$image drover -c /c/cluster.ini status --watch
holds 'the command line runs beside it' until_true 60 watches
ends_in_order watch 130
ends_in_order first
agent second
holds 'another container on the same volume becomes healthy' until_true 60 is_well second
holds 'and has the data' until_true 60 sql_gives 42 'SELECT x FROM t'
ends_in_order second

finish

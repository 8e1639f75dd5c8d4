# What the tests of containers share; source it after lib.sh. The containers are real.
#
# `containers` lets podman, and all that calls it, work in this test's directory alone. For users other than
# root it skips the test. Then these images are there:
#
#   localhost/debian:12       the base: scripts/container/base
#   localhost/drover:latest   this version: scripts/container/Dockerfile, of the programs under test
#
# `released_image VERSION` adds a release as localhost/drover:VERSION. 0.1.0 has no `droverd --health`
# (podman run --no-healthcheck). `docker_socket` lets docker and docker-compose work with podman.
#
# With NETWORK=netavark containers also find each other by their names.
#
# With E2E_DOCKER, the path of a Docker client, `containers` starts a Docker engine instead (docker.sh). That
# is for tests that call `engine` in place of podman.
#
# Images stay in build/containers for the next test. Containers, pods, volumes and networks go when the
# test ends, however it does; of one that failed the containers' logs are shown. On a bridge containers
# reach each other and this machine, not the world: scripts/check gives tests a network of their own.
#
# shellcheck shell=bash
IMAGES=$ROOT/build/containers
PODS=$WORK/containers
RUNROOT=$WORK/run
ENGINE=podman NO_LAYERS=--layers=false
# shellcheck source=tests/e2e/hosts/docker.sh
[ -z "${E2E_DOCKER:-}" ] || . "$ROOT/tests/e2e/hosts/docker.sh"

engine() {
	"$ENGINE" "$@"
}

# podman without any image.
container_engine() {
	[ "$(id -u)" = 0 ] || skip_all 'only root can make container images'
	# With a longer path, podman silently fails to clean up after containers and to restart them.
	[ ${#RUNROOT} -le 50 ] || give_up "podman needs a shorter TMPDIR: $RUNROOT has more than 50 characters"
	mkdir -p "$HOME/.config/containers" "$PODS"
	echo '{"default":[{"type":"insecureAcceptAnything"}]}' >"$HOME/.config/containers/policy.json"
	# Podman's own limits are higher than those of many a machine, which only its kernel may raise. runc
	# knows control groups of both versions, and mixed ones.
	cat >"$PODS/containers.conf" <<-END
		[containers]
		default_ulimits = ["nofile=10000:10000", "nproc=10000:10000"]
		[engine]
		cgroup_manager = "cgroupfs"
		events_logger = "file"
		runtime = "runc"
		[network]
		network_backend = "${NETWORK:-cni}"
		network_config_dir = "$PODS/networks"
	END
	unset CONTAINER_HOST CONTAINER_CONNECTION DOCKER_CONTEXT
	# Never this machine's own Docker: nothing listens here until `docker_socket`.
	export DOCKER_HOST=unix://$PODS/podman.sock DROVER_ENGINE=podman
	export GOGC=800 # a short podman command would spend a quarter of its time collecting garbage
	export CONTAINERS_CONF=$PODS/containers.conf CONTAINERS_STORAGE_CONF=$PODS/storage.conf
	trap 'remove_containers; clean_up' EXIT
}

containers() {
	if [ "$ENGINE" = docker ]; then docker_engine; else container_engine; fi
	run env B="$(dirname "$DROVER")" "$ROOT/scripts/container/base"
	[ "$code" = 0 ] || give_up 'the base image is made'
	fill_images keep_base "$out"
	fill_images keep_drover "$(dirname "$DROVER")" latest
}

# podman's storage from now on. Images of the first are there, too, and stay as they are.
use_storage() { # DIRECTORY RUNDIR
	cat >"$PODS/storage.conf" <<-END
		[storage]
		driver = "overlay"
		graphroot = "$1"
		runroot = "$2"
		[storage.options]
		additionalimagestores = [$([ "$1" = "$IMAGES/store" ] || echo "\"$IMAGES/store\"")]
	END
}

# Runs a command on the storage of the images, which no other test writes to meanwhile.
fill_images() { # COMMAND...
	if [ "$ENGINE" = docker ]; then
		"$@"
		return
	fi
	mkdir -p "$IMAGES/store" && exec 8>"$IMAGES/store.lock" && flock 8 || exit 1
	use_storage "$IMAGES/store" "$IMAGES/run"
	"$@"
	use_storage "$PODS/store" "$RUNROOT"
	exec 8>&-
}

# Is the image there, and made of the same?
is_kept() { # TAG MADE-OF
	[ "$(cat "$IMAGES/$1.of" 2>/dev/null)" = "$2" ]
}

keep_base() { # TAR
	local made_of
	made_of=$(stat -c '%n %Y' "$1")
	is_kept 12 "$made_of" && return
	rm -f "$IMAGES"/*.of
	run engine import "$1" localhost/debian:12
	[ "$code" = 0 ] && run engine run --rm localhost/debian:12 true
	[ "$code" = 0 ] || give_up 'a container runs from the base image'
	echo "$made_of" >"$IMAGES/12.of"
}

# An image of programs that are built already: compiling them takes minutes.
keep_drover() { # DIRECTORY TAG
	local context=$PODS/context made_of
	mkdir -p "$context/scripts" "$context/programs"
	cp "$ROOT/Makefile" "$ROOT/LICENSE" "$context"
	cp -r "$ROOT/scripts/deps" "$ROOT/scripts/container" "$context/scripts"
	strip -o "$context/programs/drover" "$1/drover"
	strip -o "$context/programs/droverd" "$1/droverd"
	made_of=$(cd "$context" && cat "$IMAGES/12.of" programs/* scripts/container/* | md5sum)
	if ! is_kept "$2" "$made_of"; then
		run env ENGINE="$ENGINE" BASE=localhost/debian:12 IMAGE="localhost/drover:$2" CONTEXT="$context" \
			FLAGS="--build-arg PROGRAMS=programs $NO_LAYERS" "$ROOT/scripts/container/image"
		[ "$code" = 0 ] || give_up "the image localhost/drover:$2 is made"
		run engine image prune --force
		echo "$made_of" >"$IMAGES/$2.of"
	fi
	rm -r "$context"
}

# --- what a test may ask for ---

released_image() { # VERSION
	local programs
	programs=$("$ROOT/scripts/released" "$1") || give_up 'the release is built'
	fill_images keep_drover "$programs" "$1"
}

# localhost/drover-load:VERSION, for the workers of a load test on PostgreSQL or MySQL.
load_image() {
	mkdir "$PODS/empty"
	run env ENGINE="$ENGINE" DROVER=localhost/drover:latest CONTEXT="$PODS/empty" \
		FLAGS="--build-arg PACKAGES=libpq5 $NO_LAYERS" "$ROOT/scripts/container/image" load
	[ "$code" = 0 ] || give_up "make image-load builds the workers' image"
}

# From now on drover gets an engine whose messages are in another language, ROT13.
foreign_engine() { # PROGRAM
	mkdir "$PODS/foreign"
	export DROVER_ENGINE=$PODS/foreign/${1##*/}
	cat >"$DROVER_ENGINE" <<-END
		#!/bin/bash
		messages=\$(mktemp -p "$PODS/foreign")
		"$1" "\$@" 2>"\$messages"
		code=\$?
		tr A-Za-z N-ZA-Mn-za-m <"\$messages" >&2
		exit \$code
	END
	chmod 755 "$DROVER_ENGINE"
}

docker_socket() {
	[ "$ENGINE" = podman ] || return 0
	background podman system service --time=0 "$DOCKER_HOST"
	until_true 30 test -S "$PODS/podman.sock" || give_up 'podman serves docker'
}

address_of() { # CONTAINER
	engine inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$1"
}

# Disconnects running containers, and then connects them as users do, which changes their addresses.
move_containers() { # NETWORK CONTAINER...
	local name
	local -A old_address
	for name in "${@:2}"; do
		old_address[$name]=$(address_of "$name")
		engine network disconnect "$1" "$name" || give_up "$name is disconnected"
	done
	for name in "${@:2}"; do
		engine network connect "$1" "$name" || give_up "$name is connected"
		[ "$(address_of "$name")" != "${old_address[$name]}" ] || give_up "$name gets another address"
	done
}

probes=0
# Whether a write reaches n1 to n3. Health is not enough: broken connections look open for a while.
all_replicate() {
	local table=probe_$((++probes)) node
	write_after_fault "CREATE TABLE IF NOT EXISTS $table(x)"
	for node in n1 n2 n3; do
		until_true 60 sql_gives 0 "SELECT count(*) FROM $table" --read stale "$node" || return
	done
	wait_health healthy
}

# --- the end ---

remove_containers() {
	local name mount
	trap - EXIT
	if [ "$failed" != 0 ]; then
		for name in $(engine ps --all --format '{{.Names}}'); do
			diag "--- container $name"
			engine logs --tail 25 "$name" 2>&1 | sed 's/^/# /'
		done
	fi
	if [ "$ENGINE" = docker ]; then
		stop_docker
	else
		podman pod rm --all --force --time 0
		podman rm --all --force --time 0
		podman network prune --force
	fi >/dev/null 2>&1
	while read -r mount; do
		umount "$mount" || umount -l "$mount"
	done < <(findmnt -rno TARGET | grep -F -e "$PODS/" -e "$RUNROOT/" -e "$IMAGES/" | sort -r)
}

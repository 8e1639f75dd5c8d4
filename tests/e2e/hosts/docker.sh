# A Docker engine for one test; containers.sh sources this if E2E_DOCKER names a client.
#
# The test starts again in network and mount namespaces of its own, which it shares with the engine. There,
# /run and /etc/docker are empty, so this machine's own Docker is out of reach. Images are not kept.
#
# shellcheck shell=bash disable=SC2034 # containers.sh uses the variables
[ "$EUID" = 0 ] || skip_all 'only root can run a Docker engine'
unshare_test --net --mount --propagation private
ENGINE=docker NO_LAYERS=--force-rm IMAGES=$PODS/images

hide_machine() {
	local key
	mount -t tmpfs none /run && mount -t tmpfs none /etc/docker || return
	# dockerd would raise these limits for the whole machine.
	for key in root_maxkeys root_maxbytes; do
		echo 25000000 >/run/$key && mount --bind /run/$key /proc/sys/kernel/keys/$key || return
	done
}

docker_cgroups() {
	find /sys/fs/cgroup -maxdepth 2 -type d -name docker
}

docker_engine() {
	mkdir -p "$IMAGES" "$PODS/bin"
	ln -s "$E2E_DOCKER" "$PODS/bin/docker"
	PATH=$PODS/bin:$PATH
	unset DOCKER_CONTEXT DOCKER_CONFIG DOCKER_TLS_VERIFY DROVER_ENGINE
	export DOCKER_HOST=unix:///run/docker.sock
	hide_machine || give_up 'the engine gets mounts of its own'
	older_cgroups=$(docker_cgroups)
	background dockerd --data-root "$PODS/docker" --oom-score-adjust 0 --exec-opt native.cgroupdriver=cgroupfs \
		--default-ulimit nofile=20000:20000 --default-ulimit nproc=20000:20000 >"$PODS/dockerd.log" 2>&1
	dockerd_pid=$!
	trap 'remove_containers; clean_up' EXIT
	until_true 60 exits_with 0 docker version --format 'Docker {{.Server.Version}}, client {{.Client.Version}}' ||
		give_up "the Docker engine starts: $(tail -n 5 "$PODS/dockerd.log")"
	diag "$out"
}

stop_docker() {
	docker ps --all --quiet | xargs -r docker rm --force
	kill "$dockerd_pid"
	wait "$dockerd_pid"
	[ -n "$older_cgroups" ] || docker_cgroups | xargs -r rmdir
}

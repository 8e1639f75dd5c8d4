# What the tests of mounted file systems share; source it after lib.sh.
#
# `mounting` ends the test as skipped where no FUSE can be had: without /dev/fuse, or in a container that
# may not use it. `mount_files DIRECTORY` mounts the file system `files` of the cluster at hand, which
# `start_files` has made. Whatever is mounted when the test ends is taken away by lib.sh.
#
# shellcheck shell=bash
MOUNT=$(dirname "$DROVER")/drover-mount

mounting() {
	local why=
	if [ ! -e /dev/fuse ]; then
		why='this machine has no /dev/fuse; try modprobe fuse'
	elif [ ! -w /dev/fuse ]; then
		why='needs root, or permission to write to /dev/fuse'
	elif ! (exec 3<>/dev/fuse) 2>/dev/null; then
		why='/dev/fuse cannot be opened: the kernel has no FUSE, or this container may not use it'
	elif [ "$(id -u)" != 0 ] && ! command -v fusermount3 >/dev/null; then
		why='only root can mount without fusermount3'
	fi
	[ -z "$why" ] || skip_all "nothing can be mounted here: $why"
	[ -x "$MOUNT" ] || give_up "there is $MOUNT"
}

start_files() {
	start_cluster c --nodes 3
	run_is 0 'a file system is made' d fs create files
}

mount_files() { # DIRECTORY [FLAG...]: for drover-mount
	local directory=$1
	shift
	mkdir -p "$directory"
	run timeout 60 "$MOUNT" -c "$C/cluster.ini" files "$directory" "$@"
	mounts+=("$directory")
	[ "$code" = 0 ] || give_up 'the file system is mounted'
}

is_mounted() { # DIRECTORY
	grep -qF " $1 " /proc/self/mounts
}

# The process of a mount.
mount_pid() { # DIRECTORY
	pgrep -f -- "drover-mount .*$1"
}

# What the mount is asked for is answered or refused in time: nothing hangs.
in_time() { # SECONDS COMMAND...
	timeout -k 5 $(($1 * ${E2E_PATIENCE:-1})) "${@:2}"
}

# Each line of a test program: "ok NAME", or "not ok NAME: why".
judge_lines() {
	local line
	while IFS= read -r line; do
		case $line in
		'ok '*) pass "${line#ok }" ;;
		'not ok '*) fail "${line#not ok }" ;;
		*) diag "$line" ;;
		esac
	done
}

#!/bin/bash
# A GlusterFS volume of two copies, for bench_files: two bricks and a mount, with the translators that
# glusterd would give them, but without glusterd, which would listen on all addresses.
#
#   tests/bench/gluster.sh DIRECTORY
#
# The directory must be empty, and gets the bricks, the logs and the mount in DIRECTORY/mnt. Call it in a
# network namespace of its own whose loopback is up (unshare --net). Input and output are those of
# mount.sh; all that it has started ends with its input.
set -u
dir=$(realpath "$1") || exit 1
mnt=$dir/mnt
bricks=()

brick() { # NUMBER
	mkdir "$dir/brick$1"
	cat >"$dir/brick$1.vol" <<-END
		volume posix
		  type storage/posix
		  option directory $dir/brick$1
		  option volume-id 6d2e8a52-7b5c-4a0e-9d3f-1c2b3a4d5e6f
		end-volume
		volume access-control
		  type features/access-control
		  subvolumes posix
		end-volume
		volume locks
		  type features/locks
		  subvolumes access-control
		end-volume
		volume io-threads
		  type performance/io-threads
		  subvolumes locks
		end-volume
		volume index
		  type features/index
		  option index-base $dir/index$1
		  subvolumes io-threads
		end-volume
		volume brick
		  type debug/io-stats
		  subvolumes index
		end-volume
		volume server
		  type protocol/server
		  option transport-type tcp
		  option transport.socket.bind-address 127.0.0.1
		  option transport.socket.listen-port 2500$1
		  option auth.addr.brick.allow 127.0.0.1
		  subvolumes brick
		end-volume
	END
	setfattr -n trusted.glusterfs.volume-id -v 0x6d2e8a527b5c4a0e9d3f1c2b3a4d5e6f "$dir/brick$1"
	glusterfsd -N --volfile="$dir/brick$1.vol" --log-file="$dir/brick$1.log" \
		-p "$dir/brick$1.pid" <&- &
	bricks+=($!)
}

remote() { # NUMBER
	cat <<-END
		volume client$1
		  type protocol/client
		  option transport-type tcp
		  option remote-host 127.0.0.1
		  option remote-port 2500$1
		  option remote-subvolume brick
		end-volume
	END
}

above() { # NAME TYPE BELOW
	printf 'volume %s\n  type %s\n  subvolumes %s\nend-volume\n' "$@"
}

leave() {
	kill "${bricks[@]}" 2>/dev/null
	wait "${bricks[@]}" 2>/dev/null
}
trap leave EXIT
trap 'exit 130' INT TERM HUP

mkdir "$mnt"
brick 1
brick 2
{
	remote 1
	remote 2
	printf 'volume replicate\n  type cluster/replicate\n  option afr-pending-xattr client1,client2\n'
	printf '  subvolumes client1 client2\nend-volume\n'
	above write-behind performance/write-behind replicate
	above open-behind performance/open-behind write-behind
	above quick-read performance/quick-read open-behind
	above md-cache performance/md-cache quick-read
	above io-threads performance/io-threads md-cache
} >"$dir/client.vol"
"$(dirname "$0")/mount.sh" "$mnt" glusterfs -N --volfile="$dir/client.vol" \
	--log-file="$dir/client.log" "$mnt"

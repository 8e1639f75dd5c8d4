# Hosts with a real systemd, journal, sshd and sudo, each in a container. Source it after lib.sh.
# Host N has the address $NET.N, the logins root, ops (who may use sudo) and guest (who may not), and
# $WORK/shared as /mnt/shared.
# shellcheck shell=bash
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/../hosts/containers.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/../hosts/ssh.sh"

NET=10.98.0

# Only the journal and sshd start at boot: the other units would try to configure the machine.
keep_host_root() { # TAR
	local root=$IMAGES/host made_of
	made_of="$(stat -c '%n %Y' "$1") $(md5sum <"${BASH_SOURCE[0]}")"
	is_kept host "$made_of" && return
	rm -rf "$root"
	mkdir "$root"
	tar -C "$root" -xf "$1" || give_up 'the files of a host are unpacked'
	rm -r "$root"/usr/lib/systemd/{system/*.wants,system-generators}
	printf '%s:*:%s:65534::/tmp:/bin/sh\n' sshd 100 ops 1000 guest 1001 >>"$root/etc/passwd"
	printf '%s required pam_permit.so\n' auth account session | tee "$root/etc/pam.d/other" >"$root/etc/pam.d/sudo"
	printf '%s\n' 'Defaults !fqdn' 'ops ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers"
	printf '%s\n' 'HostKey /keys/host' 'AuthorizedKeysFile /keys/id.pub' 'StrictModes no' \
		'KexAlgorithms curve25519-sha256' 'Subsystem sftp internal-sftp' >"$root/etc/ssh/sshd_config"
	printf '%s\n' '[Journal]' ReadKMsg=no Audit= >"$root/etc/systemd/journald.conf"
	ln -s /dev/null "$root/etc/systemd/system/systemd-journald-audit.socket"
	mkdir -p "$root/etc/systemd/system/multi-user.target.wants"
	ln -s /lib/systemd/system/{ssh,systemd-journald}.service "$root/etc/systemd/system/multi-user.target.wants"
	echo "$made_of" >"$IMAGES/host.of"
}

# With LASTING_DISKS=1, the host keeps its files when its container is stopped and started.
boot_host() { # N
	local root=$IMAGES/host:O
	if [ "${LASTING_DISKS:-}" ]; then
		root=$WORK/disk$1
		cp -a "$IMAGES/host" "$root" || give_up "host $1 gets a disk"
	fi
	# systemd needs SYS_ADMIN for a unit's sandbox; the tests need NET_ADMIN to remove the address.
	run podman run --detach --name "host$1" --systemd always --network hosts --ip "$NET.$1" \
		--mac-address "02:00:00:00:00:0$1" \
		--cap-add SYS_ADMIN,NET_ADMIN,SYS_CHROOT,AUDIT_WRITE --volume "$S:/keys:ro" \
		--volume "$WORK/shared:/mnt/shared" --rootfs "$root" /lib/systemd/systemd
	[ "$code" = 0 ] || give_up "host $1 starts"
	until_true 60 can_connect "$NET.$1" 22 || give_up "host $1 accepts ssh"
}

systemd_hosts() { # COUNT
	local n
	# CNI would keep the addresses of an interrupted test reserved, outside its directory.
	NETWORK=netavark container_engine
	run env B="$(dirname "$DROVER")" "$ROOT/scripts/container/base" --host
	[ "$code" = 0 ] || give_up 'the files of a host are collected'
	fill_images keep_host_root "$out"
	mkdir -m 1777 "$WORK/shared"
	chmod a+rX "$S" "$S/id.pub"
	run podman network create --disable-dns --subnet "$NET.0/24" --gateway "$NET.254" hosts
	sed "s/^/$NET.* /" "$S/host.pub" >"$S/known_hosts"
	for ((n = 1; n <= $1; n++)); do
		boot_host "$n"
	done
}

on_host() { # N COMMAND
	timeout 120 nsenter --all --target "$(podman inspect --format '{{.State.Pid}}' "host$1")" \
		env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin sh -c "$2"
}

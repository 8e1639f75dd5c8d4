#!/bin/sh
# shellcheck disable=SC2154 # ssh.c sets $dir, $name and $uid
# Creates the node's directory $dir. If the login is root, a directory without a node is given to the
# service account, which is created if necessary. $name is CLUSTER-NODE. A new account gets the id $uid
# if that is free. Prints "uid=ID" after giving a directory away; without $uid it prints "uid=?" instead
# of doing so.

state=/var/lib/drover

is_unused() {
	[ -e "$dir" ] || return 0
	[ "$(stat -Lc %u "$dir")" = 0 ] &&
		[ -z "$(find "$dir/." -mindepth 1 -maxdepth 1 ! -name lost+found ! -name droverd.admin)" ]
}

# Can the account pass through all existing directories above $dir?
is_reachable() {
	at=${dir%/}
	while at=${at%/*} && [ "$at" ]; do
		case $(stat -Lc '%U %a' "$at" 2>/dev/null) in '' | 'drover '* | *[1357]) ;; *) return 1 ;; esac
	done
}

make_account() {
	id drover >/dev/null 2>&1 && return
	group=--user-group
	! getent group drover >/dev/null || group=--gid=drover
	! getent passwd "$uid" >/dev/null || uid=''
	PATH=$PATH:/usr/sbin:/sbin useradd --system "$group" ${uid:+"--uid=$uid"} --home-dir $state --no-create-home \
		--shell /usr/sbin/nologin --comment 'drover agent' drover || id drover >/dev/null 2>&1
}

give() { # DIRECTORY
	[ "$uid" ] || { echo 'uid=?' && exit; }
	make_account && (umask 022 && mkdir -p "$1") && rm -f "$1/droverd.admin" && chmod 700 "$1" &&
		chown drover: "$1" && echo "uid=$(id -u drover)"
}

if [ "$(id -u)" = 0 ] && command -v setpriv >/dev/null && is_unused; then
	case $dir in
	/*) ! is_reachable || give "$dir" ;;
	*) [ -e "$dir" ] || { give "$state/$name" && mkdir -p -- "$(dirname -- "$dir")" &&
		ln -sfn -- "$state/$name" "${dir%/}"; } ;;
	esac || exit 1
fi
(umask 077 && mkdir -p -- "$dir") && chmod 700 "$dir" || exit

#!/bin/sh
# Precedes every script that runs in a node's directory. If that belongs to the service account, the
# agent can replace anything in it, so root must neither run programs nor write files there itself.

# A link that directory.sh made leads out of root's home, which the account cannot enter.
[ ! -L "$PWD" ] || case $(pwd -P) in /var/lib/drover/*) cd -P . || exit ;; esac

# The command that switches to the account; empty if the login acts as itself.
become=''
# shellcheck disable=SC3067 # dash, bash and busybox have -O
if [ ! -O . ] && [ "$(id -u) $(stat -c %U .)" = '0 drover' ] && command -v setpriv >/dev/null; then
	become="setpriv --reuid drover --regid $(id -g drover) --init-groups"
fi

as_owner() { # COMMAND...
	$become "$@"
}

# Scripts may contain keys, so they are never arguments of a program. $login_pid is the shell that lives
# as long as the connection.
script_as_owner() { # TEXT
	login_pid=$$
	if [ "$become" ]; then
		export agent login_pid
		printf '{ :\n%s\n} </dev/null\n' "$1" | as_owner /bin/sh
	else
		eval "$1"
	fi
}

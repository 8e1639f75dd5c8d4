#!/bin/sh
# Prints the fingerprints of the keys that sshd accepts on this host, and the other sources of keys that
# it is configured with. Match blocks of its configuration are not evaluated.

set -f
config=$(PATH=$PATH:/usr/sbin sshd -T 2>/dev/null) ||
	echo "(cannot read the settings of sshd; assuming its defaults)"
[ "$(id -u)" = 0 ] || echo "(not root, so the keys of other accounts may be missing)"
files=$(printf '%s\n' "$config" | sed -n 's/^authorizedkeysfile //p')
printf '%s\n' "$config" | grep -E '^(authorizedkeyscommand|trustedusercakeys|passwordauthentication) ' |
	grep -vE ' (none|no)$' | sed 's/^/also: /'
getent passwd | while IFS=: read -r name _ uid _ _ home _; do
	for file in ${files:-.ssh/authorized_keys .ssh/authorized_keys2}; do
		case $file in *%h*) file=${file%%\%h*}$home${file#*%h} ;; esac
		case $file in *%u*) file=${file%%\%u*}$name${file#*%u} ;; esac
		case $file in *%U*) file=${file%%\%U*}$uid${file#*%U} ;; esac
		case $file in /*) ;; *) file=$home/$file ;; esac
		[ -f "$file" ] || continue
		printf '%s, %s:\n' "$name" "$file"
		ssh-keygen -lf "$file" 2>&1 | sed 's/^/  /'
	done
done

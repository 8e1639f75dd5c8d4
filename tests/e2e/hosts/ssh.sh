# What the tests of nodes on other hosts share: real OpenSSH servers on this machine's loopback
# addresses, with keys and settings of their own, run by whoever runs the test. Source it behind
# lib.sh. Nothing of the system's ssh service or of the person's ~/.ssh is read or written: the ssh
# that drover finds in PATH has its own configuration, $S/config.
#
# shellcheck shell=bash
S=$WORK/ssh
SSHD=$(PATH=$PATH:/usr/sbin:/usr/local/sbin command -v sshd)
SSH=$(command -v ssh)
FAR=$WORK/far # where the nodes' directories "on other hosts" are
if [ -z "$SSHD" ] || [ -z "$SSH" ]; then
	give_up 'there is an OpenSSH server and client'
fi
mkdir -p "$S/bin" "$FAR"
# Its privilege separation asks for this directory when nobody has started the service yet.
[ "$(id -u)" != 0 ] || mkdir -p /run/sshd
for name in id host other; do
	ssh-keygen -q -t ed25519 -N '' -C test -f "$S/$name"
done
cp "$S/id.pub" "$S/authorized_keys"
cat >"$S/config" <<END
IdentityFile $S/id
UserKnownHostsFile $S/known_hosts
GlobalKnownHostsFile none
IdentityAgent none
END
cat >"$S/bin/ssh" <<END
#!/bin/sh
exec $SSH -F $S/config "\$@"
END
# Nobody's own crontab is read or written either.
cat >"$S/bin/crontab" <<END
#!/bin/sh
case \$1 in
-l) cat $S/crontab 2>/dev/null ;;
-) cat >$S/crontab.new && mv $S/crontab.new $S/crontab ;;
esac
END
chmod +x "$S/bin/ssh" "$S/bin/crontab"
export PATH=$S/bin:$PATH
unset SSH_AUTH_SOCK

can_connect() { # HOST PORT
	(exec 3<>"/dev/tcp/$1/$2") 2>/dev/null
}

# A server on 127.0.0.1 unless the lines say otherwise; knows its host key by $S/host.
start_sshd() { # NAME PORT [LINE...]
	local name=$1 port=$2
	shift 2
	printf '%s\n' "$@" >"$S/$name.conf"
	grep -q ListenAddress "$S/$name.conf" || echo 'ListenAddress 127.0.0.1' >>"$S/$name.conf"
	grep -q HostKey "$S/$name.conf" || echo "HostKey $S/host" >>"$S/$name.conf"
	grep -q Subsystem "$S/$name.conf" || echo 'Subsystem sftp internal-sftp' >>"$S/$name.conf"
	# The shell there reads no settings of whoever runs the test.
	grep -q SetEnv "$S/$name.conf" || echo SetEnv >>"$S/$name.conf"
	grep -q 'SetEnv.* PATH=' "$S/$name.conf" || sed -i "s|^SetEnv.*|& PATH=$PATH|" "$S/$name.conf"
	sed -i "s|^SetEnv|& HOME=$HOME|" "$S/$name.conf"
	cat >>"$S/$name.conf" <<-END
		Port $port
		PidFile none
		UsePAM no
		StrictModes no
		PasswordAuthentication no
		KbdInteractiveAuthentication no
		AuthorizedKeysFile $S/authorized_keys
	END
	# From OpenSSH 9.8 on, the failed logins that the tests provoke would lock their address out.
	if "$SSHD" -G -f /dev/null 2>/dev/null | grep -q '^persourcepenalties '; then
		echo 'PerSourcePenalties no' >>"$S/$name.conf"
	fi
	background "$SSHD" -D -e -f "$S/$name.conf" 2>"$S/$name.log"
	sshd_pid=$!
	until_true 60 can_connect 127.0.0.1 "$port" || give_up "sshd listens: $(cat "$S/$name.log")"
}

know() { # PORT [HOST...]: writes known_hosts anew
	local port=$1 host
	shift
	: >"$S/known_hosts"
	for host in "${@:-127.0.0.1}"; do
		echo "[$host]:$port $(cut -d' ' -f1,2 "$S/host.pub")" >>"$S/known_hosts"
	done
}

# The node is on another host from now on.
put_far() { # NODE PLACE
	perl -pi -e '
		BEGIN { our ($node, $place, $dir) = splice(@ARGV, 0, 3) }
		$_ .= "control = ssh\nssh = $place\ndir = $dir\n" if /^\[node $node\]/;
	' "$1" "$2" "$FAR/node$1" "$C/cluster.ini"
}

#!/bin/bash
# How another host is reached: keys, known hosts, what only the program ssh can do, and hosts that
# do not answer. What is asked for is a log, since that needs no agent.
# Needs: sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/ssh.sh"

port=$(free_base)
make_cluster one --nodes 1
put_far 1 "127.0.0.1:$port"
mkdir -p "$FAR/node1"
echo "2026-01-31T23:59:59.123Z info  test  it's here" >"$FAR/node1/droverd.log"
start_sshd main "$port"
know "$port"

reads_log() { # NAME
	run d logs n1
	like "$out" "it's here" "$1"
}

reads_log 'a key file without a passphrase opens the way'
is "$err" '' 'and there is nothing to say about it'

# --- keys held by an agent ---

ssh-keygen -q -t rsa -N '' -f "$S/rsa"
background ssh-agent -D -a "$S/agent.sock" >/dev/null
wait_for 60 test -S "$S/agent.sock"
SSH_AUTH_SOCK=$S/agent.sock ssh-add -q "$S/rsa" "$S/other" "$S/id"
cp "$S/config" "$S/config.plain"
printf 'IdentityFile none\nIdentityAgent %s\n' "$S/agent.sock" |
	cat - <(grep Known "$S/config.plain") >"$S/config"
reads_log "an agent's key does too, behind an RSA key and one that the host does not know"
is "$err" '' 'without the program ssh'
cp "$S/config.plain" "$S/config"

cp "$S/id" "$S/locked"
ssh-keygen -q -p -P '' -N 'a passphrase' -f "$S/locked" >/dev/null
sed "s|^IdentityFile.*|IdentityFile $S/locked|" "$S/config.plain" >"$S/config"
run d logs n1
like "$err" 'Permission denied.* add it to an ssh agent: ssh-add' \
	'who has only a key with a passphrase is told what to do with it'
cp "$S/config.plain" "$S/config"

# --- known hosts ---

ssh-keygen -q -H -f "$S/known_hosts" >/dev/null 2>&1
sed -i '1i this line is broken' "$S/known_hosts"
reads_log 'a hashed name of a host and port is found, behind a line that is none'

printf '@revoked * %s\n' "$(cut -d' ' -f1,2 "$S/host.pub")" >>"$S/known_hosts"
run_is 8 'a revoked host key is refused' d logs n1
like "$err" '@revoked' 'and it is said why'

: >"$S/known_hosts"
run d logs n1
like "$err" "unknown host key.*ssh-keyscan -p $port 127.0.0.1 >>$S/known_hosts" \
	'an unknown host is refused, and it is said how to get to know it'
is "$(cat "$S/known_hosts")" '' 'nothing is added by itself'
eval "${err##*trusted network: }" 2>/dev/null
reads_log 'that does it'

echo "[127.0.0.1]:$port $(cut -d' ' -f1,2 "$S/other.pub")" >"$S/known_hosts"
run d logs n1
like "$err" 'KEY HAS CHANGED' 'a changed host key is refused'
eval "${err##*old key: }" >/dev/null 2>&1
run d logs n1
like "$err" 'unknown host key' 'what it says forgets the old key'
know "$port"

echo 'HostKeyAlias rack' >>"$S/config"
run d logs n1
like "$err" "unknown host key" 'a host that has another name in known_hosts is looked for by that'
eval "${err##*trusted network: }" 2>/dev/null
reads_log 'and known by what the message says to type'
echo "rack $(cut -d' ' -f1,2 "$S/other.pub")" >"$S/known_hosts"
: >"$S/global"
sed "s|none|$S/global|" -i "$S/config"
run d logs n1
like "$err" "ssh-keygen -f $S/known_hosts -R 'rack'" \
	'a changed key is to be forgotten by that name, in the file that has it'
cp "$S/config.plain" "$S/config"
know "$port"

cp "$S/host.pub" "$S/revoked"
echo "RevokedHostKeys $S/revoked" >>"$S/config"
run_is 8 'a key that RevokedHostKeys names is refused' d logs n1
like "$err" '[Rr]evoked' 'and it is said why'
cp "$S/config.plain" "$S/config"

# --- what libssh2 cannot do ---

cat "$S/rsa.pub" >>"$S/authorized_keys"
start_sshd counts $((port + 5)) 'LogLevel VERBOSE'
echo "[127.0.0.1]:$((port + 5)) $(cut -d' ' -f1,2 "$S/host.pub")" >>"$S/known_hosts"
sed -i "s/^ssh = .*/ssh = 127.0.0.1:$((port + 5))/" "$C/cluster.ini"
sed -i "s|^IdentityFile.*|IdentityFile $S/rsa\n&|" "$S/config"
reads_log 'an RSA key file stands in no way'
is "$(grep -ci 'failed publickey' "$S/counts.log")" 0 'and costs no failed login'
sed "s|^IdentityFile.*|IdentityFile $S/rsa|" -i "$S/config"
reads_log 'alone it opens the way through the program ssh'
is "$(grep -ci 'failed publickey' "$S/counts.log")" 0 'without a failed login before'
cp "$S/config.plain" "$S/config"

start_sshd rsa $((port + 1)) "HostKey $S/rsa"
echo "[127.0.0.1]:$((port + 1)) $(cut -d' ' -f1,2 "$S/rsa.pub")" >>"$S/known_hosts"
sed -i "s/^ssh = .*/ssh = 127.0.0.1:$((port + 1))/" "$C/cluster.ini"
reads_log 'a server with only an RSA key is reached by the program ssh'
is "$(grep -c 'using the ssh program' <<<"$err")" 1 'which is said once'
run_is 0 'files are brought that way too' d deploy n1 --no-start
holds 'whole' cmp "$DROVERD" "$FAR/node1/droverd"

cat >>"$S/config" <<END
Host beyond
	HostName 127.0.0.1
	Port $port
	ProxyJump jump
Host jump
	HostName 127.0.0.1
	Port $port
END
sed -i "s/^ssh = .*/ssh = beyond/" "$C/cluster.ini"
reads_log 'a host of the ssh configuration is reached through its jump host'
sed -i '/ProxyJump/d' "$S/config"
reads_log 'and by its name there without one'
is "$err" '' 'directly'

# --- commands that do not end well ---

run d shell n1 -- sh -c 'echo "$DROVER_NODE in $PWD"; exit 7'
is "$code $out" "7 n1 in $FAR/node1" "a command runs in the node's directory, and its exit code is drover's"
run_is 137 'a killed one shows the signal' d shell n1 -- sh -c 'kill -KILL $$'

mkdir "$WORK/killed"
printf '#!/bin/sh\nkill -KILL $$\n' >"$WORK/killed/wc"
chmod +x "$WORK/killed/wc"
start_sshd killed $((port + 2)) "SetEnv PATH=$WORK/killed:$PATH"
know $((port + 2))
sed -i "s/^ssh = .*/ssh = 127.0.0.1:$((port + 2))/" "$C/cluster.ini"
run d logs n1
is "$code $out" '1 ' 'a command of ours that is killed there is not taken for one that did well'

# --- hosts that do not answer ---

sed -i "s/^ssh = .*/ssh = 127.0.0.1:$((port + 3))/" "$C/cluster.ini"
run_is 5 'a host without an ssh server cannot be reached' d start n1
like "$err" 'ssh to 127.0.0.1: no connection: Connection refused' 'and it is said why'

background perl -MIO::Socket::INET -e '
	my $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]", Listen => 9) or die;
	my @kept;
	push @kept, $s->accept while 1;' $((port + 4))
wait_for 60 can_connect 127.0.0.1 $((port + 4))
know $((port + 4))
sed -i "s/^ssh = .*/ssh = 127.0.0.1:$((port + 4))/" "$C/cluster.ini"
run_is 5 'one that never says a word is given up' d start n1
like "$err" 'no response within 10 s' 'after a while'

finish

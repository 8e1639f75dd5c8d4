#!/bin/bash
# A node is added on another host from the administrator's machine, by one command; what fails on
# the way is taken back.
# Needs: sshd openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/ssh.sh"

port=$(free_base)
make_cluster prod --nodes 1 --tls
start_sshd main "$port"
know "$port"
host=127.0.0.1:$port
put_far 1 "$host"
run_is 0 'a cluster is on another host' d deploy all
wait_health healthy || give_up 'the cluster becomes healthy'
cp "$C/cluster.ini" "$WORK/before.ini"

nothing_changed() { # NAME
	run d member list -o json
	is "$(j 'join ",", map { $_->{name} } @{$_->{members}}')" n1 "$1: no member more"
	holds 'cluster.ini is as it was' cmp "$WORK/before.ini" "$C/cluster.ini"
	holds 'no directory is left here' test ! -e "$C/node2"
	holds 'nor there' test ! -e "$FAR/node2"
}

# --- seen before anything is changed ---

run_is 8 'without --ssh no node is made on this machine' d member add n2
like "$err" 'use --ssh HOST, .* run droverd --join 127' 'the ways that there are are named'
run_is 0 'a dry run says what would be' d member add n2 --ssh "$host" -n
like "$out" "would add n2 as node 2 in $FAR/node2 on $host, on 127.0.0.1:" 'and where'
run d member add n2 --ssh "127.0.0.1:$((port + 1))"
is "$code" 5 'a host that does not answer ends it'
run_is 8 'a port in use there ends it' d member add n2 --ssh "$host" --rpc "$host"
like "$err" "$host, which n2 is to listen on, is in use there" 'which is named'
mkdir -p "$FAR/taken/data"
run_is 8 'a directory with a node ends it' d member add n2 --ssh "$host" --dir "$FAR/taken"
like "$err" "$FAR/taken already contains a node" 'which is named'
mv "$C/keys/ca.key" "$WORK/ca.key"
run_is 8 "without the authority's key there is no node" d member add n2 --ssh "$host"
like "$err" 'ca.key cannot be read: run this on the machine that has it' 'and it is said where there is'
mv "$WORK/ca.key" "$C/keys/ca.key"
run_is 2 'what is no host is wrong usage' d member add n2 --ssh 'a b'
nothing_changed 'after all that'

# --- what fails on the way ---

printf '#!/bin/sh\necho no such luck >&2\nexit 1\n' >"$WORK/broken"
chmod +x "$WORK/broken"
DROVER_AGENT=$WORK/broken run d member add n2 --ssh "$host"
is "$code" 1 'an agent that ends at once fails'
like "$err" 'no such luck' 'with its last words'
like "$err" 'the cluster was not changed' 'and is taken back'
nothing_changed 'after that'

# --- broken off, when the agent there runs and the cluster knows nothing of it ---

cat >"$WORK/mute" <<END
#!/bin/sh
case " \$* " in *' --version '* | *' --check '*) exec $DROVERD "\$@" ;; esac
echo \$\$ >droverd.pid
while sleep 1; do :; done
END
chmod +x "$WORK/mute"
break_off() {
	DROVER_AGENT=$WORK/mute background "$DROVER" -c "$C/cluster.ini" member add n2 --ssh "$host" 2>/dev/null
	adding=$!
	until_true 60 test -s "$FAR/node2/droverd.pid" || give_up 'an agent is started there'
	kill -KILL "$adding"
	wait "$adding" 2>/dev/null
}
break_off
left=$(cat "$FAR/node2/droverd.pid")
run d status
like "$out" "^n2: 'drover member add' was interrupted .*'drover member remove n2' cleans" 'status tells, with the command'
run_is 0 'which does so' d member remove n2 --yes
nothing_changed 'after that'
holds 'and no agent is left' until_true 60 is_gone "$left"
break_off

# --- done, in spite of what is left ---

run_is 0 'a node is added' d member add n2 --ssh "$host" -o json
is "$(j '"$_->{id} $_->{name} $_->{did}"')" '2 n2 added' 'which a script is told'
holds 'it can renew its certificate' test -s "$FAR/node2/node.crt.renewals"
run d member list -o json
is "$(j '$_->{groups}[1]{members}[1]{role}')" voter 'it votes'
like "$(cat "$C/cluster.ini")" "^ssh = $host\$" 'cluster.ini tells where it is'
holds 'its mark of a new node was moved there' test ! -e "$C/node2/data"
run_is 0 'it is stopped like the others' d stop n2 --yes
run_is 0 'and started' d start n2
wait_health healthy || give_up 'the cluster becomes healthy again'
run_is 0 'a learner is added' d member add n3 --ssh "$host" --learner
run d status -o json
users_at=$(j '$N{1}{groups}[0]{applied}')
run_is 0 'and a replica' d member add r1 --ssh "$host" --replica
# Status waits only a second for each node. A node that refuses the login fails the check.
r1_has_responded() {
	run d status -o json
	[[ ! $(j '$N{4}{trouble}') =~ in\ time|within|timed\ out ]]
}
wait_for 60 r1_has_responded
holds 'which has the users by then' test "$(j '$N{4}{groups}[0]{applied}')" -ge "$users_at"
holds 'all are well' wait_health healthy
verify_ok 'all hold the same'
run_is 0 'one is removed' d member remove n3 --yes
like "$out" "agent stopped; its data remains in $FAR/node3" 'with its agent there'

# --- a host that ssh does not reach, where no member has the authority's key ---

joined=$FAR/joined
join=("$DROVERD" --join "$(sed -n 's/^rpc = //p' "$C/cluster.ini" | head -n 1)"
	--token "$WORK/token" --peer "127.0.0.1:$((port + 20))" --rpc "127.0.0.1:$((port + 21))")
make_token() { # [FLAG...]
	run_is 0 'a token is made' d member token "$@"
	printf '%s\n' "$out" >"$WORK/token"
}
certify() { # as the last try said
	local words
	read -ra words <<<"$(sed -n 's/^  drover member token //p' <<<"$err")"
	make_token "${words[@]}"
}
members() {
	run d member list -o json
	j 'join ",", map { "$_->{name}:$_->{role}" } @{$_->{members}}'
}
before=$(members)
make_token
run timeout 60 "${join[@]}" --dir "$joined"
is "$code" 1 'a node that would get no certificate does not join'
like "$err" "no running member has the CA key" 'with the reason'
is "$(members)" "$before" 'and the cluster is as it was'

certify
run timeout 60 "${join[@]}" --dir "$FAR/other"
is "$code" 1 'a token with a certificate is for one node'
like "$err" "is for another directory's key" 'and another is told so'
mkdir "$joined/ca.crt"
run timeout 60 "${join[@]}" --dir "$joined"
is "$code" 1 'a node that cannot write its files does not stay a member'
like "$err" 'the node was removed again' 'which it says'
is "$(members)" "$before,n5:removed" 'and the cluster shows'

run timeout 60 "${join[@]}" --dir "$joined"
certify
background "${join[@]}" --dir "$joined" 2>"$WORK/join.log"
has_joined() {
	[ "$(members)" = "$before,n5:removed,n6:voter" ] && has_health healthy
}
holds 'with its certificate it joins' until_true 60 has_joined
run_is 0 'which lasts for years, because no member can renew it' \
	openssl x509 -in "$joined/node.crt" -noout -checkend $((9 * 365 * 86400))

# --- and is managed from here, with a section that lacks its key ---

cat >>"$C/cluster.ini" <<END
[node 6]
peer = 127.0.0.1:$((port + 20))
rpc = 127.0.0.1:$((port + 21))
control = ssh
ssh = $host
dir = $joined
agent = $DROVERD
END
run_is 0 'the list is there' d member list
like "$out" 'n6 +voter +in place' 'with the node'
like "$(cat "$C/cluster.ini")" "^key = $(d member list -o json |
	perl -MJSON::PP -0ne 'print map { $_->{key} } grep { $_->{id} == 6 } @{decode_json($_)->{members}}')" \
	'its key was written down'
run_is 0 'it is restarted like the others' d restart n6 --yes
run_is 0 'and gets a new certificate' d cert renew n6

finish

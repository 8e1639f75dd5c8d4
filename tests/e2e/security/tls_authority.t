#!/bin/bash
# Certificates are renewed through the one member that has the authority's key, also for a node that
# joined with a token. Further names survive all of that.
# Needs: openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3 --tls

# --- further names ---

set_names() {
	sed -i "s/^#\?names = .*/names = $1/" "$C/cluster.ini"
}
names_of() { # NODE
	openssl x509 -in "$C/node$1/node.crt" -noout -ext subjectAltName | sed '1d; s/DNS:localhost.*//; s/ //g' | tr , '\n' |
		sort | xargs
}
names='DNS:*.db.example.com DNS:db.example.com IPAddress:10.0.0.100 IPAddress:FD00:0:0:0:0:0:0:1'
for wrong in db:3306 'a b' a..b 10.0.0.256; do
	set_names "$wrong"
	run d cert renew all
	like "$code $err" "^2 .*'$wrong' is neither a DNS name nor an IP address" "the name $wrong is refused"
done
set_names 'db.example.com, 10.0.0.100,fd00::1, *.db.example.com'
must cert renew all
is "$(names_of 1)" "$names" 'a certificate gets further names'
must cert issue 2 --for 24h
wait_for 60 log_has 2 'renewed the certificate'
is "$(names_of 2)" "$names" 'which stay when the node signs its own'

# --- without the authority's key at hand ---

run_is 0 'a node is stopped' d stop 3
run_is 0 'and given a certificate for 20 days' d cert issue 3 --for 480h
mv "$C/keys/ca.key" "$C/keys/elsewhere.key"
run_is 0 'which it cannot renew' d start 3
warned() {
	run d status
	[[ $out == *'n3: its certificate expires in 19 days'*'drover cert renew n3'* ]]
}
holds 'so status warns of it' until_true 60 warned
cp "$C/keys/elsewhere.key" "$C/node1/ca.key"
set_key 1 tls ca_key ca.key
run_is 0 'a node with the authority key' d restart 1 --yes
wait_health healthy || give_up 'the cluster is healthy again'
run_is 0 'renews the certificate of who has it not' d cert renew admin
run_is 0 'which is good' when_not_slow d status
run_is 0 "and a node's" d cert renew 2
sed -i 's/^names = /&new, /' "$C/cluster.ini"
run d cert renew 2
like "$err" 'new names .* need the CA key' 'but adds no names'
sed -i 's/^names = new, /names = /' "$C/cluster.ini"
mv "$C/keys/elsewhere.key" "$C/keys/ca.key"
perl -i -pe 's/^#control = local/control = none/' "$C/cluster.ini"
run_is 0 'a node on another host is sent its certificate' d cert renew 1
like "$out" 'sent to its agent' 'as is said'
perl -i -pe 's/^control = none/#control = local/' "$C/cluster.ini"

# --- a new node ---

d member token >"$WORK/token"
background "$DROVERD" --join "127.0.0.1:$((base + 1))" --token "$WORK/token" --dir "$C/node4" \
	--peer "127.0.0.1:$((base + 20))" --rpc "127.0.0.1:$((base + 21))" 2>"$WORK/join.log"
has_joined() {
	run d member list -o json
	[ "$(j 'scalar grep { $_->{name} eq "n4" && $_->{up} } @{$_->{members}}')" = 1 ]
}
holds 'a node joins with a token' until_true 60 has_joined
holds 'and has a certificate of its own' test -s "$C/node4/node.crt"
is "$(names_of 4)" "$names" 'with the further names'
run_is 0 'it is given another, for a day' d cert issue n4 --for 24h
holds 'and a member that has the authority key renews it' \
	until_true 90 grep -q 'a member renewed the certificate' "$WORK/join.log"
is "$(names_of 4)" "$names" 'which stay'
set_names none
must cert renew 2
is "$(names_of 2)" '' 'they can be removed'
verify_ok 'all nodes hold the same'

finish

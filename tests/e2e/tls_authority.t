#!/bin/bash
# Certificates are renewed through the one member that has the authority's key, also for a node that
# joined with a token.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"

start_cluster c --nodes 3 --tls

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
run_is 0 'it is given another, for a day' d cert issue n4 --for 24h
holds 'and a member that has the authority key renews it' \
	until_true 90 grep -q 'a member renewed the certificate' "$WORK/join.log"
verify_ok 'all nodes hold the same'

finish

#!/bin/bash
# Certificates of nodes on other hosts: they renew themselves without the authority's key, can be
# renewed after they have expired, name the real addresses, and are never replaced by older ones.
# Needs: sshd openssl e2e/expired_cert
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/ssh.sh"

expired_cert=${EXPIRED_CERT:-$(dirname "$DROVER")/e2e/expired_cert}
[ -x "$expired_cert" ] || give_up "there is $expired_cert; build first"
expire_node() { # NODE DIRECTORY
	"$expired_cert" prod "$C/keys/ca.key" node "n$1" "$2/node.key" "$2/node.crt"
}
expire_admin() {
	"$expired_cert" prod "$C/keys/ca.key" user admin "$C/keys/admin.key" "$C/keys/admin.crt"
}
# Valid for 300 days more, by OpenSSL's strict rules, with the ca.crt that init has made.
is_good() { # NODE [OPTION...]
	openssl verify -x509_strict -CAfile "$WORK/first-ca.crt" -attime $(($(date +%s) + 300 * 86400)) \
		"${@:2}" "$FAR/node$1/node.crt" >/dev/null 2>&1
}
certificates() { # NODE
	cat "$FAR/node$1"/{ca.crt,node.crt*} | sha256sum
}

port=$(free_base)
make_cluster prod --nodes 2 --tls
cp "$C/keys/ca.crt" "$WORK/first-ca.crt"
start_sshd main "$port"
know "$port"
put_far 1 "127.0.0.1:$port"
put_far 2 "127.0.0.1:$port"
sed -i "s/^rpc = 127.0.0.1:$((base + 1))\$/rpc = 127.0.0.2:$((base + 1))/" "$C/cluster.ini"
set_key 1 listen mysql "127.0.0.3:$((base + 3))"
expire_node 2 "$C/node2"

# --- deployed ---

run_is 0 'the cluster is deployed' d deploy all --no-systemd
holds 'a certificate names an address that was changed after init' is_good 1 -verify_ip 127.0.0.2
holds 'an expired one is not installed' is_good 2
run timeout 30 openssl s_client -starttls mysql -connect "127.0.0.3:$((base + 3))" -verify_ip 127.0.0.3 \
	-x509_strict -verify_return_error -CAfile "$WORK/first-ca.crt"
is "$code" 0 'a MySQL client can verify chain and address'
is "$(cd "$FAR/node1" && echo ./*.key)" ./node.key "the host has no key but the node's"

sed -i 's/^#names = .*/names = db.example.com/' "$C/cluster.ini"
must deploy n1 --no-systemd
holds 'deploy adds a further name' is_good 1 -verify_hostname db.example.com

run_is 0 'a node gets a certificate for a day' d cert renew n1 --for 24h
holds 'and renews it by itself, with its addresses' until_true 60 is_good 1 -verify_ip 127.0.0.3 -verify_hostname db.example.com
before=$(certificates 1)
run_is 0 'deploy is repeated' d deploy n1 --no-systemd
is "$(certificates 1)" "$before" 'the renewed certificate stays'
unlike "$out" 'drover restart' 'and no restart is asked for'

# --- new keys ---

public_key() { # NODE FILE
	sed -n "/^\[\(node\|peer\) $1\]/,/^\[/s/^key = //p" "$2"
}
old_key=$(public_key 1 "$C/cluster.ini")
cp "$FAR/node1/node.key" "$WORK/old.key"
run_is 0 'a node on another host gets a new key' d key rotate n1
run_is 1 'which its host has' cmp -s "$FAR/node1/node.key" "$WORK/old.key"
holds 'with a certificate for its addresses' is_good 1 -verify_ip 127.0.0.3 -verify_hostname db.example.com
run d member list -o json
like_without "$out" "$(public_key 1 "$FAR/node2/agent.ini")" "$old_key" "the cluster and the hosts' files have the new key"
run_is 0 'deploy still works' d deploy all --no-systemd
unlike "$out$err" 'edited|settings' 'and finds no edit'
old_key=$(public_key 2 "$C/cluster.ini")
mv "$C/node2" "$WORK/node2" # as for a node that joined with a token
run_is 0 'a key that is only on its host is revoked' d cert revoke n2 --yes
run d member list -o json
like_without "$out" '"n2"' "$old_key" 'and is gone'
is "$(find "$C" "$FAR" -name '*.next')" '' 'no copy is left'
mv "$WORK/node2" "$C/node2"
cp "$FAR"/node2/node.{key,crt} "$C/node2"
must_write 'CREATE TABLE after_rotation(x)'

# --- expired ---

run_is 0 'the nodes are killed' d kill all --yes
expire_node 1 "$FAR/node1"
expire_node 2 "$FAR/node2"
expire_admin
rm -f "$FAR"/node?/node.crt.renewals
mv "$C/node2" "$WORK/node2" # as for a node that joined with a token
run_is 0 'all certificates are renewed after they have expired' d cert renew all
holds 'also of a node whose key is only on its host' is_good 2
mv "$WORK/node2" "$C/node2"

expire_node 1 "$FAR/node1"
expire_node 2 "$FAR/node2"
expire_admin
run_is 0 'nodes start although everything expired while they were down' d start all
like "$err" 'admin had expired and was renewed' "the administrator's certificate is renewed too"
holds 'the cluster is healthy' wait_health healthy

# --- as an older version has deployed it ---

rm "$FAR/node2/node.crt.renewals"
run_is 0 'upgrade' d upgrade n2 --yes
holds 'installs the renewals' test -s "$FAR/node2/node.crt.renewals"

rm "$FAR/node2/node.crt.renewals"
cp "$C/cluster.ini" "$WORK/cluster.ini"
sed -i 's/^control = ssh/control = none/; /^ssh = /d' "$C/cluster.ini"
run_is 0 'without ssh the agent is sent its renewals' d cert renew n2
run_is 0 'and a certificate for a day' d cert renew n2 --for 24h
holds 'which it renews' until_true 60 is_good 2 -verify_hostname db.example.com
cp "$WORK/cluster.ini" "$C/cluster.ini"

# --- a host that is down, and a new authority ---

sed -i "0,/^ssh = .*/s//ssh = 127.0.0.1:$((port + 1))/" "$C/cluster.ini"
kill -KILL "$(cat "$FAR/node1/droverd.pid")"
run d cert renew all
like "$code $(tr '\n' ' ' <<<"$out")" '^5 n2: .* admin: ' 'a host that is down fails alone'
cp "$WORK/cluster.ini" "$C/cluster.ini"

run "$DROVER" init "$WORK/next/prod" --nodes 1 --tls --base-port $((base + 20))
cat "$WORK/next/prod/keys/ca.crt" >>"$FAR/node2/ca.crt"
before=$(certificates 2)
run_is 0 'deploy to a host that trusts a newer authority' d deploy n2 --no-systemd --no-start
is "$(certificates 2)" "$before" 'leaves its ca.crt'

finish

#!/bin/bash
# A proxy of a cluster with TLS outlives its certificate, all keys, and every node of its cluster file.
# Needs: curl mariadb e2e/expired_cert
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/proxy/proxy_watch.sh
. "$(dirname "$0")/proxy_watch.sh"

READY='n1=ready n2=ready n3=ready'
start_cluster c --nodes 3 --tls
must config set raft.balance=no
add_proxy proxy
CERT=$C/keys/web.crt

echo '{"team": "a", "members": ["ann"]}' >"$MEMBERS"
run timeout 20 "$DROVER" -c "$C/cluster.ini" proxy --listen "127.0.0.1:$((base + 38))" --members "$MEMBERS"
like "$code $err" '^8 .*not a list of members' 'another file with members is not replaced'
echo '{"incarnation": {"id' >"$MEMBERS"
start_proxy
holds 'a damaged list of members is reported' proxy_logs 'ignoring the saved members: .* is damaged'
holds 'and replaced' until_true 60 grep -q '"n3"' "$MEMBERS"
is "$(<"$MEMBERS.damaged")" '{"incarnation": {"id' 'a copy is kept'
serves 'the proxy serves clients'

page /metrics | sed -n 's/^# HELP //p' | cut -d ' ' -f 1 | sort >"$WORK/names"
is "$(grep '^|' "$ROOT/docs/operations/monitoring.md" | grep -o 'drover_proxy_\w*' | sort)" \
	"$(<"$WORK/names")" 'the monitoring page names each metric, and no other'
is "$(grep -o 'drover_proxy_\w*' "$ROOT/ini/watch/alerts.yml" | grep -vxFf "$WORK/names")" '' \
	'the alerts use no other'

# --- certificates and keys ---

warns() {
	run d status
	grep -q 'certificate of proxy web expires in [0-9]* days: drover cert renew web' <<<"$out"
}

is_renewed() {
	status_lists web=up && [ "$(j '$_->{proxies}[0]{certificate_until_s}')" -gt $((EPOCHSECONDS + 300 * 86400)) ]
}

cp "$CERT" "$WORK/long.crt"
begin
must cert renew web --for 240h
holds 'status warns of a certificate that the proxy cannot renew' until_true 60 warns
holds 'and so does its log' proxy_logs 'cannot be renewed here'
cp "$WORK/long.crt" "$CERT.renewals"
holds 'the proxy installs a renewal' until_true 60 is_renewed
echo damaged >"$CERT"
holds 'it keeps its certificate if the file is damaged' until_true 60 proxy_logs 'keeping the current key'
must cert renew web
must cert renew all
commits 'a transaction outlasts the renewals'
serves 'new clients are served'

for node in n1 n2 n3; do
	must key rotate "$node"
done
sees "$READY" 'the nodes have new keys'
begin
must key rotate web
for node in n1 n2 n3; do
	wait_for 60 proxy_logs "$node is down"
done
sees "$READY" 'the proxy connects again after all keys have changed'
commits 'a transaction outlasts the key of its proxy'
serves 'and new clients are served'

stop_proxy
"$(dirname "$DROVER")/e2e/expired_cert" c "$C/keys/ca.key" user web "$C/keys/web.key" "$CERT"
cp "$C/keys/ca.key" "$C/absent.key"
start_proxy
holds 'with the CA key, it renews an expired certificate when it starts' proxy_logs 'renewed the certificate'
sees "$READY" "it has saved the nodes' new keys"

# --- members ---

must member add n4
must member add n5 --learner
sees "$READY n4=ready n5=ready" 'a new voter and a learner are found'
for node in n1 n2 n3; do
	must member remove "$node" --yes
	serves "clients are served without $node"
done
sees 'n4=ready n5=ready' 'removed members leave the view'
wait_for 60 exits_with 1 grep -q '"n3"' "$MEMBERS"
stop_proxy
must stop all --yes
start_proxy
sees 'n4=down n5=down' 'the proxy starts while the cluster is down, and remembers the members'
must start all
sees 'n4=ready n5=ready' 'it finds them, although its cluster file has none of them'
serves 'and serves clients'
stop_proxy

must stop all --yes
mv "$C" "$WORK/former"
start_cluster c --nodes 1
add_proxy proxy
start_proxy
sees 'n1=ready' 'the saved members do not hide a new cluster of the same name'
stop_proxy
sed -i 's/"cluster_id": "c"/"cluster_id": "other"/' "$MEMBERS"
run d proxy --listen "127.0.0.1:$((base + 38))" --members "$MEMBERS"
like "$code $err" "^8 .*belongs to the cluster 'other'" "another cluster's members are not replaced"
finish

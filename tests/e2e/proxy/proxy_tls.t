#!/bin/bash
# TLS between clients and the proxy, and the connections that nodes reserve for clients without a proxy.
# In a network of its own, where this machine has an address that is not loopback.
# Needs: mariadb openssl pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"
unshare_test --net
ip address add 192.0.2.1/32 dev lo || give_up 'a network of its own'

for name in first second; do
	key=(ec -pkeyopt ec_paramgen_curve:P-256)
	[ $name = first ] || key=(rsa:2048)
	openssl req -x509 -newkey "${key[@]}" -nodes -keyout "$WORK/$name.key" -out "$WORK/$name.crt" \
		-subj /CN=$name -addext subjectAltName=IP:192.0.2.1 2>/dev/null || give_up 'openssl makes a certificate'
done
first=(--tls-cert "$WORK/first.crt" --tls-key "$WORK/first.key")

start_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has $node 'feature level [5-9]'
done

refuses() { # REGEX NAME FLAG...
	run timeout 60 "$DROVER" -c "$C/cluster.ini" proxy --listen "192.0.2.1:$((base + 30))" "${@:3}"
	like "$code $err" "^[1-8] .*$1" "$2"
}
refuses '--tls-cert.*--insecure' 'a self-signed certificate is not enough for other hosts' --tls yes
refuses 'both --tls-cert and --tls-key' 'a certificate needs a key' --tls-cert "$WORK/first.crt"
refuses 'does not match its key' 'which is its own' --tls-cert "$WORK/first.crt" --tls-key "$WORK/second.key"
refuses 'cannot read .*absent' 'and exists' --tls-cert "$WORK/first.crt" --tls-key "$WORK/absent"
refuses contradicts '--tls no does not ignore a certificate' "${first[@]}" --tls no
refuses 'auto, yes or no' 'a wrong mode is rejected' --tls maybe

must proxy install --files-only --name edge
unlike "$(sed -n '/^\[proxy edge/,$p' "$C/cluster.ini")" tls 'a section has no keys for TLS by default'
must proxy install --name edge "${first[@]}"
must proxy install --name edge --drain 1s
like "$(<"$C/proxies/edge/cluster.ini")" "tls_cert = $WORK/first.crt" 'an installed proxy keeps its certificate'
run d proxy install --name edge --tls-cert first.crt
like "$code $err" '^[1-8] .*absolute path' 'whose path must be absolute'
must proxy install --name edge --tls-cert off --tls-key off
unlike "$(cat "$C/cluster.ini" "$C/proxies/edge/cluster.ini")" first.crt 'and can be removed'

python_checks proxy_tls.py "$WORK"
must stop all --yes

make_cluster small --nodes 1
set_key 1 limits mysql_connections 16
must start all
wait_for 60 log_has 1 'feature level [4-9]'
python_checks proxy_limit.py
finish

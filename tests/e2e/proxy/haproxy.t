#!/bin/bash
# The configuration of docs/applications/haproxy.md, unchanged, in namespaces that have its addresses.
# Needs: haproxy mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --net --mount

PATH=$(dirname "$DROVER"):$PATH:/usr/sbin
export MYSQL_PWD='not a secret'

block() { # NUMBER
	"$ROOT/scripts/examples" --block "$1" "$ROOT/docs/applications/haproxy.md"
}
client() { # ARGUMENT...
	timeout 120 mariadb --no-defaults -h db.example.com -P 3306 -u app --connect-timeout 2 -N "${tls[@]}" "$@" main
}
uses() { # NAMES: six connections in a row succeed, and reach exactly these nodes
	local names=
	for _ in 1 2 3 4 5 6; do
		exits_with 0 client -e 'SELECT @@hostname' || return
		names+=$out$'\n'
	done
	[ "$(sort -u <<<"$names" | xargs)" = "$1" ]
}
sleeps_at() { # NAME
	client -n -e "SET @s = IF(@@hostname = '$1', 100, 0); SELECT @@hostname; SELECT SLEEP(@s)" >"$WORK/sleeper" 2>&1
	grep -q "^$1" "$WORK/sleeper"
}

for host in 1 2 3 100; do
	ip address add "10.0.0.$host/32" dev lo || give_up 'the addresses are added'
done
printf '127.0.0.1 localhost\n10.0.0.100 db.example.com\n' >"$WORK/hosts"
mount --bind "$WORK/hosts" /etc/hosts || give_up 'the balancer gets its name'
# The section must work after Debian's defaults, which are for HTTP.
{ sed -n '/errorfile/d; /^defaults/,/^$/p' /etc/haproxy/haproxy.cfg && block 1; } >"$WORK/tls.cfg"
mount -t tmpfs none /etc/haproxy || give_up 'the test gets its own /etc/haproxy'

make_cluster c --nodes 3 --tls --mysql-defaults
for node in 1 2 3; do
	set_key "$node" listen mysql "10.0.0.$node:$((3306 + node))"
	set_key "$node" listen http "10.0.0.$node:$((8000 + node))"
done
must start all
write_after_fault "CREATE USER app PASSWORD '$MYSQL_PWD' ROLE writer"
cp "$C/keys/ca.crt" /etc/haproxy/drover-ca.crt
background haproxy -db -n 100 -f "$WORK/tls.cfg" 2>"$WORK/haproxy.log"
balancer=$!

tls=(--ssl)
holds 'all nodes are used' until_true 60 uses 'n1 n2 n3'
tls=(--ssl-ca "$C/keys/ca.crt" --ssl-verify-server-cert)
run client -e 'SELECT 1'
like "$err" 'ERROR 2026' "at first a client cannot verify the balancer's name"
block 2 | sed -i '/^\[tls\]/r /dev/stdin' "$C/cluster.ini"
run_is 0 'the certificates are renewed' env -C "$C" sh -c "$(block 3 | head -n 1)"
holds 'then it can, at every node' until_true 60 uses 'n1 n2 n3'
run_is 0 "the manual's client connects" env -C "$C" sh -c "$(block 3 | tail -n +2)"

must partition isolate n1
holds 'a cut-off node is left' until_true 60 uses 'n2 n3'
must heal
holds 'and used again' until_true 60 uses 'n1 n2 n3'

background until_true 60 sleeps_at n2
wait_for 60 grep -qs '^n2' "$WORK/sleeper"
must pause 2
holds "a frozen node's connections are closed" until_true 60 grep -Eq 'ERROR 20(13|26)' "$WORK/sleeper"
holds 'and it is left' until_true 60 uses 'n1 n3'
must resume 2
wait_for 60 uses 'n1 n2 n3'

must stop 3
holds 'a stopped node is left at once' uses 'n1 n2'
run_is 0 'writes work' client -e 'CREATE TABLE t(id INT PRIMARY KEY); INSERT INTO t VALUES (1)'

kill "$balancer"
wait "$balancer"
must stop all --yes
for node in 1 2 3; do
	set_key "$node" tls tls no
	set_key "$node" listen insecure yes
done
sed -i 's/^#\?tls = .*/tls = no/' "$C/cluster.ini"
must start all
grep -v check-ssl "$WORK/tls.cfg" >"$WORK/plain.cfg"
background haproxy -db -n 100 -f "$WORK/plain.cfg" 2>"$WORK/haproxy.log"
tls=(--skip-ssl)
must partition isolate n3
holds 'it also works without TLS' until_true 60 uses 'n1 n2'
finish

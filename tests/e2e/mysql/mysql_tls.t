#!/bin/bash
# TLS on the MySQL port: who is let in how, and certificates. In a network of its own, where this
# machine has an address that is not loopback.
# Needs: mariadb openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --net
ip address add 192.0.2.1/32 dev lo || give_up 'a network of its own'

make_cluster c --nodes 1 --tls
port=$((base + 3))
set_key 1 listen mysql "0.0.0.0:$port"
run d start all
wait_health healthy || give_up 'the cluster becomes healthy'
printf 'a sheep\n' >"$WORK/password"
d user add ann --role admin --password <"$WORK/password" >/dev/null || give_up 'a user is added'
m() { # HOST [ARGUMENT...]
	mariadb --no-defaults --protocol=tcp -h "$1" -P "$port" -u ann -p'a sheep' -N "${@:2}" main \
		-e "SELECT ${VALUE:-42}" 2>&1
}

# --- protocol versions; first, because failed handshakes are logged only now and then ---

negotiated() { # [FLAG OF s_client...]
	openssl s_client -starttls mysql -connect "127.0.0.1:$port" -brief "$@" </dev/null 2>&1 |
		sed -n 's/^Protocol version: //p'
}
# Of the supported versions of mbedTLS, only 3.6 has TLS 1.3, and only it has this function.
newest=TLSv1.2
grep -qa mbedtls_ssl_conf_groups "$DROVERD" && newest=TLSv1.3
is "$(negotiated)" $newest "the newest version that the library has is preferred ($newest)"
is "$(negotiated -tls1_2)" TLSv1.2 'TLS 1.2 is accepted'
is "$(negotiated -tls1_1 -cipher DEFAULT@SECLEVEL=0)" '' 'TLS 1.1 is refused'
holds 'and the log says why' until_true 30 log_has 1 'no TLS version or cipher in common'

# --- who is let in how ---

verified=(--ssl-ca="$C/keys/ca.crt" --ssl-verify-server-cert)
is "$(m 127.0.0.1 "${verified[@]}")" 42 'a client that checks the certificate gets in'
is "$(m localhost "${verified[@]}")" 42 'by name too'
is "$(m 127.0.0.1 --skip-ssl)" 42 'who comes from this machine may do without'
like "$(m 192.0.2.1 --skip-ssl)" '^ERROR 3159 .*must use TLS' 'who comes from another one may not'
is "$(m 192.0.2.1 --ssl)" 42 'but encrypted'
is "$(VALUE=@@require_secure_transport m 127.0.0.1)" 1 'require_secure_transport is on'
like "$(m 192.0.2.1 "${verified[@]}")" '^ERROR 2026' 'a host that the certificate does not name is seen through'
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$WORK/other.key" \
	-out "$WORK/other.crt" -subj /CN=shop -addext subjectAltName=IP:192.0.2.1 2>/dev/null
like "$(m 127.0.0.1 --ssl-ca="$WORK/other.crt")" '^ERROR 2026' 'and so is one of another authority'

# --- certificates ---

print() {
	openssl s_client -starttls mysql -connect "127.0.0.1:$port" </dev/null 2>/dev/null |
		openssl x509 -noout -fingerprint
}
first=$(print)
run_is 0 'the certificate is renewed' d cert renew 1
changed() { [ "$(print)" != "$1" ]; }
holds 'and shown to who comes next' until_true 60 changed "$first"
cp "$WORK/other.crt" "$C/node1/mysql.crt"
cp "$WORK/other.key" "$C/node1/mysql.key"
own() { [ "$(print)" = "$(openssl x509 -noout -fingerprint -in "$WORK/other.crt")" ]; }
holds 'one of your own goes before it' until_true 60 own
is "$(m 192.0.2.1 --ssl-ca="$WORK/other.crt" --ssl-verify-server-cert)" 42 'and is checked as any'

set_key 1 listen insecure yes
run_is 0 'with insecure = yes' d restart 1 --yes
wait_health healthy || give_up 'the cluster is healthy again'
is "$(m 192.0.2.1 --skip-ssl)" 42 'other machines may do without TLS'
is "$(VALUE=@@require_secure_transport m 127.0.0.1)" 0 'require_secure_transport is off'

# --- a cluster without certificates ---

run d stop all --yes
make_cluster plain --nodes 1
port=$((base + 3))
set_key 1 listen mysql "0.0.0.0:$port"
run_agent "$C/node1/agent.ini"
like "$err" 'mysql = 0\.0\.0\.0.*mysql\.crt' 'is not served to other machines'
set_key 1 listen mysql "127.0.0.1:$port"
run d start all
wait_health healthy || give_up 'the cluster without certificates becomes healthy'
is "$(m 127.0.0.1 --ssl)" 42 'to this one it is, encrypted if the client likes'

finish

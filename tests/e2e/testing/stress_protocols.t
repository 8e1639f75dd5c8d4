#!/bin/bash
# drover stress over MySQL and HTTP: hosts, logins, TLS, namespaces and failover. It runs in a network of its own,
# where this machine has an address that is not loopback.
# Needs: long curl mariadb openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"
unshare_test --net
ip address add 192.0.2.1/32 dev lo || give_up 'a network of its own'

make_cluster c --nodes 3 --tls --mysql-defaults
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$C/node3/http.key" \
	-out "$C/node3/http.crt" -subj /CN=n3 -addext subjectAltName=IP:127.0.0.1 2>/dev/null
must start all
wait_health healthy || give_up 'the cluster becomes healthy'
password='a "sheep" @:%41'
printf '\xef\xbb\xbf%s\r\n' "$password" >"$WORK/password"
echo wrong >"$WORK/wrong"
must_write "CREATE USER ann PASSWORD '$password' ROLE none"
must_write 'CREATE NAMESPACE "my-shop"'
must_write 'GRANT writer ON "my-shop" TO ann'
login=(--user ann --password-file "$WORK/password" -d my-shop)
short=(--duration 100ms --keys 60 --concurrency 3 -o json)

# n1 and n2 serve plain HTTP, and n3 serves HTTPS with its own certificate.
stress_fails 5 'cannot connect over http with TLS' --protocol http --hosts 1 --tls yes "${login[@]}"
stress_fails 5 'cannot connect over http without TLS' --protocol http --hosts 3 "${login[@]}"
stress_fails 5 'certificate' --protocol http --hosts 3 --tls yes "${login[@]}"
stress_fails 5 'certificate' --protocol mysql --hosts 1 --tls-ca "$C/node3/http.crt" "${login[@]}"
run_is 0 'HTTPS with --tls-ca' d stress "${short[@]}" --protocol http --hosts n3 --tls-ca "$C/node3/http.crt" \
	"${login[@]}"
run_is 0 "MySQL over TLS, with the cluster's authority" d stress "${short[@]}" --protocol mysql --tls yes \
	"${login[@]}"
is "$(grep -c 'mysql with TLS' <<<"$err")" 3 'at all nodes by default'

out=$(curl -s --noproxy '*' "http://$(port_of 1 http)/v1/api/auth/login" \
	-d "{\"user\":\"ann\",\"password\":\"${password//\"/\\\"}\"}")
j '$_->{access_token}' >"$WORK/token"
run_is 0 'HTTP with a token' d stress "${short[@]}" --protocol http --hosts 2 --token-file "$WORK/token" -d my-shop
stress_fails 8 'token is not valid' --protocol http --hosts 2 --token-file "$WORK/wrong" -d my-shop

count() { # QUERY
	mariadb --no-defaults -h 127.0.0.1 -P "$(port_of 1 mysql | cut -d: -f2)" -u ann -p"$password" -N my-shop -e "$1"
}
for protocol in mysql http; do
	at=(--protocol "$protocol" --hosts "$(port_of 1 "$protocol"),n2")
	stress_fails 8 'a login is needed' "${at[@]}"
	stress_fails 8 '(denied|wrong user name or password)' "${at[@]}" --user ann --password-file "$WORK/wrong"

	run d stress "${short[@]}" "${at[@]}" "${login[@]}" --keep --fill --keys 1200 --value-bytes 7 --hot-keys 1500 \
		--hot-ratio 1 --batch 4 --read-ratio 0.5 --read linearizable
	is "$code $(j '"$_->{protocol} $_->{verified} $_->{failed}"')" "0 $protocol 1 0" "$protocol: a run is verified"
	tables=$(grep -om 1 'stress_[0-9a-f]*' <<<"$err" | head -n 1)
	is "$(count "SELECT count(*), sum(count) FROM ${tables}_hot")" "1500	$(j '$_->{writes}')" \
		"$protocol: the counters hold the reported writes"
	is "$(count "SELECT count(*), sum(length(value)) FROM ${tables}_keys")" '1200	8400' \
		"$protocol: and all keys have values of the requested size"
done

# Each protocol has one worker, which begins at the node that is killed.
first=$(leader)
[ "$first" != 3 ] || first=1
for protocol in mysql http; do
	STRESS=$protocol launch_stress --protocol $protocol --hosts "$first,$((3 - first))" --concurrency 1 --keys 20 \
		--read-ratio 0.5 "${login[@]}"
done
for STRESS in mysql http; do
	stress_goes_on 1 || give_up 'the load starts'
done
must kill "$first"
for protocol in mysql http; do
	STRESS=$protocol stop_stress "$protocol: at the second host"
done
stress_fails 5 "n$first does not answer" --protocol mysql --hosts "$first" "${login[@]}"
run d stress "${short[@]}" -o table --protocol mysql "${login[@]}"
like "$code $err" "^0 drover stress: skipping a node: n$first" 'without --hosts, a node that is down is skipped'
like "$out" 'Protocol: +mysql' 'the summary names the protocol'

make_cluster remote --nodes 1 --tls
set_key 1 listen http "192.0.2.1:$((base + 2))"
set_key 1 listen mysql "192.0.2.1:$((base + 3))"
must cert issue all
must start all
write_after_fault "CREATE USER ann PASSWORD '$password' ROLE writer"
for protocol in mysql http; do
	run d stress "${short[@]}" --protocol $protocol "${login[@]}"
	like "$code $(grep ^Host <<<"$err")" "^0 Host 192.0.2.1:[0-9]+, $protocol with TLS" "$protocol: beyond loopback, TLS is the default"
done
stress_fails 8 'must use TLS' --protocol mysql --tls no "${login[@]}"

finish

#!/bin/bash
# The flags of drover stress over MySQL and HTTP: hosts, logins, TLS and namespaces, and failover.
# Needs: curl mariadb openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/stress.sh"

make_cluster c --nodes 3 --tls --mysql-defaults
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$C/node3/http.key" \
	-out "$C/node3/http.crt" -subj /CN=n3 -addext subjectAltName=IP:127.0.0.1 2>/dev/null
must start all
wait_health healthy || give_up 'the cluster becomes healthy'
port() { # NODE http|mysql|rpc
	sed -n "s/^$2 = //p" "$C/node$1/agent.ini" | head -n 1
}
password='a "sheep" @:%41'
printf '\xef\xbb\xbf%s\r\n' "$password" >"$WORK/password"
echo wrong >"$WORK/wrong"
must_write "CREATE USER ann PASSWORD '$password' ROLE none"
must_write 'CREATE NAMESPACE "my-shop"'
must_write 'GRANT writer ON "my-shop" TO ann'
login=(--user ann --password-file "$WORK/password" -d my-shop)
short=(--duration 100ms --keys 60 --concurrency 3 -o json)

rejects() { # CODE REGEX FLAG...
	run d stress "${short[@]}" "${@:3}"
	like "$code ${err##*$'\n'}" "^$1 .*$2" "exit code $1: ${2%; its*}"
}
rejects 2 'takes native, mysql or http' --protocol grpc
rejects 2 '--user does not apply to --protocol native' --user ann
rejects 2 '--tls does not apply to --protocol native' --tls yes
rejects 2 '--connections does not apply' --protocol http --connections 2
rejects 2 '--timeout must be whole seconds' --protocol mysql --timeout 1500ms
rejects 2 '--batch is limited to 8000' --protocol http --batch 8001
rejects 2 '--token-file needs --protocol http' --protocol mysql --token-file "$WORK/wrong"
rejects 2 'needs both --user' --protocol mysql --user ann
rejects 2 'cannot read --password-file' --protocol mysql --user ann --password-file "$WORK/none"
rejects 2 '--tls-ca contradicts' --protocol mysql --tls no --tls-ca "$C/keys/ca.crt"
rejects 2 '--hosts takes node ids, names and host:port' --protocol http --hosts "http://$(port 1 http)"
rejects 2 'a namespace name' -d 'a; DROP NAMESPACE b'
rejects 2 "is the http port of n2, but --protocol is mysql; its mysql port is $(port 2 mysql)" \
	--protocol mysql --hosts "$(port 2 http | sed 's/127.0.0.1/localhost/')"
rejects 2 'is the mysql port of n1' --protocol http --hosts "$(port 1 mysql)"
rejects 2 'is the native port of n1' --protocol mysql --hosts "$(port 1 rpc)"

# n1 and n2 serve plain HTTP, and n3 serves HTTPS with its own certificate.
rejects 5 'cannot connect over http with TLS' --protocol http --hosts 1 --tls yes "${login[@]}"
rejects 5 'cannot connect over http without TLS' --protocol http --hosts 3 "${login[@]}"
rejects 5 'certificate' --protocol http --hosts 3 --tls yes "${login[@]}"
rejects 5 'certificate' --protocol mysql --hosts 1 --tls-ca "$C/node3/http.crt" "${login[@]}"
run_is 0 'HTTPS with --tls-ca' d stress "${short[@]}" --protocol http --hosts n3 --tls-ca "$C/node3/http.crt" \
	"${login[@]}"
run_is 0 "MySQL over TLS, with the cluster's authority" d stress "${short[@]}" --protocol mysql --tls yes \
	"${login[@]}"
is "$(grep -c 'mysql with TLS' <<<"$err")" 3 'at all nodes by default'

out=$(curl -s --noproxy '*' "http://$(port 1 http)/v1/api/auth/login" \
	-d "{\"user\":\"ann\",\"password\":\"${password//\"/\\\"}\"}")
j '$_->{access_token}' >"$WORK/token"
run_is 0 'HTTP with a token' d stress "${short[@]}" --protocol http --hosts 2 --token-file "$WORK/token" -d my-shop
rejects 8 'token is not valid' --protocol http --hosts 2 --token-file "$WORK/wrong" -d my-shop

count() { # QUERY
	mariadb --no-defaults -h 127.0.0.1 -P "$(port 1 mysql | cut -d: -f2)" -u ann -p"$password" -N my-shop -e "$1"
}
for protocol in mysql http; do
	at=(--protocol "$protocol" --hosts "$(port 1 "$protocol"),n2")
	rejects 8 'a login is needed' "${at[@]}"
	rejects 8 '(denied|wrong user name or password)' "${at[@]}" --user ann --password-file "$WORK/wrong"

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
rejects 5 "n$first does not answer" --protocol mysql --hosts "$first" "${login[@]}"
run d stress "${short[@]}" -o table --protocol mysql "${login[@]}"
like "$code $err" "^0 .*skipping a node: n$first" 'without --hosts, a node that is down is skipped'
like "$out" 'Protocol: +mysql' 'the summary names the protocol'

finish

#!/bin/bash
# The lifetime of every certificate in use is in the status and the metrics.
# Needs: curl openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

certificate() { # NAME DAYS
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -days "$2" \
		-keyout "$C/node1/$1.key" -out "$C/node1/$1.crt" 2>/dev/null
}
status_has() { # REGEX
	run d status
	grep -Eq -- "$1" <<<"$out"
}

make_cluster c --nodes 1 --tls
certificate http 10
certificate mysql 20
run_is 0 'the node starts' d start all
write_after_fault "CREATE USER metrics PASSWORD 'secret' ROLE reader"
holds 'the first to expire is a problem' until_true 60 status_has 'its HTTPS certificate expires in 9 days'
like "$out" '^days left on certificates: nodes 364, CA 3649, HTTPS 9, MySQL 19, user admin 364$' 'all are listed'
is "$(curl -sk -u metrics:secret "https://127.0.0.1:$((base + 2))/metrics" | sed -n 's/^drover_certificate_exp.*"\(.*\)".*/\1/p' | xargs)" \
	'node authority https mysql' 'the metrics have them'
certificate http 100
holds 'a new one is noticed' until_true 60 status_has 'its MySQL certificate expires in 19 days'
run_is 0 'a renewal' d cert renew n1
holds 'is an event' story_has "user 'admin' renewed the certificate of n1"
finish

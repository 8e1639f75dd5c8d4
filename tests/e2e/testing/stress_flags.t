#!/bin/bash
# drover stress rejects, by name, the flags and ports that do not fit its protocol, and works at their limits.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

start_cluster c --nodes 1

stress_fails 2 'takes native, mysql or http' --protocol grpc
stress_fails 2 '--user does not apply to --protocol native' --user ann
stress_fails 2 '--tls does not apply to --protocol native' --tls yes
stress_fails 2 '--connections does not apply' --protocol http --connections 2
stress_fails 2 '--timeout must be whole seconds' --protocol mysql --timeout 1500ms
stress_fails 2 '--batch is limited to 8000' --protocol http --batch 8001
stress_fails 2 '--token-file needs --protocol http' --protocol mysql --token-file "$WORK/none"
stress_fails 2 'needs both --user' --protocol mysql --user ann
stress_fails 2 'cannot read --password-file' --protocol mysql --user ann --password-file "$WORK/none"
stress_fails 2 '--tls-ca contradicts' --protocol mysql --tls no --tls-ca "$WORK/none"
stress_fails 2 '--hosts takes node ids, names and host:port' --protocol http --hosts "http://$(port_of 1 http)"
stress_fails 2 'a namespace name' -d 'a; DROP NAMESPACE b'
stress_fails 2 "is the http port of n1, but --protocol is mysql; its mysql port is $(port_of 1 mysql)" \
	--protocol mysql --hosts "$(port_of 1 http | sed 's/127.0.0.1/localhost/')"
stress_fails 2 'is the mysql port of n1' --protocol http --hosts "$(port_of 1 mysql)"
stress_fails 2 'is the native port of n1' --protocol mysql --hosts "$(port_of 1 rpc)"

run_is 0 'a fill of more than one request can hold' d stress --fill --keys 170 --value-bytes 100000 --concurrency 1 \
	--duration 1ms --no-verify

finish

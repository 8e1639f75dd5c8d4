#!/bin/bash
# Nine hosts at once.
# Needs: sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/ssh.sh"

port=$(free_base)
make_cluster nine --nodes 9
addresses=()
for id in {1..9}; do
	addresses+=("127.0.0.$id")
done
start_sshd nine "$port" "${addresses[@]/#/ListenAddress }" 'MaxStartups 100'
know "$port" "${addresses[@]}"
# Each where its rpc address is, on the port that the ssh configuration names.
echo "Port $port" >>"$S/config"
for id in {1..9}; do
	put_far "$id" 'host of rpc'
	sed -i "/^\[node $id\]/,/^key/s/^\(peer\|rpc\) = 127.0.0.1/\1 = 127.0.0.$id/" "$C/cluster.ini"
done

run_is 0 'nine hosts get their files' d deploy all --no-start
begun_ms=$(date +%s%3N)
run_is 0 'and start' d start all
diag "in $(($(date +%s%3N) - begun_ms)) ms"
is "$(grep -c 'started, pid' <<<"$out")" 9 'all of them'
wait_health healthy || give_up 'the cluster becomes healthy'
pass 'the cluster becomes healthy'
run_is 0 'and stop' d stop all --yes
is "$(grep -c ': stopped' <<<"$out")" 9 'all of them'

finish

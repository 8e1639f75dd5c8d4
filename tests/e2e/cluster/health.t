#!/bin/bash
# droverd --health: the exit code and one line, from the running agent itself.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

health() { # NODE
	run env DROVER_AGENT_CONFIG="$C/node$1/agent.ini" timeout 60 "$DROVERD" --health
}
serves() { # NODE
	health "$1"
	[ "$code" = 0 ]
}
waits() { # NODE
	health "$1"
	[ "$code" = 1 ] && grep -q 'does not serve: waiting' <<<"$out"
}
http_says() { # NODE STATUS
	curl -s "http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))/health" | grep -q "\"status\":\"$2\""
}

for tls in '' --tls; do
	# shellcheck disable=SC2086 # a flag or none
	make_cluster "c$tls" --nodes 3 $tls
	health 1
	is "$code" 1 "a node${tls:+ with TLS} that does not run is not well"
	like "$out" "^n1 does not respond: 127.0.0.1:$((base + 1)): .*refused" 'and where it was asked is said'
	for n in 1 2 3; do
		set_key $n listen insecure yes
	done
	set_key 1 listen rpc "0.0.0.0:$((base + 1))"
	set_key 2 listen rpc "[::]:$((base + 5))"
	run d start all
	[ "$code" = 0 ] || give_up 'the nodes start, two of them on all interfaces'
	for n in 1 2 3; do
		holds "node $n serves" until_true 60 serves $n
		is "$out" "n$n serves: ok" 'it says so in one line'
	done
	run d kill 2,3 --yes
	holds 'without a majority the last one does not serve' until_true 60 waits 1
	holds 'as HTTP says, too' until_true 60 http_says 1 waiting
	run d start 2,3
	holds 'with one it does again' until_true 60 serves 1
	sed "s/^rpc = .*/rpc = 127.0.0.1:$((base + 1))/" "$C/node3/agent.ini" >"$C/node3/other.ini"
	run "$DROVERD" --health -c "$C/node3/other.ini"
	is "$code" 1 'another node at the address is not this one'
	run d stop all --yes
done

run "$DROVERD" --health -c "$WORK/agent.ini"
is "$code" 1 'without a configuration it is not well'
like "$err" 'no such file; create one with drover init' 'and the way on is said'
finish

#!/bin/bash
# droverd --check agrees with a real start on mutated node directories, and changes no file. Each
# mutation runs alone, and then in seeded combinations. `drover restart` relies on the check.
# Needs: openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster other --nodes 1 --tls
other=$C/node1 taken=$base
start_cluster c --nodes 1 --tls --shards 2
node=$C/node1
for name in a b; do
	must_write "CREATE NAMESPACE $name"
	must_write 'CREATE TABLE t(x)' -d "$name"
done
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
	-keyout "$WORK/own.key" -out "$WORK/own.crt" 2>/dev/null || give_up 'a certificate'

run_is 0 'the ports of the running agent count as free' "$DROVERD" --check -c "$node/agent.ini"
pid=$(pid_of 1)
for port in "$taken" "$base"; do
	set_key 1 listen http "127.0.0.1:$port"
	run d restart n1 --yes
	like "$code $err" "^1 .*n1 would not start again: .*port $port" 'a port conflict prevents a restart'
done
holds 'and the agent keeps running' kill -0 "$pid"
set_key 1 listen http "127.0.0.1:$((base + 2))"
run_is 0 'it stops' d stop all --yes
cp -a "$node" "$WORK/original"

mutations=(
	'rm -f node.key' 'chmod 644 node.key' "cp '$other/node.key' ."
	'rm -f node.crt' 'echo x >node.crt' "cp '$other/node.crt' ." 'rm -f ca.crt' "cp '$other/ca.crt' ."
	'set_key 1 tls tls no' 'set_key 1 tls tls YES'
	'set_key 1 node shards 1' 'set_key 1 node cluster another' 'set_key 1 node data no/such'
	'set_key 1 raft heartbeat_ms 200' 'rm -rf data' 'rm -rf data; touch data'
	'echo 99 >data/features' 'echo x >data/incarnation' "cp '$other/data/incarnation' data/"
	'echo x >data/settings' 'files=100' 'files=400' 'files=400; set_key 1 store readers 64'
	"set_key 1 listen mysql 127.0.0.1:$base" "set_key 1 listen rpc 127.0.0.1:$taken"
)
for name in http mysql; do
	mutations+=(
		"cp '$WORK/own.crt' $name.crt; cp '$WORK/own.key' $name.key"
		"cp '$other/ca.crt' $name.crt; cp '$WORK/own.key' $name.key"
		"echo x >$name.crt" "set_key 1 listen $name off" "set_key 1 listen $name 127.0.0.1:$taken"
	)
done

agent() { # FLAG...
	ulimit -n "$files"
	exec "$DROVERD" -c "$node/agent.ini" "$@"
}

has_settled() {
	grep -q 'serving clients on' "$WORK/start.log" || is_gone "$pid"
}

listing() {
	find "$node" -printf '%p %s %m %T@\n' | sort
}

compare() { # MUTATION
	local files=1024 before checked started
	rm -rf "$node"
	cp -a "$WORK/original" "$node"
	cd "$node" || give_up 'the node directory'
	eval "$1" 2>/dev/null
	cd "$WORK" || give_up 'the test directory'
	before=$(listing)
	(agent --check) >"$WORK/check.log" 2>&1
	checked=$?
	[ "$before" = "$(listing)" ] || checked='changed files'
	: >"$WORK/start.log"
	agent 2>>"$WORK/start.log" &
	pid=$!
	until_true 60 has_settled || give_up 'the agent starts or exits'
	! grep -q 'serving clients on' "$WORK/start.log" || kill "$pid"
	wait "$pid"
	started=$?
	is "$checked" "$started" "exit code $started: ${1//$WORK\//}"
	[ "$checked" = "$started" ] || diag "$(tail -n 3 "$WORK"/{check,start}.log)"
}

for mutation in : "${mutations[@]}"; do
	compare "$mutation"
done
# Not in combinations, where the agent might start and listen beyond loopback.
for name in http mysql; do
	compare "rm node.crt; set_key 1 listen $name 0.0.0.0:$((base + 8))"
done
seed=${SEED:-1} rounds=12 n=${#mutations[@]}
[ -z "${THOROUGH:-}" ] || seed=${SEED:-$RANDOM} rounds=300
diag "SEED=$seed"
RANDOM=$seed
for ((round = 0; round < rounds; round++)); do
	compare "${mutations[RANDOM % n]}; ${mutations[RANDOM % n]}"
done

finish

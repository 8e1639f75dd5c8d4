#!/bin/bash
# Three hosts with addresses and cables of their own: cut off by the agents' filter, and by pulling a
# cable. The minority refuses, the majority goes on, and nothing that was acknowledged is lost.
# Needs: root sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/hosts.sh
. "$(dirname "$0")/../hosts/hosts.sh"

on() { # HOST ARGUMENT...: from there, as a client that knows of this host only
	local id=$1
	shift
	awk -v want="[node $id]" '/^\[/ { keep = !/^\[node / || $0 == want } keep' \
		"$C/cluster.ini" >"$C/only$id.ini"
	testbed on "$id" timeout -k 10 $((240 * ${E2E_PATIENCE:-1})) drover -c "$C/only$id.ini" "$@"
}

make_hosts 3
run_is 0 'a cluster starts on them' d start all
holds 'and is healthy' wait_health healthy
run testbed run ssh "10.99.0.2" 'cat /proc/net/fib_trie'
like "$out" '10\.99\.0\.2' 'each is reached over ssh, too'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)'

acknowledged=0
write_some() { # what is acknowledged must be there in the end
	local x
	for x in 1 2 3; do
		write_after_fault "INSERT INTO t VALUES($((acknowledged + 1)))"
		acknowledged=$((acknowledged + 1))
	done
}
no_write_on() { # HOST NAME
	run on "$1" sql --timeout 3s -e 'INSERT INTO t VALUES(666)'
	is "$code" 4 "$2"
	like "$err" 'no quorum|cannot reach a majority|leader' 'and says why'
}
leads_elsewhere() { # NODE: does another one lead, as the others see it?
	run d status -o json
	[ "$(j "my \$l = 0; for my \$n (grep { \$_->{id} != $1 } @{\$_->{nodes}}) {
		\$l = 1 if grep { \$_->{group} == 1 && \$_->{role} eq 'leader' } @{\$n->{groups} || []} }
		\$l")" = 1 ]
}

# --- by the agents' own filter ---
old=$(leader)
run_is 0 'the leader is cut off by the agents' d partition isolate leader --for 10m
holds 'another node leads' until_true 60 leads_elsewhere "$old"
write_some
pass 'the majority goes on'
no_write_on "$old" 'the minority cannot write'
run_is 0 'healing' d heal
holds 'the cluster is healthy' wait_health healthy

# --- by the cable: no agent knows of it ---
old=$(leader)
run_is 0 "the leader's cable is pulled" testbed unplug "$old"
holds 'another node leads' until_true 60 leads_elsewhere "$old"
write_some
pass 'the majority goes on'
no_write_on "$old" 'the minority cannot write'
run_is 0 'the cable is put back' testbed plug "$old"
holds 'the cluster is healthy' wait_health healthy

# --- nothing is lost ---
holds 'each node has all that was acknowledged, and nothing else' \
	until_true 60 sql_gives "$acknowledged" 'SELECT count(*) FROM t' "$old" --read linearizable
verify_ok 'all nodes hold the same'
run_is 0 'all is removed' testbed down
is "$(ip netns list | grep -c "^$BED")" 0 'no namespace is left'

finish

#!/bin/bash
# The network between nodes is cut: the side with the majority goes on, the other cannot write;
# healing, or the end of the lease, brings all together again.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

# As drover sees the cluster that knows of one node only: a client on that node's side of a cut.
only_node() { # NODE
	awk -v want="[node $1]" '/^\[/ { keep = !/^\[node / || $0 == want } keep' \
		"$C/cluster.ini" >"$C/only$1.ini"
}

on() { # NODE ARGUMENT...
	local node=$1
	shift
	only_node "$node"
	timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) "$DROVER" -c "$C/only$node.ini" "$@"
}

uncut() {
	run d status -o json
	[ "$(j 'scalar grep { @{$_->{faults}} } @{$_->{nodes}}')" = 0 ]
}

# The leader that a majority knows: the others' word, not that of a node which is cut off.
leads_with_others() { # NOT
	run d status -o json
	[ "$(j "my %l; \$l{\$G{\$_}{leader_id}}++ for grep { \$_ != $1 } 1..3;
		(grep { \$_ ne $1 && \$_ ne 'null' && \$_ && \$l{\$_} == 2 } keys %l) ? 1 : 0")" = 1 ]
}

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1)'

# --- a minority, which has the leader in it ---
old=$(leader)
run_is 0 'a dry run says what would be cut' d partition isolate leader -n
like "$out" "would cut: .*n$old" 'and names the leader'
like "$out" "group 1 .shard-1.: n$old loses leadership; another node takes over" \
	'and what becomes of its group'
holds 'but cuts nothing' uncut
run_is 0 'the leader is cut off' d partition isolate leader --for 10m
like "$out" "quorum: with n[0-9], n[0-9]; without: n$old" 'and drover says with whom the quorum is'
like "$out" "n$old: cut off from n[0-9], n[0-9]" 'each node is told'
holds 'the others elect a leader' until_true 60 leads_with_others "$old"
holds 'status exits with 3: degraded' until_true 60 exits_with 3 d status
like "$out" "the network is partitioned for another [0-9]+ s: .*n$old.*'drover heal' ends it" \
	'status shows the cut, how long, and what ends it'
write_after_fault 'INSERT INTO t VALUES(2)'
pass 'the majority goes on'
old_leads_no_more() {
	run d status -o json
	[ "$(j "\$G{$old}{role}")" != leader ]
}
holds 'the old leader has noticed' until_true 60 old_leads_no_more
holds 'and says why it leads no more' until_true 60 story_has \
	"^n$old .* event n$old leads shard-1 no longer: (it heard no majority|its process was paused)"
holds 'as the new one does' until_true 60 story_has " leads shard-1 .* on: n$old was silent for"
run on "$old" sql --timeout 3s -e 'INSERT INTO t VALUES(666)'
is "$code" 4 'the minority cannot write'
like "$err" 'cannot reach a majority' 'and says why'
run on "$old" sql --timeout 3s --read linearizable -e 'SELECT count(*) FROM t'
is "$code" 4 'nor read linearizably'
by_http() { # NODE STATEMENT: as its own clients do, for whom a node asks the others
	run curl -s -m 60 "http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))/v1/api/sql?timeout=3s" \
		-d "{\"sql\":\"$2\"}"
}
by_http "$old" 'INSERT INTO t VALUES(666)'
like "$out" '^\{"status":"error"' 'nor pass a write on to the other side'
run on "$old" sql --read stale -o json -e 'SELECT count(*) FROM t'
is "$out" '[{"count(*)":1}]' 'a stale read tells what it had'
holds 'the agents say in their logs who cut, what and how long' \
	log_has "$old" "warn +fault 'admin' cut the network to and from n[0-9] for 600.0 s"

run_is 0 'healing' d heal
holds 'all are in touch again' wait_health healthy
by_http "$old" 'SELECT 1'
like "$out" '"success"' 'and its clients are served again'
holds 'the node that was cut off catches up' \
	until_true 60 sql_gives 2 'SELECT count(*) FROM t' "$old" --read stale
sql 'SELECT count(*) FROM t WHERE x = 666' --read linearizable
is "$value" 0 'what the minority did not acknowledge is not there'
verify_ok 'all nodes hold the same'
run_is 0 'healing again does no harm' d heal

# --- no majority anywhere ---
run_is 8 'without a terminal a cut that costs the quorum is refused' d partition 1/2/3
like "$err" 'No node will reach a majority' 'and says what it would cost'
holds 'nothing is cut then' uncut
run_is 0 'with --yes it is done' d partition 1/2/3 --yes -o json
is "$(j '$_->{quorum} ? 1 : 0')" 0 'and the JSON says that there is no quorum'
is "$(j 'scalar @{$_->{cuts}}')" 6 'and lists the cuts'
holds 'status exits with 4: no quorum' until_true 60 exits_with 4 d status
like "$out" 'NO QUORUM: .*n1 / n2 / n3' 'and says which cut it is'
nobody_leads() {
	[ -z "$(leader)" ]
}
holds 'nobody leads any more' until_true 60 nobody_leads
run d sql --timeout 3s -e 'INSERT INTO t VALUES(3)'
is "$code" 4 'nothing can be written'

# --- another partition takes its place; healing one node ---
run_is 0 'a partition takes the place of the one before' d partition 3
run d status
like "$out" ' s: n1, n2 / n3' 'so only node 3 is cut off now'
run_is 0 'two nodes are isolated' d partition isolate 2 3 --yes
run_is 0 'one of them is healed' d heal 2
run d status
like "$out" ' s: n1 does not receive from n3; n3 does not receive from n1;' 'the other stays cut off from the third'
run_is 0 'all is healed' d heal
wait_health healthy || give_up 'the cluster is healthy'

# --- one way ---
run_is 0 'the leader is heard by nobody' d partition --one-way leader:followers -o json
old=$(j '$_->{cuts}[0]{from}')
is "$(j '$_->{quorum} ? 1 : 0')" 1 'the followers still make a quorum'
is "$(j "join ' ', map { \"\$_->{from}\" } @{\$_->{cuts}}")" "$old $old" 'only its sending is cut'
holds 'another node is elected' until_true 60 leads_with_others "$old"
write_after_fault 'INSERT INTO t VALUES(4)'
pass 'and takes writes'
run d status -o json
is "$(j "join ' ', map { \$_->{direction} } @{\$N{$old}{faults}}")" 'out out' \
	'the old one still hears: its faults are those of what it sends'
is "$(j "(grep { \$_->{lost} > 0 } @{\$N{$old}{faults}}) ? 1 : 0")" 1 'and messages were lost there'
run_is 0 'healing' d heal
wait_health healthy || give_up 'the cluster is healthy'
verify_ok 'all nodes hold the same'

# --- a bridge and a ring, of three ---
run_is 0 'a bridge leaves a quorum to each node' d partition bridge 1
write_after_fault 'INSERT INTO t VALUES(5)'
pass 'so writes go on'
run_is 8 'a ring of three has no quorum, so it asks' d partition ring
run d heal

# --- the lease runs out by itself; nobody is there to end it ---
run_is 0 'a cut for two seconds' d partition 3 --for 2s
holds 'ends by itself' until_true 60 uncut
holds 'and the agent says so' until_true 60 log_has 3 "the network cut by 'admin' .* has expired"
holds 'the cluster is healthy' wait_health healthy

# --- a node that cannot be told, and one that is restarted ---
run d kill 3
run_is 5 'with a node down, partition exits with 5' d partition 3 --for 10m
like "$err" 'n3: request to cut failed: .*; its peers still enforce the partition' \
	'says so, and what that means'
run_is 0 'the node comes up' d start 3
write_after_fault 'INSERT INTO t VALUES(6)'
is_cut_off() { # until then it may only be slow to begin
	run on 3 sql --timeout 2s -e 'INSERT INTO t VALUES(667)'
	[ "$code" = 4 ]
}
holds 'and is cut off although it was never told' until_true 60 is_cut_off
run_is 0 'healing' d heal
holds 'it is in touch again' wait_health healthy
verify_ok 'all nodes hold the same'
run d kill 3
run_is 5 'heal exits with 5 too' d heal
like "$err" 'n3: request to heal failed: ' 'and says which node was not told'
run d start 3

# --- who may, and what is no partition ---
cat >>"$C/cluster.ini" <<<''
for id in 1 2 3; do
	printf '\n[user rita]\nrole = reader\nkey = %s\n' \
		"$(sed -n '/^\[user admin\]/,$ s/^key = //p' "$C/node1/agent.ini" | head -n 1)" \
		>>"$C/node$id/agent.ini"
done
run_is 0 'a user who may only read' d restart all --yes
sed 's/^#user = .*/user = rita/; s/^#user_key = /user_key = /' "$C/cluster.ini" >"$C/rita.ini"
wait_health healthy || give_up 'the cluster is healthy'
run timeout 60 "$DROVER" -c "$C/rita.ini" partition 3
is "$code" 8 'may not cut the network'
like "$err" "'rita' has the role reader, but this request is only for admins" \
	'and is told so'
run timeout 60 "$DROVER" -c "$C/rita.ini" heal
is "$code" 8 'nor heal it'
holds 'nothing was cut' uncut

while IFS='|' read -r want args; do
	# shellcheck disable=SC2086
	run d partition $args
	is "$code" 2 "wrong usage: partition $args"
	like "$err" "$want" "says what is right: $want"
done <<'END'
specify a partition|
n1 is on two sides|1,2/1
there is no node '7'|1/7
cuts nothing|1,2,3
cuts nothing|all
bridge takes one node|bridge
bridge takes one node, but '1,2' matches 2|bridge 1,2
ring takes no nodes|ring 1
isolate takes the nodes|isolate
one-way takes A:B|--one-way 1
not both|3 --one-way 1:2
for must be 1ms to 1h|3 --for 2h
END

finish

#!/bin/bash
# A cluster grows, shrinks and has a dead node replaced, under load; nothing acknowledged is lost.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

# What a Perl expression makes of `drover member list`; $M{2} is node 2, $G[1] group 1.
members() { # EXPRESSION
	run d member list -o json
	j 'our %M = map { $_->{id} => $_ } @{$_->{members}}; our @G = @{$_->{groups}}; '"$1"
}

in_group() { # GROUP ID: the role there
	members 'my ($m) = grep { $_->{id} == '"$2"' } @{$G['"$1"']{members}}; $m ? $m->{role} : "none"'
}

make_cluster c --nodes 3 --shards 2
# The log is cut early, so that who comes later may have to come by snapshot.
for id in 1 2 3; do
	set_key "$id" wal keep_entries 200
done
run_is 0 'a cluster starts' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
must_write "INSERT INTO t WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
	WHERE i < 5000) SELECT i, hex(randomblob(50)) FROM n"
printf '# a comment of mine\n' >>"$C/cluster.ini"
is "$(members 'join ",", map { "$_->{name}:$_->{role}" } @{$_->{members}}')" \
	n1:voter,n2:voter,n3:voter 'member list lists the founders'

# --- a new node under load ---

start_stress --concurrency 4
run_is 0 'a node is added under load' d member add n4
like "$err" 'entries and .* to go' 'its progress is shown'
like "$err" 'voter in 3 of 3 groups' 'to the end'
is "$(in_group 0 4) $(in_group 1 4) $(in_group 2 4)" 'voter voter voter' \
	'then it is a voter in every group'
like "$(cat "$C/cluster.ini")" '^\[node 4\]' 'cluster.ini has it'
like "$(cat "$C/cluster.ini")" '^# a comment of mine' 'and still has its comments'
stop_stress 'during the addition'
holds 'all are well' wait_health healthy
holds 'the new node has every row' until_true 60 sql_gives 5000 'SELECT count(*) FROM t' 4 --read stale
verify_ok 'all four hold the same'

# --- transfer ---

run_is 0 'leadership is handed over' d transfer n4
is "$(leader)" 4 'to the node named'
run_is 0 'and back, of one group only' d transfer n1 --group 1
is "$(leader)" 1 'which then leads it'
run_is 2 'not to an unknown node' d transfer n9
like "$err" "there is no node 'n9'" 'with the reason'

# --- the leader goes, under load ---

start_stress --concurrency 4
# It hears late of everything: group 0, which another node leads, lets go of it before it has heard
# that it was removed.
run_is 0 'its disk is slow' d fault add n1 fsync-stall 100ms --yes
run_is 0 'the leader is removed under load' d member remove n1 --yes
like "$out" 'data remains' 'its data stay'
holds 'they do' test -d "$C/node1/data/log"
holds 'its agent has ended' test ! -e "$C/node1/droverd.pid"
is "$(in_group 0 1) $(in_group 1 1) $(in_group 2 1)" 'none none none' 'it is in no group any more'
unlike "$(cat "$C/cluster.ini")" '^\[node 1\]' 'cluster.ini has it no more'
like "$(cat "$C/cluster.ini")" '^#\[node 1\]' 'but as a comment'
stop_stress 'during the removal'
holds 'all are well' wait_health healthy
holds 'somebody leads' wait_leader
verify_ok 'the three hold the same'

# --- refused ---

run d member add n1
is "$code" 8 'a name does not come back'
like "$err" 'cannot be reused' 'with the reason'
run_is 2 'nobody is removed who is not there' d member remove n9 --yes
like "$err" "no member named 'n9'" 'with the reason'
run d member remove n2
is "$code" 8 'without --yes and a terminal nothing is removed'
is "$(members '$M{2}{role}')" voter 'it is not'

# It is started again by mistake: the others turn it away, and both say so.
background "$DROVERD" -c "$C/node1/agent.ini" 2>"$C/node1/droverd.log"
old=$!
holds 'a removed node is turned away' until_true 60 log_has 2 'rejected node 1 .* removed from the cluster'
holds 'and is told' until_true 60 log_has 1 'rejected this node'
kill -KILL "$old"

# --- a dead node is replaced: add the new one, remove the dead one ---

run_is 0 'node 3 is killed' d kill 3
rm -rf "$C/node3/data"
write_after_fault "UPDATE t SET v = 'new' WHERE x = 7"
run d member remove n2 --yes
is "$code" 8 'with one dead, another does not go'
like "$err" 'no quorum' 'with the reason'
run_is 0 'node 2 leads' d transfer n2
run d snapshot n3 n2
is "$code" 5 'the dead node copies nothing'
like "$out" '^n2 +2 ' 'node 2 copies its data all the same'
is_cut() {
	run d status -o json
	[ "$(j 'my ($g) = grep { $_->{group} == 2 } @{$N{2}{groups}}; $g->{first_index} > 1 ? 1 : 0')" = 1 ]
}
holds 'its log is cut' until_true 60 is_cut
run_is 0 'a new node comes' d member add n5
run_is 0 'the dead one goes' d member remove n3 --yes
holds 'all are well' wait_health healthy
is "$(members 'join ",", map { "$_->{name}:$_->{role}" } @{$_->{members}}')" \
	n1:removed,n2:voter,n3:removed,n4:voter,n5:voter 'as the list says'
holds 'the new one has every row' until_true 60 sql_gives new 'SELECT v FROM t WHERE x = 7' 5 --read stale
verify_ok 'the three hold the same'

# --- a learner, which is promoted and demoted ---

run_is 0 'a learner is added' d member add n6 --learner
is "$(in_group 1 6)" learner 'it has no vote'
run d status -o json
is "$(j '$G{6}{role}')" learner 'status says so'
run_is 0 'it is promoted' d member promote n6
is "$(in_group 1 6)" voter 'and votes'
run_is 0 'it is demoted' d member demote n6
is "$(in_group 1 6)" learner 'and does not'

# --- a node that never comes: the change is turned back ---

run d member add n7 --no-wait
is "$code" 0 'a node is added'
run d kill n7
run_is 0 'it goes again, dead as it is' d member remove n7 --yes
is "$(in_group 1 7)" none 'nothing is left of it'

# --- all that survives a restart of everything ---

run_is 0 'everything is restarted' d restart all --yes
holds 'all are well' wait_health healthy
is "$(members 'join ",", map { "$_->{name}:$_->{role}" } grep { $_->{role} ne "removed" } @{$_->{members}}')" \
	n2:voter,n4:voter,n5:voter,n6:learner 'the members are the same'
holds 'and the data' sql_gives 5000 'SELECT count(*) FROM t'

# --- one that was emptied asks the voters of today, not those of its agent.ini ---

run_is 0 'node 2 is stopped' d stop 2
rm -rf "$C/node2/data"
run_is 0 'it starts with an empty data directory' d start 2
not_rejoining() {
	[ ! -e "$C/node2/data/rejoining" ]
}
holds 'it takes part again, though founders of old are gone' until_true 60 not_rejoining
holds 'all are well' wait_health healthy
verify_ok 'all hold the same'

run_is 8 'an id that is none is not taken for another' d member add 99999 -n
like "$err" 'ids only increase, and the next is' 'which is said'
run_is 2 'nor is an empty name' d member add '' -n
run_is 2 'a member that is not there' d member promote nobody

# --- founded anew by those who are there now ---

run_is 0 'all data are removed' d clean --yes
run_is 0 'up makes a cluster of the nodes of today' "$DROVER" up "$C"
like "$out" 'healthy: all 4 nodes are up' 'which is healthy'
is "$(members 'join ",", map { "$_->{name}:$_->{role}" } @{$_->{members}}')" \
	n2:voter,n4:voter,n5:voter,n6:learner 'with the roles of cluster.ini'
must_write 'CREATE TABLE t(x)'

finish

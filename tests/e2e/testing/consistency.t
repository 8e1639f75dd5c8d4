#!/bin/bash
# drover test on clusters that are in use: it proves what it says, harms nothing, leaves nothing, and
# says what is missing when it cannot.
# Needs: e2e/alter_file
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

# Namespaces of such runs that are there.
leftovers() {
	run d sql -o tsv -e 'SHOW NAMESPACES'
	grep -c '^drover_test_' "$WORK/out"
}

make_cluster c --nodes 3 --replicas 2 --shards 2
set_key 5 replica namespaces main
run d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE own(x INTEGER PRIMARY KEY); INSERT INTO own VALUES(1)'

run_is 0 'a healthy cluster passes' d test
like "$out" 'All 9 steps passed\.' 'and is told so'
like "$out" 'read on n1, n2, n3 and n4$' 'the replica takes part in reads'
like "$out" 'same log entry .* on n1, n2, n3, n4 and n5$' 'the one with a filter in what it has'
is "$(leftovers)" 0 'nothing is left of it'
run_is 0 'as JSON' d test -o json
is "$(j '$_->{ok} && @{$_->{steps}} == 9 && @{$_->{left_out}} == 0 &&
	!grep { !$_->{ok} || $_->{ms} <= 0 || !length $_->{name} } @{$_->{steps}}')" 1 \
	'it is the document of drover check'
run_is 0 'as TSV' d test -o tsv
is "$(awk -F'\t' 'NF == 5 && $3 == "ok"' "$WORK/out" | wc -l)" 9 'a line is a step'

# Two at a time, and what a killed run of long ago has left.
must_write 'CREATE NAMESPACE drover_test_1000000000_0000cafe'
background d test >"$WORK/other.out" 2>&1
other=$!
run_is 0 'one run while there is another' d test
like "$err" 'DROP NAMESPACE drover_test_1000000000_0000cafe' 'which names what was left long ago'
wait "$other"
is "$?" 0 'the other one passes too'
must_write 'DROP NAMESPACE drover_test_1000000000_0000cafe'

# From a machine that has no way to the nodes but the network.
perl -pe 's/^control.*//; s/^(\[node .*)/$1\ncontrol = none/' "$C/cluster.ini" >"$C/afar.ini"
run_is 0 'nodes that nobody controls pass' "$DROVER" -c "$C/afar.ini" test

# Slow links make it last long enough to be ended on its way.
run d fault add all delay 100ms --for 10m
[ "$code" = 0 ] || give_up 'links can be slow'
run_is 0 'a read that all agree on comes, too, from nodes that are far from each other' \
	d sql "$(follower)" --read linearizable -e 'SELECT x FROM own'
is_under_way() {
	grep -q '^  3 ' "$WORK/slow.out"
}
begin_slowly() { # [FLAG...]: leaves its pid in $slow
	: >"$WORK/slow.out"
	"$DROVER" -c "$C/cluster.ini" test "$@" </dev/null >"$WORK/slow.out" 2>&1 &
	slow=$!
	children+=("$slow")
	until_true 60 is_under_way || give_up 'it is under way'
}
end_by() { # SIGNAL
	begin_slowly
	kill -"$1" "$slow"
	wait "$slow" 2>/dev/null
	code=$?
}
drop_leftovers() {
	local name names
	leftovers >/dev/null
	mapfile -t names < <(grep '^drover_test_' "$WORK/out")
	for name in ${names[@]+"${names[@]}"}; do
		must_write "DROP NAMESPACE $name"
	done
}
for signal in INT TERM; do
	end_by "$signal"
	is "$code" 130 "SIG$signal ends it"
	is "$(leftovers)" 0 'and nothing is left'
done
end_by KILL
is "$(leftovers)" 1 'SIGKILL leaves its namespace'
run d fault clear
run_is 0 'which does not disturb the next run' d test
drop_leftovers

run d fault add all delay 100ms --for 10m
begin_slowly --timeout 4s
run_is 0 'the majority is killed on its way' d kill 2 3 --yes
wait "$slow"
like "$?" '^[456]$' 'then it says what is missing'
like "$(cat "$WORK/slow.out")" "drover start n2 n3" 'what brings it back'
like "$(cat "$WORK/slow.out")" "DROP NAMESPACE drover_test_" 'and what it had to leave'
run_is 0 'the nodes are started' d start all
run d fault clear
wait_health healthy || give_up 'the cluster becomes healthy'
drop_leftovers

# Who may what.
run_is 0 'a writer' d user add wendy --role writer
run_is 0 'a reader' d user add rob --role reader
known() { # USER...
	local user
	for user in "$@"; do
		run "$DROVER" -c "$C/$user.ini" sql -e 'SELECT 1'
		[ "$code" = 0 ] || return 1
	done
}
until_true 60 known wendy rob || give_up 'the users are known'
run_is 0 'a writer can run it' "$DROVER" -c "$C/wendy.ini" test
like "$out" 'digests require an admin' 'with what a writer may compare'
run_is 8 'a reader cannot' "$DROVER" -c "$C/rob.ini" test
like "$err" "user 'rob' may not create one" 'and is told what is missing'

run_is 2 'a time of nothing is refused' d test --timeout 0
run_is 2 'so is an argument' d test n1

# Nodes are missing.
must config set auto_repair=no
run_is 0 'one node is killed' d kill 3 --yes
run_is 3 'the others pass' d test
like "$out" 'All 9 steps passed on the nodes that took part' 'as far as they go'
like "$err" 'skipping n3: down' 'and the missing one is named'
like "$err" "drover start n3" 'with what brings it back'
run d test -o json
is "$code $(j 'join " ", @{$_->{left_out}}')" '3 n3' 'in JSON too'
run_is 0 'a second one is killed' d kill 2 --yes
run_is 4 'without a quorum there is nothing to test' d test
like "$err" 'drover start' 'but a remedy'
run_is 0 'the others are killed' d kill all --yes
run_is 5 'without any node neither' d test
like "$err" 'drover start all' 'and that is said'

# One node has a row that the others do not have.
data=$(echo "$C"/node2/data/group-*/ns-*.db)
for file in $data; do
	alter_file "$file" 'UPDATE own SET x = 2' 2>/dev/null && changed=$file
done
[ -n "${changed:-}" ] || give_up 'a row can be changed behind its back'
run_is 0 'they are started' d start all
differs() {
	run d test
	[ "$code" = 7 ]
}
holds 'data that differ are a violation' until_true 60 differs
like "$err" 'VIOLATED in step 8: .*data differ .*namespace main' 'and are named'
is "$(leftovers)" 0 'nothing is left after it'

finish

#!/bin/bash
# A survivor that was made a cluster of its own, while those that it gave up are still there.
# Needs: e2e/stranger
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

stranger=$(dirname "$DROVER")/e2e/stranger
start_cluster c --nodes 3
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)'
must_write 'INSERT INTO t VALUES(1)'
verify_ok 'all hold the same'
run d status -o json
cluster=$(j '$_->{cluster_id}')
peer=$(j '$N{1}{addresses}{peer}')
run_is 0 'node 1 is stopped' d stop 1
# The others go on, in later terms than the one that node 1 makes itself.
write_after_fault 'INSERT INTO t VALUES(2)'
for to in n2 n3 n2 n3 n2 n3 n2 n3; do
	wait_for 60 exits_with 0 d transfer "$to"
done
write_after_fault 'INSERT INTO t VALUES(3)'
run timeout 60 "$DROVERD" recover -c "$C/node1/agent.ini" --force-new-cluster --yes
is "$code" 8 'it is not recovered while the others serve'
like "$out" 'n2 +is still serving' 'and says who does'
run_is 0 'they are paused' d pause 2 3 --yes
run timeout 60 "$DROVERD" recover -c "$C/node1/agent.ini" --force-new-cluster --yes
is "$code" 0 'while they do not answer it is, though no majority was lost'
run_is 0 'they come back' d resume 2 3
# The others try it too, but may pause just when it would tell them this.
knock() { # as node 2
	until log_has 1 'recovered: this node is now a single-node cluster'; do
		"$stranger" "$peer" "$cluster" 2:n2 "$C/node2/node.key" 1 hello sound
	done >/dev/null 2>&1
}
background knock
run d start 1
holds 'it alone is the cluster to itself' until_true 60 log_has 1 'recovered: this node is now a single-node cluster'
holds 'the others were turned away until then' log_has 1 'rejected node [23] .*: this node was recovered as a separate cluster'
holds 'and are afterwards' until_true 60 log_has 1 'rejected node [23] .*: it was removed'
is "$(sql 'SELECT count(*) FROM t' 1 --read stale && echo "$value")" 1 'it holds what it had'
holds 'they hold what they had' until_true 60 sql_gives 3 'SELECT count(*) FROM t' 2 --read stale
# Somebody who knows all three may write to either cluster.
awk '/^\[/ { out = /^\[node 1\]/ } !out' "$C/cluster.ini" >"$C/others.ini"
run_is 0 'those who know only them write there' "$DROVER" -c "$C/others.ini" sql -e 'INSERT INTO t VALUES(4)'
holds 'and are warned' until_true 60 log_has 2 'recover has made node 1 a separate cluster'
holds 'each goes on by itself' until_true 60 sql_gives 4 'SELECT count(*) FROM t' 3 --read stale
is "$(sql 'SELECT count(*) FROM t' 1 --read stale && echo "$value")" 1 'and nothing is mixed'

finish

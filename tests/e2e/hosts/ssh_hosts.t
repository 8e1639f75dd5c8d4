#!/bin/bash
# Hosts are restarted, lose their disks, move, and never come back: for each there is one command,
# which `drover status` names (drover-membership(7)).
# Needs: root sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/hosts.sh
. "$(dirname "$0")/hosts.sh"

make_hosts 3 ssh
T=$WORK/$BED
run_is 0 'a cluster is deployed' d deploy all
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1)'

move() { # NODE HOST
	perl -pi -e '
		BEGIN { our ($node, $host) = splice(@ARGV, 0, 2) }
		$in = /^\[node $node\]/ if /^\[/;
		s/10\.99\.0\.\d/10.99.0.$host/, s/host\d/host$host/ if $in' "$1" "$2" "$C/cluster.ini"
}
has_data() { # HOST
	testbed on "$1" timeout 20 drover sql "$2" --read stale -o tsv -e 'SELECT x FROM t' 2>/dev/null |
		grep -qx 1
}

testbed reboot 2
holds 'a host that is restarted brings its agent back' wait_health healthy

# A deploy that broke off may have left the right to found the cluster here.
run d kill n2 --yes
rm -rf "$T/host2/node2"
mkdir -p "$C/node2/data"
touch "$C/node2/data/founding"
run d status
like "$out" "^n2: files are missing from .*'drover deploy n2'" 'an empty disk is told, with the command'
run_is 0 'which brings the node back' d deploy n2
holds 'with its data' until_true 60 has_data 2 n2
is "$(ls "$C/node2/data" "$T/host2/node2/data/founding" 2>/dev/null)" "$C/node2/data:" \
	'from the others: it founds nothing a second time'
wait_health healthy || give_up 'the cluster is healthy again'

testbed add >/dev/null
move 3 4
run d status
like "$out" "^n3: its address is 10.99.0.4:9093 in cluster.ini but 10.99.0.3:9093 on the other nodes; 'drover deploy n3'" \
	'a new place in cluster.ini is told, with the command'
run_is 8 'which does nothing while the agent of before runs' d deploy n3
like "$err" 'n3 is still running at 10.99.0.3:7003' 'and says so'
testbed unplug 3
run_is 0 'without it the node is brought to its new host' d deploy n3
like "$err" 'n3: the other nodes know that it has moved from 10.99.0.3:9093 to 10.99.0.4:9093' \
	'and the others are told'
holds 'where it gets its data' until_true 60 has_data 4 n3
wait_health healthy || give_up 'the cluster is healthy again'

testbed unplug 4
run d status
like "$out" "lost: 'drover member remove n3'" 'a host that is gone is told, with the command'
run_is 0 'which takes its node out' d member remove n3 --yes
run_is 0 'and out of the way' d start all
is "$(grep -c 'n3' <<<"$out$err")" 0 'of every command that follows'

# --- too few know each other's addresses ---

testbed plug 3
testbed add >/dev/null
run d stop all --yes
move 1 3
move 2 5
run_is 0 'a cluster that has moved as a whole is deployed anew' \
	testbed run sh -c "mv $T/host1/node1 $T/host3/node1 && mv $T/host2/node2 $T/host5/node2 && drover deploy all"
holds 'and goes on' until_true 60 sql_gives 1 'SELECT x FROM t'

finish

#!/bin/bash
# A node joins from elsewhere with a token; tokens that are no good; a host that moved; the last
# survivor of a cluster goes on.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)'
must_write "INSERT INTO t WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
	WHERE i < 1000) SELECT i FROM n"
rpc1=127.0.0.1:$((base + 1))

members() { # EXPRESSION
	run d member list -o json
	j 'our %M = map { $_->{id} => $_ } @{$_->{members}}; '"$1"
}

is_in_place() { # ID ROLE
	[ "$(members 'join ",", map { my ($m) = grep { $_->{id} == '"$1"' } @{$_->{members}};
		($m ? $m->{role} : "none") . ($_->{settled} ? "" : "?") } @{$_->{groups}}')" = "$2,$2" ]
}

# --- joining ---

run_is 0 'a token is made' d member token --for 10m
like "$out" '^c\.[0-9a-f]{64}$' 'it names the cluster'
printf '%s\n' "$out" >"$WORK/token"

mkdir -p "$C/node4" # its log is where lib.sh looks for crashes
background "$DROVERD" --join "$rpc1" --token "$WORK/token" --dir "$C/node4" \
	--peer 127.0.0.1:$((base + 20)) --rpc 127.0.0.1:$((base + 21)) 2>"$C/node4/droverd.log"
holds 'a node that joins becomes a voter of every group' until_true 60 is_in_place 4 voter
like "$(cat "$C/node4/agent.ini")" '^joined = yes' 'its agent.ini says how it came'
is "$(stat -c %a "$C/node4/node.key")" 600 'its key is its own'
unlike "$(tr '\0' ' ' <"/proc/$(pid_of 4)/cmdline")" "$(cat "$WORK/token")" \
	'the secret is not in its arguments'
run d status -o json
is "$(j '$N{4}{state}')" up 'status shows it, though cluster.ini does not know it'
run d restart --rolling all
like "$code $err" '^3 .*the member n4 is left out' 'a restart of all nodes reports that it is incomplete'
for verb in stop kill pause; do
	run d $verb all --dry-run
	like "$err" 'the member n4 is left out' "so does $verb"
done
run d shell all -- true
like "$code $err" '^0 .*the member n4 is left out' "and shell, which keeps the command's status"
run_is 0 'start has nothing to report while it runs' d start all
run d snapshot all -g 0 -o tsv
like "$out" '^n4' 'snapshot includes it'
run_is 0 'it is cut off' d partition isolate n4 --for 10m --yes
run d heal
like "$out" '^n4: connected to all nodes' 'heal includes it'
holds 'so the cluster recovers' wait_health healthy
kill -STOP "$(pid_of 4)"
holds 'start reports it once it is down' until_true 60 exits_with 3 d start all
kill -CONT "$(pid_of 4)"
holds 'it comes back' wait_health healthy
run_is 0 'it can lead' d transfer n4
run_is 0 'and hand over again' d transfer n1

# --- tokens that are no good ---

mkdir -p "$WORK/other"
join_other() { # TOKENFILE
	run timeout 60 "$DROVERD" --join "$rpc1" --token "$1" --dir "$WORK/other" \
		--peer 127.0.0.1:$((base + 24)) --rpc 127.0.0.1:$((base + 25))
}
join_other "$WORK/token"
is "$code" 1 'a token that was used is refused'
like "$err" 'already used by n4' 'with the reason'
holds 'nothing was written' test ! -e "$WORK/other/agent.ini"
tr '0-9' '1-90' <"$WORK/token" >"$WORK/wrong"
join_other "$WORK/wrong"
is "$code" 1 'a token that nobody made is refused'
like "$err" 'rejected this join token' 'with the reason'
echo garbage >"$WORK/garbage"
join_other "$WORK/garbage"
is "$code" 1 'text that is no token is refused'
like "$err" 'invalid join token' 'with the reason'
run d member token --for 1s
printf '%s\n' "$out" >"$WORK/short"
sleep 2
join_other "$WORK/short"
is "$code" 1 'a token that has expired is refused'
like "$err" 'expired' 'with the reason'
run d member token
printf '%s\n' "$out" >"$WORK/good"
mkdir -p "$WORK/other/data/log"
touch "$WORK/other/data/log/something"
join_other "$WORK/good"
is "$code" 1 'a directory with data is refused'
like "$err" 'not empty' 'with the reason'
run "$DROVERD" --join "$rpc1" --token "$WORK/good" --dir "$C/node4"
is "$code" 1 'a node joins once'
like "$err" 'already exists' 'with the reason'

# A token is good for joining only.
run d member token
is "$code" 0 'a reader of secrets has nothing else to ask'

# --- a host that moved ---

run_is 0 'node 3 is stopped' d stop 3
perl -pi -e 's/127\.0\.0\.1:'$((base + 8))'\b/127.0.0.1:'$((base + 28))'/;
	s/127\.0\.0\.1:'$((base + 9))'\b/127.0.0.1:'$((base + 29))'/' "$C/node3/agent.ini" "$C/cluster.ini"
run_is 0 'it starts at other addresses' d start 3
moved() {
	[ "$(members '$M{3}{peer}')" = 127.0.0.1:$((base + 28)) ]
}
holds 'the cluster hears of it' until_true 60 moved
holds 'and all are well' wait_health healthy
must_write 'INSERT INTO t VALUES(1001)'
holds 'it gets what is written' until_true 60 sql_gives 1001 'SELECT count(*) FROM t' 3 --read stale
verify_ok 'all hold the same'

# --- recovery from the last survivor ---

run_is 0 'who will survive does not lead' d transfer n1
pid4=$(pid_of 4)
run_is 0 'three of four are lost' d kill 1 3 --yes
kill -KILL "$pid4"
wait_health no_quorum || give_up 'the quorum is lost'
run_is 4 'nothing goes on' d sql --timeout 2s -e 'INSERT INTO t VALUES(2000)'
run timeout 20 "$DROVERD" recover -c "$C/node2/agent.ini" --force-new-cluster --yes
is "$code" 8 'a node that runs is not recovered'
run d stop 2 --yes
run timeout 20 "$DROVERD" recover -c "$C/node2/agent.ini" --force-new-cluster
is "$code" 8 'without an answer nothing is changed'
like "$out" 'shard-1 +log up to [0-9]+ \(term [0-9]+\), last written at 20' 'what it has is told'
like "$out" 'acknowledged will be lost' 'and what may be lost'
run timeout 20 "$DROVERD" recover -c "$C/node2/agent.ini" --force-new-cluster --yes
is "$code" 0 'with an answer it is done'
run timeout 20 "$DROVERD" recover -c "$C/node2/agent.ini" --force-new-cluster --yes
is "$code" 0 'done twice it is as done once'
like "$out" 'this node is already the only member' 'and says so'
run d start all
is "$code" 8 'of all nodes those that were given up do not start: they would be a majority of what was'
like "$err" '^n1: not started: n2 was recovered without it' 'with the reason'
like "$out" '^n2: started' 'the survivor does'
write_after_fault 'REPLACE INTO t VALUES(3000)'
is "$(sql 'SELECT count(*) FROM t' && echo "$value")" 1002 'with all that it had'
alone() {
	[ "$(members 'join ",", map { "$_->{name}:$_->{role}" } @{$_->{members}}')" = \
		n1:removed,n2:voter,n3:removed,n4:removed ]
}
holds 'it alone is the cluster' until_true 60 alone
holds 'and says when that is known' until_true 30 test ! -e "$C/node2/data/recovered"
background "$DROVERD" -c "$C/node1/agent.ini" 2>"$C/node1/droverd.log"
old=$!
holds 'a lost node that comes back is turned away' until_true 30 log_has 2 'rejected node 1 .* removed'
kill -KILL "$old"
run_is 0 'a lost node is taken out of cluster.ini' d member remove n1 --yes
unlike "$(cat "$C/cluster.ini")" '^\[node 1\]' 'where start looks for it no more'
run_is 0 'new nodes make it whole' d member add n5
run_is 0 'one after the other' d member add n6
run_is 0 'and it restarts as it is' d restart n2 n5 n6 --yes
holds 'all are well' wait_health healthy
verify_ok 'all hold the same'

finish

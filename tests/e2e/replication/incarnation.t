#!/bin/bash
# Data directories, snapshots and feed positions of another incarnation of a cluster are rejected.
# The other incarnation has the same name, keys and addresses: the cluster is rebuilt in place.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

has_incarnation() { # NODE...: all report the same id, which is left in $id
	run d status -o json
	id=$(j 'my %ids = map { ($N{$_}{incarnation}{id} // "none") => 1 } qw('"$*"'); join ",", keys %ids')
	[[ $id =~ ^[0-9]{18}$ ]] || return 1
	local node
	for node; do
		grep -q "^$id " "$C/node$node/expected-incarnation" || return 1
	done
}

# Nodes 1 and 2 are in the same term of group 0, and its leader has applied its whole log.
meta_has_settled() {
	run d status -o json
	[ "$(j 'my @g = grep { $_->{group} == 0 } map { @{$N{$_}{groups} // []} } 1, 2;
		@g == 2 && $g[0]{term} == $g[1]{term} &&
			grep { $_->{role} eq "leader" && $_->{last_index} && $_->{applied} >= $_->{last_index} } @g')" = 1 ]
}

fingerprint() { # NODE
	(cd "$C/node$1/data" && find . -printf '%p %s %T@\n' | sort)
}

refuses() { # NODE REGEX NAME
	local before
	before=$(fingerprint "$1")
	run_agent "$C/node$1/agent.ini"
	like "$code $(tail -n 1 <<<"$err")" "^1 .*$2" "$3"
	is "$(fingerprint "$1")" "$before" 'and the directory is unchanged'
}

# Exchanges a file or directory of a node with that of a saved node; a second call undoes it.
swap() { # NODE SAVED-NODE PATH
	mv "$C/node$1/$3" "$WORK/swapped" && mv "$2/$3" "$C/node$1/$3" && mv "$WORK/swapped" "$2/$3"
}

# Leaves the HTTP status in $http and the body, up to the first event with this text, in $out.
feed() { # NODE QUERY LAST-EVENT-ID [TEXT]
	out=$(perl -MIO::Socket::INET -e '
		my ($port, $query, $last, $text) = @ARGV;
		my $s = IO::Socket::INET->new("127.0.0.1:$port") or die "connect: $!";
		alarm 60;
		print $s "GET /v1/api/wal?$query HTTP/1.0\r\n", $last ? "Last-Event-ID: $last\r\n" : "", "\r\n";
		while (<$s>) { print; last if /$text/ }
	' $((base + 4 * ($1 - 1) + 2)) "$2" "$3" "${4:-^(data:|: at)}")
	http=$(head -n 1 <<<"$out" | cut -d ' ' -f 2)
	said=$out
}

# Starts an agent that may never get a leader.
start_stray() { # NODE
	: >"$C/node$1/droverd.log"
	background "$DROVERD" -c "$C/node$1/agent.ini" 2>>"$C/node$1/droverd.log"
	stray[$1]=$!
	until_true 60 log_has "$1" 'serving clients' || give_up 'a node starts alone'
}

small_logs() { # NODE...
	local node
	for node; do
		set_key "$node" wal segment_mb 1
	done
}

# --- the first incarnation ---

make_cluster c --nodes 3 --replicas 1
small_logs 1 2 3 4
run d start all
holds 'all nodes of a new cluster get the same incarnation' until_true 60 has_incarnation 1 2 3 4
old=$id
run d status
like "$out" "incarnation $old" 'status shows it'
must_write "CREATE TABLE t(v); INSERT INTO t VALUES('foreign 1'), ('foreign 2')"
run_is 0 'a backup is taken' d backup "$WORK/old.db" -o json
is "$(j '$_->{incarnation}')" "$old" 'and names the incarnation'
seq=$(j '$_->{seq}')
must_write "INSERT INTO t VALUES('foreign 3')"
run d snapshot all
feed 1 from=1 '' 'foreign 2'
within=$(grep -o "^id: .*\..*\.$old$" <<<"$out" | tail -n 1 | cut -c 5-)
after=$(grep '^id: ' <<<"$out" | tail -n 1 | cut -c 5-)
is "$after" "0$seq.$old" 'an event id names the incarnation'
feed 2 '' "$within" '^data:'
like "$out" 'foreign 2' 'a feed resumes within an entry, on another node'
for position in "$after" "0$seq"; do
	feed 4 '' "$position" '^data:'
	like "$out" 'foreign 3' "and after it, at a replica ($position)"
done
run d wal all -o json --from "$seq" --incarnation "$old"
like "$out" "\"incarnation\":\"$old\",\"op\":\"start\"" 'so does the start of a feed'
background "$DROVER" -c "$C/cluster.ini" wal all -o json -f --from 1 >"$WORK/feed" 2>"$WORK/feed.err"
follower=$!
until_true 60 grep -q 'foreign 3' "$WORK/feed" || give_up 'a feed follows the log'
run d kill all --yes
mkdir "$WORK/old"
cp -a "$C"/node? "$C/cluster.ini" "$WORK/old"

# --- rebuilt, and restored ---

run_is 0 'the cluster is wiped' d clean --yes
run d start all
holds 'and gets an incarnation again' until_true 60 has_incarnation 1 2 3 4
new=$id
holds 'which is another one' test "$new" != "$old"
run_is 0 'a backup restores there' d restore "$WORK/old.db" --yes
must_write "UPDATE t SET v = 'own'"
for i in 1 2 3 4; do
	must_write "INSERT INTO t VALUES('own $i')"
done
run_is 8 'but not with the changes of its log' d restore "$WORK/old.db" --until $((seq + 1)) -d later --yes
like "$err" "incarnation $old.*incarnation $new" 'with the reason'
run d wal all -o json --from 1
echo "$out" >"$WORK/new.feed"
run_is 8 'nor with a feed saved from it' d restore "$WORK/old.db" --changes "$WORK/new.feed" -d later --yes
like "$err" "incarnation $new.*$old" 'with the reason'
run_is 0 'a feed of its own incarnation applies' d restore "$WORK/old.db" --changes "$WORK/feed" -d later --yes

wait_for 60 is_gone "$follower"
wait "$follower"
is "$?" 8 'a feed that was running ends'
like "$(<"$WORK/feed.err")" "incarnation $old.*rebuilt" 'with the reason'
unlike "$(<"$WORK/feed")" '"own' 'and has nothing of the new cluster'
run_is 8 'a saved position is rejected' d wal all -o json --from "$seq" --incarnation "$old"
run_is 0 'one without an incarnation is accepted' d wal all -o json --from "$seq"
run_is 8 'unless it is beyond the end of the log' d wal n4 -o json --from 1000 -f
like "$err" 'the log of group 1 ends at' 'with the reason'
run_is 2 'a malformed id is a usage error' d wal all --from 1 --incarnation 17
while read -r want node query position; do
	feed "$node" "${query#-}" "$position"
	is "$http" "$want" "HTTP, node $node: $query $position"
done <<EOF
410 1 - $after
410 4 - $within
410 1 from=$after
410 1 from=$seq&incarnation=$old
410 1 incarnation=$old 0$seq.$new
410 1 incarnation=$new $after
200 1 from=$seq&incarnation=$new
200 1 - 0$seq
200 1 - $seq.1
410 1 - 01000
410 2 - 1000.1
410 3 from=1000
410 4 - 01000.$new
400 1 incarnation=17
400 1 - $seq.1.17
EOF

# --- foreign directories ---

run d stop 3 4 --yes
for node in 3 4; do
	swap "$node" "$WORK/old/node$node" data
	refuses "$node" "another cluster.*incarnation $old.*incarnation $new" "node $node refuses a foreign directory"
	swap "$node" "$WORK/old/node$node" expected-incarnation
	refuses "$node" "another cluster.*voters of c run incarnation $new" 'also if only the others can tell'
	swap "$node" "$WORK/old/node$node" expected-incarnation
	swap "$node" "$WORK/old/node$node" data
done
for part in log group-0 group-1 snapshots; do
	swap 3 "$WORK/old/node3" "data/$part"
	refuses 3 "data/$part.* another cluster" "a foreign $part is refused"
	swap 3 "$WORK/old/node3" "data/$part"
done
swap 3 "$C/node4" data
refuses 3 'belongs to another node' "so is another node's directory"
swap 3 "$C/node4" data

# A voter and a replica start with foreign data while nobody can contradict them.
run d kill all --yes
for node in 3 4; do
	swap "$node" "$WORK/old/node$node" data
	swap "$node" "$WORK/old/node$node" expected-incarnation
	start_stray "$node"
done
run d start 1 2
for node in 3 4; do
	holds "node $node ends when the majority is back" until_true 60 is_gone "${stray[node]}"
	holds 'with the reason' log_has "$node" "error .*another cluster.*run incarnation $new"
	unlike "$(cat "$C/node$node"/data/log/*.seg | grep -ac 'own 4')" '^[1-9]' 'and got no entries'
done
holds 'the others kept their rows' until_true 60 sql_gives 0 "SELECT count(*) FROM t WHERE v LIKE 'foreign%'"
rm -rf "$C/node3/data"
run d start 3
holds 'emptied, it joins the current incarnation' until_true 60 has_incarnation 1 2 3

# --- recovery ---

recover() {
	run timeout 60 "$DROVERD" recover -c "$C/node1/agent.ini" --force-new-cluster --yes
}
run d stop 1 --yes
recover
is "$code" 8 'recover refuses while the others run'
like "$err" 'still running \(n2, n3\)' 'and names them'
holds 'and changes nothing' test ! -e "$C/node1/data/recovered"
run d kill 2 3 --yes
rm -rf "$C/node3/data"
run d start 3
mkdir "$WORK/before"
cp -a "$C/node1/data" "$WORK/before"
recover
is "$code" 0 'a node that runs without data does not prevent it'
run d start 1
recovered() {
	has_incarnation 1 && [ "$id" != "$new" ]
}
holds 'the survivor starts a new incarnation' until_true 60 recovered
third=$id
feed 1 '' "0$seq.$new"
is "$http" 410 'earlier positions are rejected'
refuses 2 "incarnation $new, which has ended.*$third" 'a node that was given up does not start'
run_is 0 'a new node replays the log of both incarnations' d member add n5
holds 'and arrives at the new one' until_true 60 has_incarnation 1 5
run d kill all --yes
swap 1 "$WORK/before" data
refuses 1 'before droverd recover' "the survivor's earlier directory is refused"

# --- a cluster of one ---

make_cluster one --nodes 1
small_logs 1
run d start 1
until_true 60 has_incarnation 1 || give_up 'a single node gets an incarnation'
first=$id
must_write "CREATE TABLE t(v); INSERT INTO t VALUES('first')"
run d kill 1 --yes
mv "$C/node1/data" "$WORK/data"
run d start 1
holds 'an emptied single node founds a new incarnation' until_true 60 has_incarnation 1
run d kill 1 --yes
swap 1 "$WORK" data
refuses 1 "incarnation $first.*incarnation $id" 'and refuses the earlier directory with nobody to ask'
cp "$C/node1/data/incarnation" "$C/node1/expected-incarnation"
run_is 0 'unless the administrator says so' d start 1
holds 'then it has those rows' until_true 60 sql_gives first 'SELECT v FROM t'
run d kill 1 --yes

# --- a node that a rebuild has missed ---

# Its terms are higher and its log is longer, so it would win an election among the founders.
C=$WORK/c
cp "$WORK/old/cluster.ini" "$C"
for node in 1 2 3; do
	rm -rf "$C/node$node"
	cp -a "$WORK/old/node$node" "$C"
done
for node in 1 2; do
	rm -rf "$C/node$node/data"
	mkdir "$C/node$node/data"
	touch "$C/node$node/data/founding"
done
start_stray 3
run d start 1
holds 'an old node refuses the founder of a new cluster' until_true 60 log_has 3 'n1 is starting a new cluster'
run d kill 3 --yes
run d start 2
write_after_fault 'CREATE TABLE IF NOT EXISTS t(v)'
# The write needed only group 1, but a starting node judges the others by group 0.
until_true 60 meta_has_settled || give_up 'group 0 of the new cluster has a leader'
refuses 3 'another cluster.*no incarnation id yet' 'and does not start once they have a leader'
run d kill all --yes

# Data of a cluster that never had an id, since one of its nodes never started.
make_cluster young --nodes 3
small_logs 1
for round in 1 2; do
	start_stray 1
	run d kill 1 --yes
	[ "$round" = 2 ] && break
	cp -a "$C/node1/data" "$WORK/before/young"
	run d clean --yes
done
rm -rf "$C/node1/data"
mv "$WORK/before/young" "$C/node1/data"
refuses 1 'another cluster.*incarnation not known' 'data from before the id are refused too'

finish

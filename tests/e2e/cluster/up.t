#!/bin/bash
# `drover up` and `make up` on a machine that is not empty: other clusters, taken ports, directories that
# are gone or have blanks in their names. What they print at the end can be pasted.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --net # the default ports must be free

up() { # DIR [FLAG...]
	run timeout 240 "$DROVER" up "$@"
}
listen() { # PORT: somebody else's
	background perl -MIO::Socket -e '$| = 1; my $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1",
		LocalPort => shift, Listen => 1, ReuseAddr => 1) or die; print "ready\n"; sleep' "$1" >"$WORK/listens"
	until_true 60 test -s "$WORK/listens" || give_up "port $1 can be listened on"
}
cd "$WORK" || exit 1

# --- a second cluster beside the first ---

mkdir 'my work'
cd 'my work' || exit 1
up some/where --nodes 1
is "$code" 0 'a cluster is made in a directory whose parent is not there yet'
up two --nodes 3
is "$code" 0 'and a second one beside it'
like "$err" 'in use by process [0-9]+ \(.*droverd -c .*/some/where/node1/agent.ini\): this cluster gets the ports [0-9]+ to [0-9]+' \
	'which says who has the usual ports, and what it takes instead'
cd / || exit 1
up "$WORK/my work/two"
line=$(sed -n 's/^Connect: *//p' <<<"$out")
run bash -c "$line -o tsv -e 'SELECT 41 + 1'"
like "$out" '^42$' 'the line that it prints can be pasted, though there are blanks in it'
cd "$WORK/my work" || exit 1

port=$(sed -nE 's/^rpc = .*:([0-9]+)$/\1/p' two/cluster.ini | head -n 1)
up three --base-port "$port"
is "$code" 1 'ports that were asked for and are taken are refused'
like "$err" "127.0.0.1:$port is in use by process .*nothing was created" 'with the reason'
holds 'before anything is written' test ! -e three

# --- what is in the way of a cluster that is there ---

C="$WORK/my work/two"
run_is 0 'the second one is stopped' d stop all --yes
listen "$port"
up two
is "$code" 1 'somebody else has a port now'
like "$err" "127.0.0.1:$port is in use by process ${children[-1]} \(perl.*stop that, or give n1 another port" 'who, and what to do'
like "$out" 'degraded: n1 is down;' 'the other nodes are started'
kill "${children[-1]}"

rm -r two/node3
run_is 0 'a node is stopped and its directory deleted' d kill 3 --yes
up two
is "$code" 3 'the others go on'
like "$err" "n3: its directory .*/two/node3 is missing.*'drover member remove n3'.*'drover member add'" 'and it says how to replace it'
run_is 0 'which works: it is removed' d member remove n3 --yes
run_is 0 'another one added' d member add n4
holds 'and all is well' wait_health healthy
run_is 0 'all are killed' d kill all --yes
rm -r two/node?
up two
is "$code" 1 'without any directory there is nothing to start'
like "$err" 'remove that file and the directory keys' 'and it says what to do'
rm -r two/cluster.ini two/keys
up two --nodes 1
is "$code" 0 'after which there is a new cluster'

# --- somebody else's ---

if [ "$E2E_UNSHARED" = 0 ]; then
	chmod 755 "$WORK"
	run setpriv --reuid 65534 --regid 65534 --clear-groups "$DROVER" up two
	is "$code" 1 'nobody starts the cluster of another user'
	like "$err" 'belongs to the user root' 'and is told whose it is'
else
	skip "another user's cluster" 'needs root'
fi

# --- make up ---

run env B="$(dirname "$DROVER")" "$ROOT/scripts/up"
is "$code" 0 'make up makes one in ./demo'
paste=$(grep '^  export ' <<<"$out")
run env PATH="/usr/bin:/bin" bash -c "$paste; cd /; drover sql -o tsv -e 'SELECT count(*) FROM hello'"
like "$out" '^1$' 'after the line that it prints a shell finds program and cluster from any directory'

finish

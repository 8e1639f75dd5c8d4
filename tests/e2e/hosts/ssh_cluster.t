#!/bin/bash
# A cluster whose three nodes are on other hosts, from its deployment to its end.
# Needs: sshd e2e/live_dump
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/ssh.sh"

ME=$(id -un)
export ME
port=$(free_base)
make_cluster prod --tls
start_sshd main "$port"
know "$port"
for id in 1 2 3; do
	put_far "$id" "127.0.0.1:$port"
done

run_is 1 'what is not there yet does not start' d start n1
like "$err" 'drover deploy' 'and it is said what to do'

run_is 0 'deploy brings and starts all' d deploy all
run_is 0 'the cluster is healthy by then' when_not_slow d status
is "$(stat -c %a "$FAR/node1" "$FAR/node1/node.key" "$FAR/node1/agent.ini" | tr '\n' ' ')" \
	'700 600 600 ' 'directory, key and agent.ini are for their owner only'
is "$(ls "$C/node1/data")" '' 'the right to found the cluster is given away once'
must_write 'create table t(a primary key); insert into t values (1)'

# The console is not held up by looks over ssh: connections tell it how nodes are.
dump=$(dirname "$DROVER")/e2e/live_dump
[ -x "$dump" ] || give_up "there is $dump; build first"
background "$dump" "$C/cluster.ini" >"$WORK/records"
watcher=$!
holds 'a console sees the nodes' \
	until_true 60 grep -q '"node":2,"is":"look".*"state":"up"' "$WORK/records"

# --- dead, and still at hand ---

run_is 0 'kill ends an agent there' d kill n2
holds 'the console gets what the others log of it over the network' \
	until_true 60 grep -q '"node":1,"is":"log"' "$WORK/records"
kill "$watcher"
run d status -o json
is "$(j '$N{2}{state}')" down 'it is seen that the process is down, not only silent'
run d logs n2 -o json -g 'droverd' -n 1
is "$(j '$_->{node}')" n2 'the log of a dead agent can be read'
run d shell n2 -- cat droverd.log
is "$code" 0 'and a command runs beside it'
run_is 3 'a command runs on several at once' d shell all -- 'echo "$DROVER_NODE"; case $PWD in *2) exit 3 ;; esac'
is "$(sort <<<"$out" | tr '\n' ' ')$err" 'n1: n1 n2: n2 n3: n3 n2: exit code 3' \
	'each line behind its name, and who has failed is told'
run d shell 1,3 -- pwd
is "$(sort <<<"$out")" "n1: $FAR/node1
n3: $FAR/node3" 'also on those with a comma between'
run_is 0 'start brings it back' d start n2
wait_health healthy || give_up 'the cluster becomes healthy again'

run_is 0 'pause freezes one' d pause n3
run d status -o json
is "$(j '$N{3}{state}')" paused 'which shows'
run_is 0 'resume lets it go on' d resume n3
wait_health healthy || give_up 'the cluster becomes healthy again'

# --- a log as it grows ---

echo '2020-01-31T23:59:59.123Z info  test  long ago' >"$FAR/node1/droverd.log.1"
run d logs n1 -n 1 --until 2020-02-01
like "$out" 'long ago$' 'an older part of it is read, too'

background "$DROVER" -c "$C/cluster.ini" logs -f n1 -n 1 >"$WORK/followed"
wait_for 60 test -s "$WORK/followed"
echo '2099-01-31T23:59:59.123Z info  test  something new' >>"$FAR/node1/droverd.log"
holds 'logs -f shows what is written there from now on' \
	until_true 60 grep -q 'something new' "$WORK/followed"

# --- another program ---

# The same, and yet another file.
cp "$DROVERD" "$WORK/newer"
echo >>"$WORK/newer"
pids() {
	cat "$FAR"/node?/droverd.pid | tr '\n' ' '
}
before=$(pids)
run_is 0 'upgrade leaves alone who runs this program' d upgrade --rolling all
is "$(pids)" "$before" 'none was restarted'
export DROVER_AGENT=$WORK/newer
run_is 0 'upgrade -n' d upgrade -n --rolling all
is "$(grep -c 'would be upgraded and restarted' <<<"$out")" 3 'tells what would happen to each'
run_is 0 'deploy -n' d deploy -n n1
is "$out" "n1: would change: program; it would use its previous files until 'drover restart n1'" \
	'too'
is "$(pids)$(cmp "$DROVERD" "$FAR/node1/droverd")" "$before" 'and nothing does'
run_is 0 'deploy brings what has changed' d deploy n1
like "$out" "already running, .* until 'drover restart n1'" 'and tells that it does not run yet'
run_is 0 'upgrade replaces the programs one after the other' d upgrade --rolling all
is "$(grep -c 'restarted, pid' <<<"$out")" 3 'all are restarted'
holds 'with that of this machine' cmp "$WORK/newer" "$FAR/node2/droverd"
holds 'nothing is lost' until_true 60 sql_gives 1 'select a from t'

all_run() {
	run d status -o json
	[ "$(j 'join " ", map { "$_->{state} $_->{pid}" } sort { $a->{id} <=> $b->{id} } @{$_->{nodes}}')" = "$1" ]
}
pids="up $(cat "$FAR/node1/droverd.pid") up $(cat "$FAR/node2/droverd.pid") up $(cat "$FAR/node3/droverd.pid")"
DROVER_AGENT=/bin/false run d upgrade --rolling all
is "$code" 1 'a program that does not run ends the upgrade'
like "$err" 'n[123] was not changed: .*the new droverd does not run: exit code 1, ' 'and it is said why'
holds 'no node was stopped for it' all_run "$pids"

# It knows its version, and that agent.ini is sound.
cat >"$WORK/mute" <<END
#!/bin/sh
case " \$* " in *' --version '* | *' --check '*) exec $DROVERD "\$@" ;; esac
echo '2026-01-31T23:59:59.123Z error main  nothing to say' >&2
echo \$\$ >$WORK/mute.pid
exec sleep 1000
END
chmod +x "$WORK/mute"
DROVER_AGENT=$WORK/mute run d upgrade --rolling all -t 4s
is "$code" 6 'a program that does not serve ends the upgrade too'
like "$err" 'the new program did not start serving within 4 s; the previous one is running again; its output: nothing to say' \
	'and gives its place back'
holds 'so that all nodes are there' wait_health healthy
holds 'and nothing is left of it' until_true 60 is_gone "$(cat "$WORK/mute.pid")"
is "$(find "$FAR" -name 'droverd.next' -o -name 'droverd.old')" '' 'on no host'

# --- directories are not mixed up ---

cp "$C/cluster.ini" "$WORK/right.ini"
perl -0pi -e 's|(\[node 3\]\ncontrol = ssh\nssh = )(\S+\ndir = \S+)node3|$1$ENV{ME}\@$2node2|' "$C/cluster.ini"
run_is 8 "another node's directory is left alone" d deploy n3 --no-start
like "$err" 'another node.s key' 'and it is said why'
cp "$WORK/right.ini" "$C/cluster.ini"

run_is 0 'stop ends all' d stop all --yes
is "$(cat "$FAR"/node?/droverd.pid 2>/dev/null)" '' 'in order'

finish

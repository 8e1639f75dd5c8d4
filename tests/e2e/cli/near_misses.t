#!/bin/bash
# What people type who do not know drover yet: it is done as they mean it, or they are told what to
# type.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
must_write 'CREATE TABLE help(x INTEGER PRIMARY KEY, y TEXT); INSERT INTO help VALUES(7, NULL)'

# --- SQL ---

run d sql 'SELECT x FROM help' -o json
is "$out" '[{"x":7}]' 'SQL may be the argument'
run d sql n2 '.tables' -o json
is "$out" '[{"name":"help","type":"table"}]' 'also behind a node, and a command as other shells have it'
run d sql SELECT 1
is "$code" 2 'without quotes it is not taken'
like "$err" "put the SQL in quotes" 'and it is said what is missing'
printf 'show tables\nDESC help;\nselect x from\nhelp;exit\nSELEC' >"$WORK/typed"
"$DROVER" -c "$C/cluster.ini" sql -o json <"$WORK/typed" >"$WORK/out"
is "$(cat "$WORK/out")" '[{"name":"help","type":"table"}]
[{"name":"x","type":"INTEGER","not_null":0,"default":null,"primary_key":1},'\
'{"name":"y","type":"TEXT","not_null":0,"default":null,"primary_key":0}]
[{"x":7}]' 'words of other shells work in scripts'
run d sql -e 'DESCRIBE nothing'
like "$err" 'no such table: nothing' 'a table that is not there is not taken for one without columns'

# --- the command line ---

run "$DROVER" version
is "$out" "$("$DROVER" --version)" 'drover version'
run "$DROVER" ps
like "$err" "did you mean 'status'" 'a word of another program is understood'
run d status
like "$out" "n1 serves HTTP at 127.0.0.1:$((base + 2)) and MySQL at 127.0.0.1:$((base + 3))" \
	'status tells where HTTP and MySQL are'
cd "$C/node1" || exit 1
DROVER_CONFIG=c/cluster.ini run "$DROVER" status
cd "$ROOT" || exit 1
like "$err" "$C/node1/c/cluster.ini, named by DROVER_CONFIG" \
	'a DROVER_CONFIG that leads nowhere is told, and where that is'

# --- nobody there ---

run_is 0 'nodes may be listed with commas' d kill 1,n2 --yes
like "$(sort <<<"$out" | tr '\n' ' ')" 'n1: killed.*n2: killed' 'and are all meant'
run d sql --timeout 1s 'SELECT 1'
like "$err" "n1, n2 are down; try 'drover start n1 n2'" 'without a quorum it is said who is missing'
run_is 0 'one comes back' d start n2
wait_health degraded || give_up 'two are enough'
run d sql n1 'SELECT 1'
like "$err" "n1 is down; 'drover start n1' starts it" 'the one that is asked is down, which is said'
run_is 0 'the others go' d kill 2,3 --yes
for command in 'sql --timeout 200s -e help;x' 'sessions' 'member list' 'wal 1'; do
	# shellcheck disable=SC2086
	run d $command
	is "$code" 5 "$command: nobody is reached"
	like "$err" "down; 'drover start (all|n1)' starts" 'and it is said how to change that'
done
finish

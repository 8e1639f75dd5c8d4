#!/bin/bash
# The command line: help, wrong usage, forms of results, colour, nodes that are not there.
# Needs: sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

run_is 0 '--help' "$DROVER" --help
commands=$(sed -n 's/^  \([a-z][a-z-]*\) .*/\1/p' <<<"$out" | grep -vx drover)
for c in init up start stop restart kill pause resume status logs shell sql wal verify backup restore stress check \
	clean; do
	grep -qx "$c" <<<"$commands" || fail "--help lists $c"
done
run_is 0 '--version' "$DROVER" --version
like "$out" '^drover [0-9]+\.[0-9]+' 'tells name and number'
run_is 0 'droverd --help' "$DROVERD" --help
for program in "$DROVER" "$DROVERD"; do
	"$program" --help >/dev/full 2>"$WORK/full"
	like "$? $(<"$WORK/full")" '^1 .*writing the output failed' "${program##*/} fails if its output is lost"
done
run_is 0 'droverd --version' "$DROVERD" --version
run_is 2 'droverd with an unknown flag' "$DROVERD" --frobnicate
run "$DROVER"
is "$code" 2 'drover alone does not hang without a terminal'

make_cluster c --nodes 3
for c in $commands; do
	run "$DROVER" "$c" --help
	if [ "$code" != 0 ] || ! grep -q "drover $c" <<<"$out"; then
		fail "drover $c --help" "$said"
	fi
	run d "$c" --frobnicate
	if [ "$code" != 2 ] || [ -n "$out" ] || ! grep -q frobnicate <<<"$err"; then
		fail "drover $c with an unknown flag ends with 2 and names it" "$said"
	fi
done
pass 'each command has help, and refuses an unknown flag'
run_is 2 'an unknown command' d stauts
like "$err" "did you mean 'status'" 'with what was perhaps meant'
for c in start stop restart kill pause resume; do
	run d "$c"
	[ "$code" = 2 ] || fail "drover $c without a node ends with 2" "$said"
	run d "$c" n9
	if [ "$code" != 2 ] || ! grep -q n9 <<<"$err"; then
		fail "drover $c n9 ends with 2 and names it" "$said"
	fi
done
pass 'commands on nodes want one that is there'
run_is 2 'too many arguments' d status 1 2 3
run_is 2 'a value that is no number' d wal 1 -n many
run_is 2 'a form of results that is none' d status -o xml
run_is 2 'a duration that is none' d stress --duration soon
run_is 2 'a level of reads that is none' d sql --read perhaps -e 'SELECT 1'

run_is 4 'status while nothing runs' d status -o json
is "$(j 'scalar @{$_->{nodes}}')" 3 'has a row for each node'
run_is 5 'SQL while nothing runs fails' d sql -e 'SELECT 1' --timeout 1s
is "$out" '' 'with nothing on stdout'
run_is 4 'so does verify' d verify --timeout 1s
run_is 0 'stopping what does not run does not hang' d stop all --yes
run d kill 1
is "$code" 0 'killing what does not run is done'
like "$out" 'not running' 'and told'
run d logs
is "$code" 1 'nodes that never ran have no logs'
like "$err" 'n2 has no log' 'which is told for each'

run_is 0 'start all' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write "CREATE TABLE t(i INTEGER, r REAL, s TEXT, b BLOB, n);
	INSERT INTO t VALUES(9007199254740993, 1.5, 'a' || char(9, 10, 34, 92, 228, 128512), x'00ff', NULL)"
run d sql -o json -e 'SELECT * FROM t'
is "$(j '$_->[0]{i} . "|" . $_->[0]{r} . "|" . length($_->[0]{s}) . "|" . $_->[0]{b}{hex} . "|"
	. (defined $_->[0]{n} ? "some" : "none")')" '9007199254740993|1.5|7|00ff|none' \
	'JSON carries every type'
run d sql -o tsv -e 'SELECT s, b, n FROM t'
is "$(wc -l <<<"$out")" 2 'TSV keeps a row on a line'
like "$out" '\\N$' 'with \N for NULL'

for c in 'status -o json' 'status --json' 'status --groups -o json' 'verify -o json'; do
	# shellcheck disable=SC2086
	run d $c
	if [ "$code" != 0 ] || [ "$(j 'ref')" != HASH ]; then
		fail "drover $c gives a JSON object" "$said"
	fi
done
run d wal 1 -o json
while IFS= read -r out; do
	[ "$(j 'ref')" = HASH ] || fail 'each line of wal -o json is JSON' "$out"
done <<<"$out"
pass '-o json is JSON and nothing else'
DROVER_OUTPUT=json run when_not_slow d status
is "$(j '$_->{health}')" healthy 'DROVER_OUTPUT chooses the form'
DROVER_OUTPUT=json run d status -o tsv
unlike "$out" '^\{' 'a flag wins over it'
DROVER_OUTPUT=xml run d status
is "$code" 2 'a wrong one is told'
mkdir -p "$XDG_CONFIG_HOME/drover"
printf '[console]\noutput = json\n' >"$XDG_CONFIG_HOME/drover/drover.ini"
run when_not_slow d status
is "$(j '$_->{health}')" healthy "a person's drover.ini chooses it too"
printf '[console]\noutptu = json\n' >"$XDG_CONFIG_HOME/drover/drover.ini"
run d status
is "$code" 2 'a wrong key in it is told'
like "$err" 'drover\.ini:2: .*outptu' 'with file and line'
rm "$XDG_CONFIG_HOME/drover/drover.ini"
cd "$C/node1" && run "$DROVER" status -o json
is "$code" 0 'cluster.ini is found in the directories above'
cd "$ROOT" || exit 1
DROVER_CONFIG=$C/cluster.ini run "$DROVER" status
is "$code" 0 'DROVER_CONFIG names it'

# On a terminal.
on_terminal() { # ENV... : status as a terminal of 100 columns gets it
	env TERM=xterm-256color "$@" script -qec "stty cols 100; '$DROVER' -c '$C/cluster.ini' status" \
		/dev/null </dev/null
}
run on_terminal
like "$out" "$(printf '\033')" 'colour on a terminal'
run on_terminal NO_COLOR=1
like_without "$out" n3 "$(printf '\033')" 'none with NO_COLOR'
run on_terminal TERM=dumb
like_without "$out" n3 "$(printf '\033')" 'none on a dumb terminal'
run d status
like_without "$out" n3 "$(printf '\033')" 'none in a file'
for n in $(seq 30); do
	printf 'SELECT %d;\n' "$n"
done >"$WORK/script.sql"
run_is 0 'a script of SQL' d sql -f "$WORK/script.sql" -o tsv
is "$(tail -n 1 <<<"$out")" 30 'runs to its end'
printf 'SELECT 1;\nSELEC 2;\nSELECT 3;\n' >"$WORK/script.sql"
run d sql -f "$WORK/script.sql" -o tsv
is "$code" 1 'a script stops at its first error'
like "$err" 'script\.sql:2' 'with file and line'
unlike "$out" '^3$' 'what comes after it is not run'

like "$err" 'everything before .*script\.sql:2:1 was applied' 'how far it came is told'
sqlite3 "$WORK/app.db" "CREATE TABLE emp(id INTEGER PRIMARY KEY AUTOINCREMENT, dept INTEGER REFERENCES dept(id));
	CREATE TABLE dept(id INTEGER PRIMARY KEY, name TEXT); INSERT INTO dept VALUES(1, 'a;b');
	INSERT INTO emp VALUES(7, 1); CREATE TABLE w(k TEXT PRIMARY KEY) WITHOUT ROWID"
sqlite3 "$WORK/app.db" .dump >"$WORK/dump.sql"
like "$(head -n 1 "$WORK/dump.sql")" 'PRAGMA foreign_keys=OFF' "SQLite's dump begins with its own setting"
run_is 0 'it is loaded as it is' d sql -f "$WORK/dump.sql"
holds 'with rows that refer to later tables' sql_gives 'a;b' \
	'SELECT name FROM emp JOIN dept ON dept.id = emp.dept'
holds 'and what AUTOINCREMENT had come to' sql_gives 8 'INSERT INTO emp(dept) VALUES(1) RETURNING id'
printf "CREATE TABLE old(n);\nINSERT INTO old VALUES('M\374ller');\n" >"$WORK/old.sql"
run_is 1 'a script that is not UTF-8 is refused' d sql -f "$WORK/old.sql"
like "$err" 'old\.sql:2: byte 47 \(0xFC\).*--encoding windows-1252' 'with line, byte and what to do'
run_is 0 'before any of it is done; with its encoding it is run' d sql --encoding windows-1252 -f "$WORK/old.sql"
holds 'and read right' sql_gives 6 "SELECT length(n) FROM old WHERE n LIKE 'M%ller'"

run_is 4 'a dry run of stop tells that the quorum would go' d stop all -n
like "$out" 'would stop n1, n2, n3' 'tells what would be done'
run d stop all
is "$code" 8 'stopping the majority without a terminal and without --yes is refused'
run_is 0 'neither has done anything' when_not_slow d status

rpc=$(sed -n 's/^rpc = //p' "$C/node1/agent.ini" | head -n 1)
run_is 8 'a node whose port is in use is not added' d member add n4 --rpc "$rpc"
like "$err" "$rpc, which n4 is to listen on, is in use; nothing was changed" 'with the port'
run d member list -o json
is "$(j 'scalar @{$_->{members}}')" 3 'and the cluster knows nothing of it'

# Roles as nodes.
run d sql leader -o json -e 'SELECT 1 AS x'
is "$(j '$_->[0]{x}')" 1 'leader names a node'
run d logs followers -n 1
is "$code" 0 'followers name two'
run d sql all -e 'SELECT 1'
is "$code" 2 'SQL wants one node'

# Load on the nodes that are asked for, and on no others.
short='--duration 1s --rate 300 --concurrency 2 --keys 10'
mysql=$(sed -n 's/^mysql = //p' "$C/node2/agent.ini")
# shellcheck disable=SC2086
run d stress $short --hosts "$mysql"
is "$code" 2 "a MySQL port is not drover's own protocol"
like "$err" "$mysql is the mysql port of n2" 'and called what it is'
node=$(follower)
reads() { # what the nodes have answered, and by how much that is more than before
	run d status -o json
	j "join ' ', map { \$N{\$_}{counters}{reads} - (split ' ', '${1:-0 0 0}')[\$_ - 1] } 1..3"
}
before=$(reads)
# shellcheck disable=SC2086
run_is 0 'a node takes reads alone' d stress $short --read-ratio 1 --no-verify --hosts "$node" -o json
is "$(reads "$before" | awk '{ most = 1; for (i = 2; i <= 3; i++) if ($i > $most) most = i; print most }')" "$node" \
	'while the others have next to nothing to answer'
run_is 0 'it is stopped' d stop "$node"
# shellcheck disable=SC2086
run d stress $short --hosts "$node"
is "$code" 5 'load on a node that is down is refused'
like "$err" "n$node \(from --hosts\)" 'by its name'

finish

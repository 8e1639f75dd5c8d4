#!/bin/bash
# A replica with filters holds just what they let through, the same as its source has of it: rows and
# definitions, from the log and from a snapshot.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

# A session's first read is the leader's, since nothing is known of what it must see; the next ones
# are answered by the node that is named, once it has what the first one saw.

# The rows of the tables that the filter names.
content() { # NODE NAMESPACE
	local table
	for table in t U; do
		d sql "$1" -d "$2" -o tsv -e "SELECT 1; SELECT rowid, * FROM $table ORDER BY rowid" || return 1
	done
}

same_content() { # NODE NAMESPACE
	content 1 "$2" >"$WORK/here" 2>"$WORK/err" && content "$1" "$2" >"$WORK/there" 2>>"$WORK/err" &&
		cmp -s "$WORK/here" "$WORK/there" && return
	said=$(cat "$WORK/err"; diff "$WORK/here" "$WORK/there" | head -n 20)
	return 1
}

tables_of() { # NODE NAMESPACE
	sql "SELECT 1; SELECT group_concat(name) FROM (SELECT name FROM sqlite_schema WHERE type IN ('table', 'view',
		'trigger') AND name NOT LIKE 'drover%' AND name NOT LIKE 'sqlite%' ORDER BY name)" "$1" \
		-d "$2" && printf '%s' "$value"
}

caught_up() { # NODE
	run d status -o json
	[ "$(j "\$N{$1}{sync_state} eq 'synced' && \$G{$1}{applied} >= \$G{1}{committed} ? 1 : 0")" = 1 ]
}

# Different kinds of writes in a namespace; the number makes them differ.
write_in() { # NAMESPACE NUMBER
	must_write "INSERT INTO t(v) WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
		WHERE i < 200) SELECT hex(randomblob(20)) FROM n" -d "$1"
	must_write "BEGIN; INSERT INTO hidden VALUES('h$2'); INSERT INTO u(a) VALUES('u$2'); UPDATE t SET
		v = 'changed $2' WHERE x % 7 = $2 % 7; DELETE FROM t WHERE x % 11 = $2 % 11; COMMIT" -d "$1"
	must_write "INSERT INTO hidden SELECT v FROM t" -d "$1"
}

make_cluster c --nodes 1 --replicas 2
for node in 2 3; do
	set_key "$node" replica namespaces 'main, Shop'
	set_key "$node" replica tables 't, U'
done
# So small a log that what is not followed is soon gone from it.
for node in 1 2 3; do
	set_key "$node" wal segment_mb 1
	set_key "$node" wal keep_entries 20
	set_key "$node" wal keep_mb 1
done
run_is 0 'a node and one of its replicas are started' d start 1 2
must_write 'CREATE NAMESPACE shop'
must_write 'CREATE NAMESPACE other'
for ns in main shop other; do
	must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY AUTOINCREMENT, v TEXT);
		CREATE TABLE u(a PRIMARY KEY, b) ; CREATE TABLE hidden(h); CREATE INDEX ub ON u(b);
		CREATE VIEW seen AS SELECT * FROM hidden;
		CREATE TRIGGER g AFTER INSERT ON t BEGIN INSERT INTO hidden VALUES(new.x); END' -d "$ns"
	write_in "$ns" 1
done
must_write 'DROP INDEX ub; ALTER TABLE u ADD COLUMN c DEFAULT 5; ALTER TABLE hidden RENAME TO h2;
	ALTER TABLE h2 RENAME TO hidden; CREATE INDEX hh ON hidden(h); DROP INDEX hh; ANALYZE' -d shop
write_in shop 2
holds 'the replica follows' until_true 60 caught_up 2
for ns in main shop; do
	holds "what the filter lets through of $ns is the same" same_content 2 "$ns"
	is "$(tables_of 2 "$ns")" t,u 'and nothing else is there'
done
run d sql 2 -d other --read stale -o json -e 'SELECT count(*) FROM t'
is "$(d sql 1 -d other -o tsv -e 'SELECT count(*) FROM t')" \
	"$(d sql 2 -d other -o tsv -e 'SELECT count(*) FROM t')" \
	'a namespace that it does not hold is read at the leader'
run d status -o json
is "$(j '$N{2}{replication}{filtered} ? 1 : 0')" 1 'its status says that it is filtered'
run d verify
like "$out" 'n2 .*its part is the same' 'the part that it holds is the same by digest too'

# --- a table that comes into the filter under a new name comes with its rows ---
must_write "CREATE TABLE fresh(x INTEGER PRIMARY KEY, v TEXT); INSERT INTO fresh VALUES(1, 'came');
	DROP TABLE t; ALTER TABLE fresh RENAME TO t; INSERT INTO t VALUES(2, 'after')" -d shop
holds 'a snapshot brings it' until_true 60 log_has 2 'shard-1: installed the snapshot at [0-9]+'
holds 'the replica is level again' until_true 60 caught_up 2
holds 'and has the table as the source has it' until_true 60 same_content 2 shop
is "$(tables_of 2 shop)" t,u 'and nothing else'

# --- from a snapshot: the second replica starts when the log's beginning is gone ---
log_is_cut() {
	run d status -o json
	[ "$(j '$G{1}{first_index} > 1 ? 1 : 0')" = 1 ]
}
number=3
for ((i = 0; i < 60; i++)); do
	log_is_cut && break
	write_in main "$number"
	write_in other "$number"
	number=$((number + 1))
done
holds 'the source has cut its log' until_true 60 log_is_cut
run_is 0 'the other replica is started' d start 3
holds 'it catches up' until_true 60 caught_up 3
holds 'by a snapshot' log_has 3 'fetching a snapshot'
for ns in main shop; do
	holds "what the filter lets through of $ns is the same" same_content 3 "$ns"
	is "$(tables_of 3 "$ns")" t,u 'and nothing else is there'
done
run_is 0 'verify finds the replicas'"'"' parts the same' d verify
write_in main 99
holds 'it follows from there' until_true 60 caught_up 3
holds 'and stays the same' same_content 3 main
run_is 0 'it is killed' d kill 3 --yes
run_is 0 'and started' d start 3
holds 'and follows on' until_true 60 caught_up 3
holds 'with the same content' same_content 3 main

# --- filters belong to the data ---
run_is 0 'the replica is stopped' d stop 3
set_key 3 replica tables 't'
run_agent "$C/node3/agent.ini"
is "$code" 1 'with other filters it does not start'
like "$err" 'filters in \[replica\] have changed.*tables = t, U.*remove that directory' 'and says what to do'
rm -rf "$C/node3/data"
run_is 0 'without its data it does' d start 3
holds 'and follows with the new filters' until_true 60 caught_up 3
is "$(tables_of 3 main)" t 'to the letter'

# --- chains: who lacks something gives it to nobody ---
run_is 0 'it is stopped' d stop 3
rm -rf "$C/node3/data"
set_key 3 replica tables 't, U, hidden'
set_key 3 replica source 2
run_is 0 'it starts behind the other replica, with a wider filter' d start 3
holds 'and is refused' until_true 60 log_has 3 'refused: .*lacks data that this replica needs'
run_is 0 'it is stopped again' d stop 3
rm -rf "$C/node3/data"
set_key 3 replica tables U
run_is 0 'and starts with a narrower one' d start 3
holds 'then it follows' until_true 60 caught_up 3
is "$(tables_of 3 main)" u 'and has its part'

finish

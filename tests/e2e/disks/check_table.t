#!/bin/bash
# CHECK TABLE reads the tables that it names, and a finding isolates the copy.
# Needs: mariadb sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/disks/pages.sh
. "$(dirname "$0")/pages.sh"

login=(-u root)
m() { # NODE SQL
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)) "${login[@]}" -N main \
		-e "$2" 2>&1 | paste -s -d '|' | tr '\t' ,
}
as() { # USER NODE SQL
	local login=(-u "$1" -psecret)
	m "${@:2}"
}
gives() { # WANTED NODE SQL
	said=$(m "${@:2}")
	[ "$said" = "$1" ]
}
is_isolated() { # NODE NAMESPACE
	run d status
	grep -q "file of n$1 is damaged, in namespace $2" <<<"$out"
}
corrupt() { # TABLE: a pattern for its rows
	echo "$1,check,error,[^|]*page [0-9]+[^|]*\\|$1,check,error,Corrupt"
}
start() { # NAME FLAG...
	make_cluster "$@"
	for dir in "$C"/node*; do
		set_key "${dir##*node}" store auto_repair no
		set_key "${dir##*node}" store scrub_mb 0
		set_key "${dir##*node}" store verify_every_ms 0
		set_key "${dir##*node}" raft balance no
	done
	must start all
	for dir in "$C"/node*; do
		wait_for 60 log_has "${dir##*node}" 'feature level [5-9]'
	done
}
has_checksums() { # FILE
	[ "$(od -An -tu1 -j20 -N1 "$1")" -gt 0 ]
}

start c --nodes 3 --mysql-compat 8.4
must transfer 1
is "$(m 1 "CREATE DATABASE shop; CREATE DATABASE other; USE shop;
	CREATE TABLE t(id INT PRIMARY KEY, s VARCHAR(20), CHECK (id > 0)); INSERT INTO t VALUES (1, 'a'), (2, 'b');
	CREATE TABLE u(id INT PRIMARY KEY); CREATE TABLE gone(a INT);
	CREATE VIEW v AS SELECT * FROM t; CREATE VIEW broken AS SELECT a FROM gone; DROP TABLE gone;
	CREATE TABLE other.t(id INT PRIMARY KEY); INSERT INTO other.t VALUES (1);
	CREATE USER ann IDENTIFIED BY 'secret'; GRANT SELECT ON shop.t TO ann; GRANT SELECT ON main.* TO ann")" '' \
	'tables, views and a user are created'
must_write "CREATE USER bea PASSWORD 'secret' ROLE writer"
must_write "CREATE TABLE notes(body TEXT) WITH (TYPE = 'USER')"
must_write "CREATE TABLE plain(a, b); CREATE VIRTUAL TABLE words USING fts5(w); INSERT INTO words VALUES('x')"

# --- intact tables ---

for node in 1 2; do
	is "$(m $node 'USE shop; CHECK TABLE u, t, other.t, v, t EXTENDED')" \
		"$(printf '%s,check,status,OK|' shop.u shop.t other.t shop.v)shop.t,check,status,OK" \
		"n$node checks several tables and databases, in the order given"
done
is "$(m 2 'CHECK TABLE nope, plain')" \
	"main.nope,check,Error,Table 'main.nope' doesn't exist|main.nope,check,status,Operation failed|main.plain,check,status,OK" \
	'a missing table does not stop the others'
like "$(m 2 'CHECK TABLE shop.broken')" \
	"^shop.broken,check,Error,View 'shop.broken' references invalid .*\\|shop.broken,check,error,Corrupt$" \
	'a view whose table is gone is corrupt'
is "$(m 2 'CREATE TEMPORARY TABLE tmp(a INT); INSERT INTO tmp VALUES (1); CHECK TABLE tmp')" \
	main.tmp,check,status,OK 'a temporary table is checked'
is "$(as bea 2 "INSERT INTO notes VALUES ('x'); CHECK TABLE notes, words")" \
	'main.notes,check,status,OK|main.words,check,status,OK' 'and so are per-user and virtual tables'
is "$(m 1 'REPAIR TABLE shop.t')" "shop.t,repair,note,The storage engine for the table doesn't support repair" \
	'REPAIR TABLE claims nothing'

# --- privileges ---

is "$(as ann 2 'CHECK TABLE shop.t')" shop.t,check,status,OK 'a grant on the table is enough'
for tables in shop.u 'shop.t, other.t'; do
	like "$(as ann 2 "CHECK TABLE $tables")" 'ERROR 1142 ' "but not for $tables"
done
like_without "$(as ann 2 'CHECK TABLE `notes@bea`')" "doesn't exist" OK "another user's table is hidden"
call="drover_check_table('main', 'notes@bea')"
for statement in "SELECT $call" "SELECT \`DROVER_check_table\`('main', 'plain')" "CREATE VIEW w AS SELECT $call AS a" \
	"CREATE TABLE w(a TEXT DEFAULT ($call))" "CREATE INDEX w ON plain(($call))" \
	"CREATE TRIGGER w AFTER INSERT ON plain BEGIN SELECT $call; END"; do
	run d sql -e "$statement"
	like "$code $err" '^8 .*is internal' "refused: $statement"
	[[ $statement = *TRIGGER* ]] ||
		like "$(as bea 2 "$statement")" 'ERROR (1305|1235|1[0-9]+ .*(is internal|drover_check_table))' \
			'also over MySQL'
done
like "$(m 2 "CREATE TRIGGER shop.w BEFORE INSERT ON shop.u FOR EACH ROW SET @a = $call;
	INSERT INTO shop.u VALUES (1)")" 'ERROR 1305 ' "MySQL's triggers do not know the function"

# --- damage ---

wait_for 60 has_checksums "$(database_file 1 2)"
wait_for 60 has_checksums "$(database_file 2 3)"
must stop all --yes
find_leaf "$(database_file 1 2)" t
leader_page=$page
find_leaf "$(database_file 2 3)" t
must start all
wait_health healthy || give_up 'the cluster becomes healthy'
must transfer 1

put_page "$(database_file 2 3)" "$page" /dev/zero
like "$(m 2 'CHECK TABLE shop.t, other.t, shop.u')" \
	"^shop.t,check,status,OK\\|$(corrupt other.t)\\|shop.u,check,status,OK$" 'a follower finds its damaged table'
holds 'and isolates that database' until_true 60 is_isolated 2 other
holds 'whose rows now come from another node' gives 1 2 'SELECT * FROM other.t'

holds 'the leader has a table in its cache' gives 'a|b' 1 'SELECT s FROM shop.t'
put_page "$(database_file 1 2)" "$leader_page" /dev/zero
like "$(m 1 'USE shop; CHECK TABLE t, t')" "^$(corrupt shop.t)\\|$(corrupt shop.t)$" 'and finds the damage in its file'
holds 'it is isolated too' until_true 60 is_isolated 1 shop
holds 'and the intact node leads' until_true 60 eval '[ "$(leader)" = 3 ]'

# --- one node without mysql_compat ---

start single --nodes 1 --shards 2
must_write 'CREATE NAMESPACE app WITH (USER_SHARDS = 2)'
must_write "CREATE TABLE notes(body TEXT) WITH (TYPE = 'USER')" -d app
must_write "CREATE USER bea PASSWORD 'secret' ROLE writer"
must_write "CREATE TABLE notes(body TEXT) WITH (TYPE = 'USER')"
must_write "CREATE TABLE t(a); CREATE INDEX by_a ON t(a); INSERT INTO t VALUES(1);
	CREATE VIRTUAL TABLE words USING fts5(w); INSERT INTO words VALUES('x')"
is "$(as bea 1 "INSERT INTO notes VALUES ('x'); CHECK TABLE app.notes")" app.notes,check,status,OK \
	'a table in a user shard is checked'
is "$(m 1 'BEGIN; INSERT INTO t VALUES (2); CHECK TABLE t; ROLLBACK; SELECT COUNT(*) FROM t')" \
	'main.t,check,status,OK|1' 'a transaction stays open'
file=$(database_file 1 1)
wait_for 60 has_checksums "$file"
must stop 1 --yes
find_leaf "$file" by_a
cp "$file" "$WORK/old.db"
must start 1
write_after_fault 'INSERT INTO t VALUES(3)'
must stop 1 --yes
checkpoint "$file"
put_page "$file" "$page" "$WORK/old.db"
must start 1
wait_health healthy || give_up 'the cluster becomes healthy'
like "$(m 1 'CHECK TABLE t')" '^main.t,check,error,.* index by_a\|main.t,check,error,Corrupt$' \
	'a lost write to an index is found, although its checksum is valid'
holds 'and reported' until_true 60 is_isolated 1 main

must stop 1 --yes
pages=()
for tree in words_content notes@bea; do
	find_leaf "$file" $tree
	pages+=("$page")
done
for page in "${pages[@]}"; do
	put_page "$file" "$page" /dev/zero
done
must start 1
wait_for 60 has_leader
like "$(as bea 1 'CHECK TABLE words, notes')" "^$(corrupt main.words)\\|$(corrupt main.notes)$" \
	'damage in virtual and per-user tables is found'
finish

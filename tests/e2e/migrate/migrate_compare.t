#!/bin/bash
# --verify and --cutover name each kind of difference, and take no spelling for one.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

start_server --event-scheduler=OFF
start_mysql_cluster 1

on_source() { if [ "$way" = import ]; then must_on_server "$@"; else must_on_cluster "$@"; fi; }
tamper() { # SQL: changes the target
	if [ "$way" = export ]; then must_on_server "$1" "$db"; else
		said=$(on_cluster_as_replica "$1" "$db") || give_up "the cluster runs this: $1"
	fi
}
verifies() { run_is 0 "$way: $1" d "$way" "$URL/$db" --verify; }
cut_over() {
	local flags=(--cutover --watch 0)
	[ "$way" = export ] || flags+=(--quiet-time 0)
	run d "$way" "$URL/$db" "${flags[@]}"
}

# The last command has found exactly the differences that match the lines of the standard input.
has_found() { # NAME
	local pattern n=0 missed=
	while read -r pattern; do
		n=$((n + 1))
		grep -qE "^$db\.?$pattern" <<<"$out" || missed+="not found: $pattern"$'\n'
	done
	if [[ $code == 7 && -z $missed && $err == *"found $n difference"* ]]; then pass "$way: $1"; else
		fail "$way: $1" "$missed" "$out" "$err"
	fi
}

spellings() { # DATABASE
	db=$1
	on_source "CREATE DATABASE $db"
	run d "$way" "$URL/$db" --verify
	on_source - "$db" <"$ROOT/tests/e2e/migrate/migrate_compare.sql"
	verifies "followed definitions are equal in $db"
	run_is 0 "$way: so are copied ones" d "$way" "$URL/$db" --restart --verify
}

definitions() {
	tamper "ALTER DATABASE $db COLLATE latin1_bin; DROP TABLE alike; CREATE TABLE more(a INT); DROP FUNCTION yes;
		ALTER TABLE item ALTER w SET DEFAULT 8, MODIFY code CHAR(2) COLLATE utf8mb4_unicode_ci, DROP KEY w, ADD CHECK (f < 9);
		ALTER TABLE item MODIFY twice INT AS (MOD(w, 3) * -1) STORED;
		ALTER TABLE part DROP FOREIGN KEY part_ibfk_1, MODIFY extra BIGINT; ALTER TABLE selected DROP more;
		CREATE OR REPLACE VIEW commas AS SELECT DISTINCT a.id FROM item a, part b RIGHT JOIN selected c ON c.id = b.n
			WHERE a.id = b.item AND a.id = 4;
		ALTER PROCEDURE tidy SQL SECURITY DEFINER; DROP TRIGGER first;
		SET sql_mode = ANSI_QUOTES; ALTER EVENT nightly DISABLE DO DELETE FROM item"
	run d "$way" "$URL/$db" --verify
	has_found 'each changed definition is named' <<'FOUND'
: the database's collation is .* but latin1_bin
alike: the table is missing in
more: the table is only in
yes: the function is missing in
item: .* the default of w is "'7'" .* but "'8'"
item: .* the column code is .*_bin.* but .*unicode_ci
item: .* the key w is .* but missing
item: .* a check is missing .* but .*f < 9
item: .* the expression of twice is .*2.* but .*3
part: .* a foreign key to item is .* but missing
part: .* the column extra is "int" .* but "bigint"
selected: .* the column more is .* but missing
selected: .* the list of columns
selected: the rows were not compared
commas: .* the query is .*= 3.* but .*= 4
tidy: .* the definer is .*INVOKER.* but
nightly: .* the body is "delete from part" .* but "delete from item"
nightly: .* the sql_mode is .* but "ANSI_QUOTES"
nightly: the event is enabled only in
first: the trigger is missing in
second: .* the predecessor is "first" .* but missing
FOUND
}

rows() {
	db=rows_$way
	on_source "CREATE DATABASE $db; USE $db;
		CREATE TABLE t(id INT PRIMARY KEY, a VARCHAR(9) DEFAULT 'a', b VARCHAR(9) DEFAULT '', d DOUBLE DEFAULT 0.1, j JSON);
		INSERT INTO t(id) VALUES $(seq -f '(%g)' -s, 3000); UPDATE t SET j = JSON_ARRAY(id);
		CREATE TABLE pairs(k VARCHAR(9), b BINARY(1), v INT, PRIMARY KEY(k, b)) ENGINE=MyISAM;
		INSERT INTO pairs VALUES('x\ny', x'ff', 1), ('z', x'00', 2);
		CREATE TABLE heap(a INT); INSERT INTO heap VALUES(1), (1), (1), (NULL)"
	verifies 'a copy is equal'
	tamper "UPDATE t SET a = 'A' WHERE id = 1; UPDATE t SET a = 'a ' WHERE id = 2; UPDATE t SET b = NULL WHERE id = 3;
		UPDATE t SET d = 0.10000000000000002 WHERE id = 4; UPDATE t SET a = '', b = 'a' WHERE id = 5;
		UPDATE t SET j = '[\"6\"]' WHERE id = 6; UPDATE t SET id = 0 WHERE id = 3000; UPDATE pairs SET v = 3 - v;
		UPDATE heap SET a = 2 WHERE a = 1 LIMIT 2"
	run d "$way" "$URL/$db" --verify
	has_found 'each changed row is named' <<'FOUND'
t: the row \(id = 1\) differs in a$
t: the row \(id = 2\) differs in a$
t: the row \(id = 3\) differs in b$
t: the row \(id = 4\) differs in d$
t: the row \(id = 5\) differs in a, b$
t: the row \(id = 6\) differs in j(;|$)
t: the row \(id = 3000\) is missing in
t: the row \(id = 0\) is only in
pairs: the row \(k = 'x\\ny', b = x'ff'\) differs in v$
pairs: the row \(k = 'z', b = x'00'\) differs in v$
heap: the row \(a = 1\) has a count of 3 in .*, but 1 in
heap: the row \(a = 2\) is only in
FOUND
	tamper 'UPDATE t SET d = 1'
	run d "$way" "$URL/$db" --verify -o json
	out=$(grep '"verified"' <<<"$out")
	is "$(j '$_->{difference_count} . " " . @{$_->{differences}} . " $_->{differences}[0]{columns}[0]"')" '3005 24 v' \
		"$way: all differences are counted, and some of each table listed"
}

changed_rows() {
	db=changed_$way
	on_source "CREATE DATABASE $db; USE $db;
		CREATE TABLE p(id INT PRIMARY KEY, v INT); INSERT INTO p(id) VALUES $(seq -f '(%g)' -s, 900);
		CREATE TABLE c(id INT PRIMARY KEY, v INT, p INT, FOREIGN KEY(p) REFERENCES p(id) ON DELETE CASCADE ON UPDATE CASCADE);
		CREATE TABLE g(id INT PRIMARY KEY, v INT, c INT, FOREIGN KEY(c) REFERENCES c(id) ON DELETE SET NULL);
		INSERT INTO c SELECT id, v, id FROM p; INSERT INTO g SELECT * FROM c;
		CREATE TABLE altered(id INT PRIMARY KEY, v INT); INSERT INTO altered VALUES(1, NULL)"
	verifies 'the first comparison is complete'
	on_source 'UPDATE p SET v = 1 WHERE id > 400; UPDATE p SET id = 0 WHERE id = 1; DELETE FROM c WHERE id = 2' "$db"
	must "$way" "$URL/$db"
	tamper 'UPDATE p SET v = 9 WHERE id = 900; UPDATE c SET v = 9 WHERE id = 1; UPDATE g SET v = 9 WHERE id = 2'
	cut_over
	has_found 'a cutover compares the changed rows, also those of cascades' <<'FOUND'
p: the row \(id = 900\) differs
c: the row \(id = 1\) differs
g: the row \(id = 2\) differs
FOUND
	like "$out" 'tables: 3, rows: 503\)' "$way: and no others"

	tamper 'UPDATE p SET v = 1 WHERE id = 900; UPDATE c SET v = NULL; UPDATE g SET v = NULL'
	verifies 'a repaired copy is equal'
	on_source 'DELETE FROM p WHERE id = 3' "$db"
	must "$way" "$URL/$db"
	tamper 'UPDATE g SET v = 9 WHERE id = 3'
	cut_over
	has_found 'a cascade is followed through a deleted row' <<<'g: the row \(id = 3\) differs'

	tamper 'UPDATE g SET v = NULL'
	must "$way" "$URL/$db" --verify
	on_source 'INSERT INTO altered VALUES(2, 2); ALTER TABLE altered ADD w TEXT FIRST' "$db"
	tamper 'UPDATE altered SET v = 9'
	cut_over
	has_found 'an altered table is compared whole' <<<'altered: the row \(id = 1\) differs'
}

for way in import export; do
	spellings "compat_$way"
	definitions
	rows
	changed_rows
done

tamper 'UPDATE altered SET v = NULL WHERE id = 1'
must export "$URL/$db" --verify
tamper 'REPLACE INTO p(id) VALUES(4)'
cut_over
has_found 'the cascades of a stray write to the server are found' <<'FOUND'
c: the row \(id = 4\) is missing
g: the row \(id = 4\) differs
FOUND

way=import db=changed_import
tamper 'UPDATE altered SET v = NULL WHERE id = 1'
must import "$URL/$db" --verify
on_source 'UPDATE p SET v = 2 WHERE id = 5; FLUSH BINARY LOGS; UPDATE p SET v = 2 WHERE id = 6' "$db"
must import "$URL/$db"
is_purged() { on_server "PURGE BINARY LOGS TO 'binlog.000002'" && [ ! -e "$SERVER_DIR/data/binlog.000001" ]; }
wait_for 60 is_purged
tamper 'UPDATE p SET v = 9 WHERE id = 5'
cut_over
has_found 'without the log, all rows are compared' <<<'p: the row \(id = 5\) differs'

# Runs SQL in the source after the snapshot, while the comparison waits for its first table.
verify_during() { # SQL
	local holder
	background on_server "LOCK TABLES a WRITE, b WRITE // DO GET_LOCK('held', 60) //
		WHILE NOT EXISTS(SELECT 1 FROM information_schema.processlist WHERE info LIKE 'SELECT _id_,% FROM _a_')
		DO DO SLEEP(0.02); END WHILE // $1 // DO RELEASE_LOCK('held')" "$db" --delimiter=//
	holder=$!
	wait_for 60 server_gives 0 "SELECT IS_FREE_LOCK('held')"
	run d import "$URL/$db" --verify
	wait "$holder"
}

if [ "$SERVER" = mariadb ]; then # MySQL's snapshot can wait for the lock
	db=busy
	on_source "CREATE DATABASE $db; USE $db; CREATE TABLE a(id INT PRIMARY KEY, v INT) ENGINE=MyISAM;
		CREATE TABLE b(id INT PRIMARY KEY, v INT); INSERT INTO a VALUES(1, 1), (2, 2); INSERT INTO b VALUES(1, 1)"
	must import "$URL/$db"
	verify_during 'ALTER TABLE b CHANGE v w INT'
	like "$code $err" '^0 .*trying again' 'a schema change after the snapshot repeats the comparison'
	tamper 'UPDATE a SET v = 9 WHERE id = 2'
	verify_during 'UPDATE a SET v = 0 WHERE id = 1'
	like "$code $out" '^0 busy.a was not compared' 'a table without snapshots is postponed while it changes'
	cut_over
	has_found 'and the cutover compares all of it' <<<'a: the row \(id = 2\) differs'
fi

start_cluster plain --nodes 1
wait_for 60 log_has 1 'feature level [4-9]'
for way in import export; do spellings "plain_$way"; done

finish

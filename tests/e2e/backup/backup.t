#!/bin/bash
# Backup while it is being written, restore into a new namespace and into a new cluster, and to a
# point in time.
# Needs: curl sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

B=$WORK/backups
mkdir "$B"

# What a file holds, without the stamp, in any order.
content() { # FILE
	sqlite3 "$1" .dump | grep -v -e drover_backup -e sqlite_stat -e ^ANALYZE -e 'DELETE FROM sqlite_sequence' | sort
}

same_content() { # NAME FILE FILE
	if [ -s "$2" ] && diff <(content "$2") <(content "$3") >"$WORK/diff"; then
		pass "$1"
	else
		fail "$1" "$(head -n 5 "$WORK/diff" | cut -c1-300)"
	fi
}

backup() { # FILE [FLAG...]
	run d backup "$@" -o json
	[ "$code" = 0 ] || give_up "a backup to $1"
	seq=$(j '$_->{seq}')
}

committed() {
	run d status -o json
	j 'my $c = 0; for (values %G) { $c = $_->{committed} if $_->{committed} > $c } $c'
}

start_cluster c --nodes 3
must_write 'CREATE NAMESPACE shop'

# --- a file of every kind of thing comes in whole ---
sqlite3 "$B/plain.db" <<'SQL'
PRAGMA user_version = 42;
CREATE TABLE child(x TEXT REFERENCES parent(k), y);
CREATE TABLE parent(k TEXT, z);
CREATE UNIQUE INDEX parent_k ON parent(k);
CREATE TABLE tree(id INTEGER PRIMARY KEY, up INTEGER REFERENCES tree(id), n TEXT);
CREATE TABLE egg(id INTEGER PRIMARY KEY, hen INT REFERENCES hen(id) DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE hen(id INTEGER PRIMARY KEY, egg INT REFERENCES egg(id) DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE auto(id INTEGER PRIMARY KEY AUTOINCREMENT, v TEXT, r REAL, b BLOB, g AS (v || 'x'), h AS (id * 2) STORED);
CREATE TABLE bare(k TEXT, n INT, v, PRIMARY KEY(n, k)) WITHOUT ROWID;
CREATE TABLE odd(a, "we""ird", rowid TEXT);
CREATE TABLE firm(x INT, t TEXT) STRICT;
CREATE VIRTUAL TABLE words USING fts5(title, body);
CREATE VIRTUAL TABLE notes USING fts4(title, body);
INSERT INTO notes(notes) VALUES('automerge=2');
CREATE VIRTUAL TABLE boxes USING rtree(id, x0, x1, +note);
CREATE VIEW few AS SELECT id, v FROM auto WHERE id < 10;
CREATE TRIGGER count_firm AFTER INSERT ON firm BEGIN UPDATE parent SET z = z + 1 WHERE k = 'k1'; END;
CREATE INDEX auto_v ON auto(v);
CREATE INDEX auto_r ON auto(r) WHERE r > 100;
INSERT INTO parent SELECT 'k' || value, value FROM generate_series(1, 500);
INSERT INTO child SELECT 'k' || (value % 500 + 1), value FROM generate_series(1, 2000);
INSERT INTO auto(v, r, b) SELECT 'text ' || value, value / 7.0, randomblob(30) FROM generate_series(1, 6000);
DELETE FROM auto WHERE id > 5990;
INSERT INTO tree SELECT 1001 - value, NULL, 'n' || value FROM generate_series(1, 1000);
UPDATE tree SET up = id + 1 WHERE id < 1000;
INSERT INTO egg VALUES(1, 1), (2, NULL), (3, 2);
INSERT INTO hen VALUES(1, 1), (2, 3), (5, 2);
INSERT INTO bare SELECT 'K' || value, value % 10, NULL FROM generate_series(1, 1500);
INSERT INTO odd(_rowid_, a, "we""ird", rowid) VALUES(-5, 1e300, x'', ''), (99, 9e999, CAST(x'ff00fe' AS TEXT), 'n' || char(0) || 'l');
INSERT INTO firm VALUES(9223372036854775807, 'ü');
INSERT INTO words VALUES('hello', 'world of text'), ('second', 'row');
INSERT INTO notes SELECT 'note ' || value, hex(randomblob(100)) FROM generate_series(1, 200);
INSERT INTO boxes VALUES(1, 0.1, 2.5, 'note'), (77, -3, 4, NULL);
ANALYZE;
SQL
run_is 0 'a plain SQLite file is restored' d restore "$B/plain.db" -d shop -o json
is "$(j '$_->{verified} ? 1 : 0')" 1 'compared with what came of it'
backup "$B/again.db" -d shop
is "$(sqlite3 "$B/again.db" 'PRAGMA integrity_check')" ok 'a backup is a sound SQLite file'
is "$(sqlite3 "$B/again.db" 'PRAGMA journal_mode')" delete 'not in WAL mode'
is "$(sqlite3 "$B/again.db" "SELECT group_concat(name) FROM sqlite_schema WHERE name LIKE 'drover%'")" \
	drover_backup 'without tables of drover but its stamp'
is "$(sqlite3 "$B/again.db" 'SELECT cluster_id || namespace || group_id || (seq > 0) FROM drover_backup')" cshop11 \
	'which says what it is'
is "$(stat -c %a "$B/again.db")" 600 'and for its owner only'
for t in child parent tree egg hen auto bare odd firm sqlite_sequence words notes boxes few; do
	for file in plain again; do
		sqlite3 "$B/$file.db" "SELECT * FROM $t" >"$WORK/$file.rows" || fail "$t is read from $file.db"
	done
	cmp <(sort "$WORK/plain.rows") <(sort "$WORK/again.rows") || fail "$t is the same"
done
pass 'all tables are the same in both'
objects="SELECT type, name, sql FROM sqlite_schema WHERE name NOT LIKE 'drover%' AND name NOT LIKE 'sqlite_stat%'
	ORDER BY name"
is "$(sqlite3 "$B/again.db" "$objects")" "$(sqlite3 "$B/plain.db" "$objects")" 'and all definitions'
is "$(sqlite3 "$B/again.db" 'PRAGMA user_version; SELECT rowid FROM odd' | tr '\n' ' ')" \
	"$(sqlite3 "$B/plain.db" 'PRAGMA user_version; SELECT rowid FROM odd' | tr '\n' ' ')" 'user_version too'
is "$(sqlite3 "$B/again.db" "SELECT title FROM words WHERE words MATCH 'world'")" hello 'full text is found'
must_write "INSERT INTO firm VALUES(1, 't')" -d shop
sql "SELECT z FROM parent WHERE k = 'k1'" -d shop
is "$value" 3 'triggers fire, but did not for the rows that were restored'
verify_ok 'all nodes hold the same'

# --- while it is written ---
must_write 'CREATE NAMESPACE stress'
backup "$B/before.db" -d stress
before=$seq
start_stress --concurrency 8 --hot-keys 5 --keys 2000 --batch 2 --keep
written() {
	[ "$(committed)" -gt $((before + $1)) ]
}
wait_for 60 written 100
backup "$B/during.db" -d stress
during=$seq
backup "$B/leader.db" -d stress --node leader
is "$(sqlite3 "$B/during.db" 'PRAGMA integrity_check')" ok 'a backup under load is sound'
stop_stress 'during the backups'
backup "$B/after.db" -d stress
after=$seq
[ "$before" -lt "$during" ] && [ "$during" -lt "$after" ]
holds 'each backup is at a later seq' test $? = 0

# The oldest backup and the log make the state of any later one.
run_is 0 'the first backup and the log, up to the second' d restore "$B/before.db" -d copy --until "$during" -o json
is "$(j '$_->{seq} >= '"$during"' && $_->{transactions} > 0 ? 1 : 0')" 1 'with the transactions between'
backup "$B/copy.db" -d copy
same_content 'give exactly the second' "$B/during.db" "$B/copy.db"
run_is 0 'restored again, over it, up to the third' d restore "$B/before.db" -d copy --until "$after" --yes
backup "$B/copy.db" -d copy --yes
same_content 'they give the third' "$B/after.db" "$B/copy.db"
d wal all -o json --from $((before + 1)) --until $((before + 30)) >"$WORK/feed"
d wal all -o json --from $((before + 20)) -d stress >>"$WORK/feed"
run_is 0 'the same from a saved feed, some of it twice' d restore "$B/before.db" -d copy --until "$during" \
	--changes "$WORK/feed" --yes
backup "$B/copy.db" -d copy --yes
same_content 'gives the same' "$B/during.db" "$B/copy.db"

# --- a point in time: what came after it is not there ---
must_write 'CREATE TABLE notes(id INTEGER PRIMARY KEY, v)'
must_write "INSERT INTO notes(v) VALUES('first')"
backup "$B/notes.db"
must_write "INSERT INTO firm VALUES(2, 'of another namespace, the first entry behind the backup')" -d shop
must_write "INSERT INTO notes(v) VALUES('good')"
must_write "ALTER TABLE notes ADD COLUMN more DEFAULT 'x'; UPDATE notes SET v = 'better' WHERE id = 2"
out=$(d wal leader -o json -n 1 -d main | tail -n 1)
moment=$(j '$_->{time}')
must_write 'DELETE FROM notes; DROP TABLE notes'
run_is 0 'back to the moment before the accident' d restore "$B/notes.db" -d rescued --until "$moment"
like "$out" 'transactions more' 'which is told'
sql 'SELECT group_concat(v || more) FROM notes' -d rescued --read linearizable
is "$value" firstx,betterx 'all up to it is there, and nothing of what came later'
must_write 'CREATE TABLE notes(id INTEGER PRIMARY KEY, v)'
run_is 8 'a namespace that holds data is not restored into' d restore "$B/notes.db"
like "$err" 'holds data' 'which is said'
sql 'SELECT count(*) FROM notes'
is "$value" 0 'and not touched'
run_is 0 'but with --yes' d restore "$B/notes.db" --yes
sql 'SELECT group_concat(v) FROM notes' --read linearizable
is "$value" first 'main is filled anew, though it cannot be dropped'
run_is 0 'and once more, over tables that refer to one another' d restore "$B/plain.db" -d main --yes
run_is 0 'which go too' d restore "$B/notes.db" --yes
sql "SELECT group_concat(name) FROM sqlite_schema WHERE name NOT LIKE 'drover%'
	AND name NOT LIKE 'sqlite%'" --read linearizable
is "$value" notes 'all of them'
verify_ok 'all nodes hold the same after all that'

# --- all of it into a new cluster ---
run_is 0 'all namespaces are saved to a directory' d backup "$B/all/"
is "$(cd "$B/all" && echo *)" 'chunks cluster.meta copy.db main.db rescued.db shop.db stress.db' 'a file for each'
old=$C
start_cluster new --nodes 3
run_is 0 'and restored into another cluster' d restore "$B/all"
run_is 0 'saved there again' d backup "$B/all2/"
for ns in copy main rescued stress; do
	same_content "$ns is the same there" "$B/all/$ns.db" "$B/all2/$ns.db"
done
verify_ok 'on all its nodes'
run_is 8 'the log of a new cluster does not go on from an old backup' d restore "$B/before.db" -d x --until "$after"
like "$err" 'cluster c, but this is new' 'which is said'
C=$old

# --- one that fails half-way ---
cp "$B/plain.db" "$B/half.db"
sqlite3 "$B/half.db" "CREATE TRIGGER never AFTER INSERT ON odd BEGIN SELECT raise(ROLLBACK, 'no'); END"
run d restore "$B/half.db" -d half
is "$code" 1 'a restore that fails half-way fails'
like "$err" 'trigger never: .*RAISE\(ROLLBACK\)' 'says at what'
like "$err" 'namespace half is only partly restored; repeat the command with --yes' 'and what to do'
run_is 8 'without that it does not go on' d restore "$B/plain.db" -d half
run_is 0 'with it, it begins again' d restore "$B/plain.db" -d half --yes
run_is 0 'a dry run says what would be done' d restore "$B/plain.db" -d half -n
like "$out" 'dropped first' 'and does nothing'

# --- what is refused ---
run_is 8 'a file is not overwritten' d backup "$B/notes.db"
like "$err" 'already exists' 'which is said'
run_is 1 'no such namespace' d backup "$B/x.db" -d nowhere
run_is 1 'no such directory' d backup "$WORK/nowhere/x.db"
holds 'nothing half is left' test -z "$(find "$B" -name '*.part')"
run_is 1 'no such file' d restore "$B/nothing.db" -d x
like "$err" 'nothing.db: No such file' 'by name'
head -c 5000 /dev/urandom >"$B/noise.db"
run_is 1 'what is no database' d restore "$B/noise.db" -d x
like "$err" 'not a SQLite database' 'is told'
sqlite3 "$B/broken.db" "CREATE TABLE p(id INTEGER PRIMARY KEY); CREATE TABLE q(p REFERENCES p); INSERT INTO q VALUES(7)"
run_is 8 'rows that refer to nothing' d restore "$B/broken.db" -d x
like "$err" 'table q: row 1' 'are named'
sqlite3 "$B/broken.db" "ATTACH '$B/notes.db' AS b; CREATE TABLE main.drover_backup AS SELECT * FROM b.drover_backup"
run_is 0 'but restored if a cluster held them' d restore "$B/broken.db" -d orphan
like "$err" 'warning: .*table q: row 1' 'with a warning'
backup "$B/orphan.db" -d orphan
like "$err" 'warning: orphan: table q: row 1' 'which a backup gives too'
sqlite3 "$B/fts.db" "CREATE VIRTUAL TABLE f USING fts5(a, content='')"
run_is 1 'a full-text table without content' d restore "$B/fts.db" -d x
like "$err" 'full-text table f is contentless' 'is named'
sqlite3 "$B/damaged.db" "CREATE TABLE d(a); INSERT INTO d SELECT randomblob(500) FROM generate_series(1, 100)"
dd if=/dev/zero of="$B/damaged.db" bs=4096 seek=3 count=4 conv=notrunc 2>/dev/null
run d restore "$B/damaged.db" -d x
is "$code" 1 'a damaged file'
like "$err" 'damaged|malformed' 'is found out before anything is done'
run_is 8 'a plain file has no seq to go on from' d restore "$B/plain.db" -d x --until "$after"
run_is 2 'a time that is none' d restore "$B/before.db" -d x --until yesterday
run_is 8 'an end before the backup' d restore "$B/after.db" -d x --until "$before"
run_is 8 'a moment before the backup' d restore "$B/after.db" -d x --until '2026-01-31 11:59:00'
like "$err" 'use an older backup' 'which is said'
run_is 8 'a device is not replaced' d backup /dev/null --yes
run_is 2 'a name that is none' d restore "$B/after.db" -d 'not a name'
unlike "$err" 'partly restored' 'and nothing is filled'
run_is 8 'an end that the log does not reach' d restore "$B/before.db" -d x --until 99999999
sed '2,5d' "$WORK/feed" >"$WORK/later"
sed -i '1s/"seq":[0-9]*,"index":[0-9]*/"seq":'$((before + 9))',"index":'$((before + 9))/ "$WORK/later"
run_is 8 'a feed that begins too late' d restore "$B/before.db" -d x --until "$during" --changes "$WORK/later"
like "$err" "gap between seq $before and seq $((before + 10))" 'which is said in numbers'
run_is 8 'a feed that ends too early' d restore "$B/before.db" -d x --until "$during" --changes <(head -n 20 "$WORK/feed")
like_without "$(d sql -o tsv -e 'SHOW NAMESPACES')" '^main$' '^x$' 'none of these has made the namespace'
holds 'nothing is left in the temporary directory' test -z "$(find "${TMPDIR:-/var/tmp}" -maxdepth 1 -name 'drover-restore-*' -newer "$B/plain.db")"

# --- rows come back into a namespace that is in use, beside what was written since ---
must_write "CREATE TABLE sole(n INT NOT NULL UNIQUE, v); INSERT INTO sole VALUES(1, 'a'), (2, 'b')" -d shop
backup "$B/shop.db" -d shop
must_write "DELETE FROM sole WHERE n = 1; UPDATE sole SET v = 'newer'; DELETE FROM child; DELETE FROM parent WHERE k <> 'k1'; DELETE FROM tree; DELETE FROM auto WHERE id > 100;
	DELETE FROM bare; DELETE FROM odd WHERE a = 1e300; DROP TABLE firm; UPDATE auto SET v = 'newer' WHERE id = 7;
	INSERT INTO parent VALUES('k1000', 'later'); INSERT INTO odd(a) VALUES('later');
	ALTER TABLE auto ADD COLUMN more DEFAULT 'new'" -d shop
must_write 'BEGIN; DELETE FROM egg; DELETE FROM hen; COMMIT' -d shop
run_is 0 'what is missing can be counted' d restore --into shop -n "$B/shop.db" -o json
counted() { # TABLE
	j '(map { join("/", @$_{qw(missing different restored overwritten)}) . " " } grep { $_->{table} eq "'"$1"'" } @{$_->{tables}})[0]'
}
is "$(for t in parent auto odd firm tree sole; do counted $t; done | xargs)" \
	'499/0/0/0 5890/1/0/0 1/0/0/0 3/0/0/0 1000/0/0/0 1/1/0/0' 'by table'
run_is 0 'one table gets its rows back' d restore --into shop --table parent "$B/shop.db" -o json
is "$(counted parent)$(j '$_->{one_transaction} ? 1 : 0')" '499/0/499/0 1' 'in one transaction'
run_is 8 'all tables are asked for' d restore --into shop "$B/shop.db"
like "$err" 'deleted on purpose' 'since that may be too much'
run_is 0 'with --yes all rows come back' d restore --into shop "$B/shop.db" --yes
like "$out" '2 rows are different from.*--overwrite' 'but those that are different now'
backup "$B/merged.db" -d shop
lost() { # TABLE COLUMNS
	sqlite3 "$B/merged.db" "ATTACH '$B/shop.db' AS old; SELECT count(*) FROM (SELECT $2 FROM old.$1 EXCEPT SELECT $2 FROM main.$1)"
}
is "$(lost child '*') $(lost parent '*') $(lost sole '*') $(lost tree '*') $(lost egg '*') $(lost hen '*') $(lost auto id,v,r,b,g,h) $(lost bare '*') $(
	lost odd '*') $(lost firm '*')" '0 0 1 0 0 0 1 0 0 0' 'as they were'
is "$(sqlite3 "$B/merged.db" "SELECT z FROM parent WHERE k = 'k1000'; SELECT a FROM odd WHERE a = 'later';
	SELECT count(DISTINCT more) FROM auto; SELECT count(*) FROM sqlite_schema WHERE name = 'count_firm'" | xargs)" \
	'later later 1 1' 'beside what was written since'
run_is 0 'once more' d restore --into shop "$B/shop.db" --yes --overwrite -o json
is "$(counted sole)$(counted auto)$(counted odd)" '0/1/0/1 0/1/0/1 0/0/0/0 ' 'and those that are different too'
must_write "DELETE FROM child; DELETE FROM parent WHERE k = 'k3'" -d shop
run_is 1 'rows that refer to one that is gone stay away' d restore --into shop -t child "$B/shop.db"
like "$err" '4 rows of child could not be restored.*missing from parent' 'and are counted'
run_is 0 'until that one is named too' d restore --into shop -t child -t PARENT "$B/shop.db"
must_write "UPDATE parent SET z = 'newer' WHERE k = 'k9'" -d shop
run_is 1 'a row whose unique value another one has stays away' d restore --into shop -t parent "$B/shop.db"
like "$err" '1 row of parent could not be restored: another row' 'and is counted'
must_write 'ALTER TABLE bare DROP COLUMN v; DELETE FROM bare' -d shop
run_is 8 'a column that is gone' d restore --into shop -t bare "$B/shop.db"
like "$err" 'no longer has the column v' 'is asked about'
run_is 0 'its values are left out then' d restore --into shop -t bare "$B/shop.db" --yes
run_is 1 'no such table' d restore --into shop -t nowhere "$B/shop.db"
like "$err" "no table 'nowhere'; it has: child, parent, tree" 'but others, which are named'
run_is 2 'a table alone says too little' d restore -t child "$B/shop.db"

# More than goes into one transaction, with a trigger, and rows that refer to later ones.
must_write "CREATE TABLE many(id INTEGER PRIMARY KEY, up INT REFERENCES many(id), v TEXT); CREATE INDEX many_up ON many(up);
	INSERT INTO many WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n WHERE i < 60000)
		SELECT i, iif(i % 100 = 0 AND i < 60000, i + 1, NULL), 'a row with the number ' || i FROM n;
	CREATE TRIGGER many_i AFTER INSERT ON many BEGIN INSERT INTO sole VALUES(1000 + new.id, 'triggered'); END" -d shop
backup "$B/many.db" -d shop
must_write 'DELETE FROM many WHERE id > 101; BEGIN; DELETE FROM egg; DELETE FROM hen; COMMIT' -d shop
run_is 0 'many rows come back' d restore --into shop -t many -t egg -t hen "$B/many.db" -o json
is "$(counted egg)$(counted hen)" '3/0/3/0 3/0/3/0 ' 'also those that refer to one another'
is "$(counted many)$(j '$_->{one_transaction} ? 1 : 0')" '59899/0/59899/0 0' 'in several transactions'
sql "SELECT count(*) || ' ' || sum(up) || ' ' || (SELECT count(*) FROM sole WHERE n > 1000) FROM many" -d shop
is "$value" "60000 $(sqlite3 "$B/many.db" 'SELECT sum(up) FROM many') 0" 'as they were, without a trigger'
must_write 'DELETE FROM many WHERE id = 7' -d shop
run_is 0 'triggers run for a row when asked to' d restore --into shop -t many --run-triggers "$B/many.db"
sql "SELECT group_concat(n) FROM sole WHERE n > 1000" -d shop
is "$value" 1007 'and only they have it'
verify_ok 'all nodes hold the same'

# --- users and passwords alone ---
must_write "CREATE USER alice PASSWORD 'wonder' ROLE none"
must_write 'GRANT reader ON shop TO alice'
run_is 0 'users are saved by themselves' d user export "$B/users.sql"
is "$(stat -c %a "$B/users.sql") $(grep -c wonder "$B/users.sql")" '600 0' 'for their owner only, without passwords'
old=$C
C=$WORK/new
run_is 0 'another cluster takes them' d sql -f "$B/users.sql"
run_is 0 'also when they are there' d sql -f "$B/users.sql"
port=$(sed -n 's/^http = .*://p' "$C/node1/agent.ini")
logs_in() {
	run curl -s -u alice:wonder "http://127.0.0.1:$port/v1/api/sql?namespace=shop" -d '{"sql":"SELECT 7"}'
	[[ $out = *'"7"'* ]]
}
holds 'the password is good there' until_true 60 logs_in
like "$(curl -s -u alice:other "http://127.0.0.1:$port/v1/api/sql?namespace=shop" -d '{"sql":"SELECT 7"}')" 'password' \
	'and no other'
run d sql -e "CREATE USER eve PASSWORD HASH '$(head -c 181 /dev/zero | base64 -w 0)'"
like "$code $err" '^1 .*drover user export' 'a hash that is none is refused'
C=$old

# --- a clock that runs ahead for a while: all that was acknowledged before a moment is there ---
must_write "CREATE TABLE leapt(v); INSERT INTO leapt VALUES('before')"
backup "$B/leapt.db"
run_is 0 'the leader gets a wrong clock' d fault add leader clock 1h --for 5m
must_write "INSERT INTO leapt VALUES('during')"
run_is 0 'and then a right one' d fault clear all
must_write "INSERT INTO leapt VALUES('after')"
run_is 0 'all up to now is restored' d restore "$B/leapt.db" -d leapt --until "$(date -u '+%F %T.%6N')"
like "$err" "a clock ran ahead: entries $((seq + 1)) to [0-9]+ have" 'with a word on what the time does not decide'
sql 'SELECT group_concat(v) FROM leapt' -d leapt --read linearizable
is "$value" before,during,after 'nothing is missing'

verify_ok 'all nodes hold the same'
backup "$B/three.db" -d shop
run_is 0 'two nodes are killed' d kill 1 2 --yes
backup "$B/one.db" -d shop
same_content 'one node alone still gives a backup' "$B/one.db" "$B/three.db"
run d restore "$B/notes.db" -d late
is "$code" 4 'but nothing can be restored without a quorum'

finish

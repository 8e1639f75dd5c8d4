#!/bin/bash
# A backup directory holds everything, and a restore checks all of it before it writes.
# Needs: curl sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

B=$WORK/night
now() { date -u '+%F %T.%6N'; }
outcome() { echo "$code ${err//$'\n'/ }"; }
users() {
	d user list -o tsv | grep -v '^admin' | cut -f 1-3,5 | sort
	d sql -o tsv -e "SHOW GRANTS FOR ann; SHOW GRANTS FOR robot; SHOW GRANTS FOR 'app'@'10.1.%'" | sort
}
namespaces() { d sql -o tsv -e 'SHOW NAMESPACES'; }
has_files() { # NAMESPACE
	rm -rf "$WORK/got"
	d fs get -r "$1:/in" "$WORK/got" >/dev/null 2>&1 && diff -r "$WORK/in" "$WORK/got"
}
as_ann() { # SQL REGEX
	run curl -s -u ann:wonder "http://127.0.0.1:$((base + 2))/v1/api/sql" -d "{\"namespace_id\":\"shop\",\"sql\":\"$1\"}"
	[[ $out =~ $2 ]]
}

start_cluster old --nodes 3 --shards 2
mkdir -p "$WORK/in/sub"
seq 700000 >"$WORK/in/sub/large"
for i in 1 2 3 4 5; do seq "$i" 9000 >"$WORK/in/f$i"; done
echo small >"$WORK/in/small"
must fs create docs
must fs put -r "$WORK/in" docs:/in
must_write 'CREATE NAMESPACE shop; CREATE NAMESPACE gone'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY); INSERT INTO t VALUES(1)' -d shop
must_write "CREATE TABLE notes(v TEXT) WITH (TYPE = 'USER')" -d shop
must config set store.files_scrub_days 17
must user add robot --role reader
must_write "CREATE USER ann PASSWORD 'wonder' ROLE none; CREATE USER 'app'@'10.1.%' PASSWORD 'x' ROLE none;
	CREATE USER app PASSWORD 'old' ROLE reader; GRANT writer ON shop TO ann; GRANT writer ON gone TO ann;
	GRANT INSERT ON later.* TO 'app'@'10.1.%'; GRANT UPDATE ON *.* TO 'app'@'10.1.%'; GRANT writer ON shop TO robot;
	GRANT ALL ON later.\"a.b c\" TO ann; GRANT INSERT ON main.t TO robot"
wait_for 60 as_ann "INSERT INTO notes VALUES('mine')" success

must backup -d shop "$WORK/shop.db"
for table in notes notes@ann; do
	must_write 'DROP TABLE notes' -d shop
	must restore "$WORK/shop.db" --into shop --table $table
	holds "a dropped per-user table is restored as $table" until_true 30 as_ann 'SELECT v FROM notes' mine
done

# --- backup ---

run_is 0 'a directory is written' d backup "$B/"
is "$(find "$B" -perm /077)" '' 'for its owner only'
key=$(find "$C" -name '*.db' -exec sqlite3 -readonly {} "SELECT hex(value) FROM secrets WHERE name = 'tokens'" \; \
	2>/dev/null | head -n 1)
is "${#key} $(od -An -v -tx1 "$B/cluster.meta" | tr -d ' \n' | grep -ci "$key")" '64 0' 'without the token key'
chunk=$(cd "$B" && find chunks -type f -size +3M)
chunks=$(find "$B/chunks" -type f | wc -l)
printf X | dd of="$B/$chunk" conv=notrunc status=none
must_write 'DROP NAMESPACE gone'
run_is 0 'the backup is repeated' d backup "$B/" --yes
like "$out" "$chunks chunks .$((chunks - 1)) reused, 0 missing" 'and fetches only the damaged chunk'
run_is 0 'a single file of a file system' d backup -d docs "$WORK/docs.db"
like "$err" 'not the contents of 6 large files' 'says what it lacks'
run d restore "$WORK/docs.db" --into docs
like "$(outcome)" '^8 .*under another name' 'and is not restored row by row'
holds 'backups are events' until_true 60 story_has "admin' backed up the cluster"
old_users=$(users)

# --- beside live data ---

run_is 0 '--only restores a file system under another name' d restore "$B" --only docs -d copy
holds 'with its files' has_files copy
sql 'SELECT v FROM fs_super WHERE k = 4' -d docs
holds 'and chunk ids of its own' sql_gives 0 "SELECT v = $value FROM fs_super WHERE k = 4" -d copy
is "$(d wal all -d copy --from 1 -o json | grep -oE 'fs_(super|chunk)","op":"insert' | head -n 1)" \
	'fs_super","op":"insert' 'fs_super is written before fs_chunk'
must_write 'DROP NAMESPACE copy'
run_is 0 '--only is the source of --into' d restore "$B" --only shop --into main --table t
holds 'whose rows arrive' sql_gives 1 'SELECT x FROM t'
run_is 2 '--only excludes --users' d restore "$B" --only shop -d x --users
run_is 1 '--only needs a namespace of the backup' d restore "$B" --only nothing

# --- points in time ---

must_write 'INSERT INTO t VALUES(2)' -d shop
early=$(now)
must_write 'CREATE NAMESPACE fresh; CREATE NAMESPACE empty'
must_write 'CREATE TABLE f(x)' -d fresh
must fs put "$WORK/in/f1" docs:/newer
late=$(now)
must_write 'INSERT INTO t VALUES(3)' -d shop
must_write 'DROP NAMESPACE fresh'
for group in 0 1 2; do d wal all -o json --from 1 --group $group >"$WORK/feed$group"; done
run_is 8 'namespaces that are newer than the backup stop a restore' d restore "$B" --until "$late" --yes
like "$err" 'created after the backup: fresh, empty' 'and are named, even if empty or dropped since'
run_is 0 'but not with --allow-missing' d restore "$B" --until "$late" --allow-missing -n
run_is 0 'nor before their creation' d restore "$B" --until "$early" -n
run_is 8 'the log does not reach the future' d restore "$B/shop.db" --until 2200-01-01 -n
run_is 8 'nor a feed a time after its end' d restore "$B/shop.db" --until "$(now)" --changes "$WORK/feed1" -n
like "$err" 'complete only up to' 'which is reported'
run_is 8 'every group needs its feed' d restore "$B" --changes "$WORK/feed1" -n
like "$err" 'add the feed of group 2' 'and the missing one is named'

find "$C" -path '*/chunks/*' -type f -size +3M -delete
run_is 1 'a lost chunk fails a backup' d backup "$WORK/lost/"
like "$err" 'docs:/in/sub/large' 'which names the file'
is "$(find "$WORK/lost" -maxdepth 1 -type f)" '' 'and leaves nothing that looks like a backup'
run_is 0 'unless that is allowed' d backup "$WORK/lost/" --allow-missing
must kill all --yes

# --- into a smaller cluster, whose collector runs every second ---

make_cluster new --nodes 1
set_key 1 store files_away_s 1
must start all
wait_health healthy || give_up 'the new cluster starts'
empty=$(namespaces)
damaged() { # NAME REGEX COMMAND...
	rm -rf "$WORK/bad"
	cp -r "$B" "$WORK/bad"
	(cd "$WORK/bad" && "${@:3}")
	run d restore "$WORK/bad"
	like "$(outcome)" "^1 .*$2" "$1 is an error"
	is "$(namespaces)" "$empty" 'and nothing is changed'
}
damaged 'a missing file' shop.db rm shop.db
damaged 'an empty file' shop.db truncate -s 0 shop.db
damaged 'a truncated file' shop.db truncate -s 5000 shop.db
damaged 'the wrong file' shop.db cp gone.db shop.db
damaged 'a missing cluster.meta' incomplete rm cluster.meta
damaged 'an empty cluster.meta' cluster.meta truncate -s 0 cluster.meta
damaged 'a missing chunk' docs:/in/sub/large rm "$chunk"
damaged 'a longer chunk' docs:/in/sub/large truncate -s +1 "$chunk"
damaged 'an altered chunk' docs:/in/sub/large sed -i 1s/1/2/ "$chunk"
damaged 'a directory without contents, as from 0.2.0,' 'contents of 6 files' rm -r chunks cluster.meta
run d restore "$B" --changes <(cat "$WORK"/feed?)
like "$(outcome)" '^1 .*docs:/newer' 'a feed does not have the contents of newer files'
must_write 'CREATE TABLE mine(x)'
run_is 8 'all confirmations come first' d restore "$B"
is "$(namespaces)" "$empty" 'so nothing is changed'

# As `drover up` leaves it after `init --hosts`.
must_write "CREATE USER app PASSWORD 'generated' ROLE writer"
echo generated >"$C/keys/app.password"
run_is 0 'the directory is restored' d restore "$B" --yes
like "$(outcome)" 'skipping gone.db.*app now has the password from the backup' 'with notes on what to expect'
like_without "$(namespaces)" '^main$' gone 'a dropped namespace stays dropped'
holds 'the files are back' has_files docs
holds 'and recorded on the only node' sql_gives 1 'SELECT group_concat(DISTINCT copies) FROM fs_chunk' -d docs
is "$(users)" "$old_users" 'users, keys, hosts and grants are back'
holds 'with passwords and per-user tables' until_true 60 as_ann 'SELECT v FROM notes' mine
is "$(d config get store.files_scrub_days)" 17 'and so are the settings'
holds 'restores are events' until_true 60 story_has "admin' restored all namespaces"

must_write 'GRANT reader ON main TO ann; GRANT DROP ON main.t TO robot; GRANT DELETE ON *.* TO robot; ALTER USER app ROLE admin'
must config set store.files_scrub_days 18
changed=$(users)
run_is 0 'feeds in a pipe serve all namespaces' d restore "$B" --yes --until "$early" --changes <(cat "$WORK"/feed?)
like "$err" "skipped the backup's users.*--users" 'the users are skipped now'
is "$(users)" "$changed" 'and unchanged'
is "$(d config get store.files_scrub_days)" 18 'like the settings'
holds 'the rows are those of that time' sql_gives 3 'SELECT sum(x) FROM t' -d shop
sqlite3 "$B/cluster.meta" "UPDATE users SET role = 'reader', secret = (SELECT max(secret) FROM users) WHERE name = 'admin'"
must config set limits.slow_ms 5
run_is 0 '--users replaces them' d restore "$B" --yes --users --settings
is "$(users)" "$old_users" 'exactly'
run_is 0 'and the administrator is still one' d user export "$WORK/users.sql"
is "$(d config get store.files_scrub_days)" 17 '--settings replaces those'
is "$(d config get limits.slow_ms)" 1000 'and removes newer ones'

run_is 0 'an old directory is restored if the cluster has the contents' d restore "$WORK/bad" --yes
holds 'and they can be read' has_files docs
find "$C" -path '*/chunks/*' -type f -size +3M -delete
run_is 0 '--allow-missing restores the rest' d restore "$WORK/lost" --only docs --yes --allow-missing
is "$(grep -c 'docs:/in/sub/large$' <<<"$err")" 1 'and names what is missing, once'
holds 'other files are intact' cmp "$WORK/in/f1" <(d fs cat docs:/newer)
run_is 0 'a complete backup repairs it' d restore "$B/docs.db" --yes
holds 'from the chunks beside the file' has_files docs

# --- what SQL cannot reproduce ---

must_write "CREATE VIRTUAL TABLE f USING fts5(v, content=''); INSERT INTO f(rowid, v) VALUES(4, 'fox');
	CREATE TABLE g_content(v); CREATE VIRTUAL TABLE g USING fts5(v, content=g_content);
	CREATE TABLE s(v TEXT) STRICT; INSERT INTO s VALUES('x')"
# Only older versions of SQLite let a default break a strict table's type.
run d sql -e "ALTER TABLE s ADD w INT DEFAULT 'x'"
[[ $err != *'type mismatch on DEFAULT'* ]] || must_write "ALTER TABLE s ADD w TEXT DEFAULT 'x'"
must backup "$WORK/odd/"
make_cluster third --nodes 1
run_is 0 'a cluster that has never run accepts any backup' d restore "$WORK/odd"
holds 'exactly' sql_gives 4x "SELECT f.rowid || w FROM f('fox'), s"

finish

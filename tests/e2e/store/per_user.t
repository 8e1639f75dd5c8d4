#!/bin/bash
# Tables that belong to one user or session: per-user tables with every kind of statement, and
# temporary tables seen from outside. Nobody else may reach their rows.
# Needs: curl mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 3
until_true 60 log_has 1 'feature level [3-9]' || give_up 'the feature level rises'
lead=$(leader)
far=$(follower)
port() { # NODE http|mysql
	echo $((base + 4 * ($1 - 1) + $([ "$2" = http ] && echo 2 || echo 3)))
}
my() { # USER SQL [ARGUMENT...]: on $node; rows and errors, separated by spaces
	local user=$1 text=$2 login=()
	shift 2
	[ "$user" = root ] || login=("-p$user-pass-1")
	mariadb --no-defaults --skip-ssl -h 127.0.0.1 -P "$(port "$node" mysql)" -u "$user" \
		"${login[@]}" -N -B --skip-print-query-on-error --local-infile main "$@" <<<"$text" 2>&1 |
		paste -s -d ' ' | tr '\t' ,
}
web() { # USER SQL: on $node
	local login=()
	[ "$1" = root ] || login=(-u "$1:$1-pass-1")
	curl -s "${login[@]}" -H 'X-Drover-Read: linearizable' -H 'Content-Type: application/json' \
		"http://127.0.0.1:$(port "$node" http)/v1/api/sql" -d "{\"sql\":\"${2//\"/\\\"}\"}"
}
for user in ann:writer bob:writer eve:writer rita:reader; do
	must_write "CREATE USER ${user%:*} PASSWORD '${user%:*}-pass-1' ROLE ${user#*:}"
done
knows_users() {
	[ "$(my rita 'SELECT 1')" = 1 ]
}
for node in "$lead" "$far"; do
	until_true 60 knows_users || give_up 'the users can log in'
done

for node in "$lead" "$far"; do
	at=$([ "$node" = "$lead" ] && echo leader || echo follower)
	is "$(my root "CREATE TABLE notes(id INTEGER PRIMARY KEY, body TEXT) WITH (TYPE = 'USER');
		CREATE TABLE tags(id INT PRIMARY KEY, tag VARCHAR(9)); INSERT INTO tags VALUES(1,'one'),(2,'two');
		CREATE PROCEDURE note(t TEXT) INSERT INTO notes(body) VALUES(t);
		CREATE FUNCTION notes_n() RETURNS INT RETURN (SELECT COUNT(*) FROM notes)")" '' "$at: tables"

	# --- rows: the same texts for each user, so that cached plans would show ---

	for user in ann bob; do
		printf '7\tloaded %s\n' "$user" >"$WORK/rows"
		while IFS='|' read -r text wanted; do
			is "$(my "$user" "${text//\$u/$user}")" "${wanted//\$u/$user}" "$at, $user: $text"
		done <<-EOF
			BEGIN; INSERT INTO notes VALUES(1,'\$u'); SELECT body FROM notes; COMMIT|\$u
			SELECT body FROM notes; SELECT body FROM notes; SELECT body FROM notes|\$u \$u \$u
			INSERT INTO main.notes(body) VALUES('b'),('c'); SELECT LAST_INSERT_ID(), ROW_COUNT()|2,2
			UPDATE notes SET notes.body = CONCAT(notes.body,'!') WHERE id = 2; SELECT notes.* FROM notes WHERE id = 2|2,b!
			REPLACE INTO notes VALUES(3,'r'); INSERT INTO notes VALUES(3,'s') ON DUPLICATE KEY UPDATE body = CONCAT(notes.body,VALUES(body)); SELECT n.body FROM notes n WHERE id = 3|rs
			SELECT tag, body FROM tags JOIN notes USING(id) ORDER BY id; SELECT (SELECT body FROM notes WHERE notes.id = tags.id) FROM tags WHERE id = 1|one,\$u two,b! \$u
			UPDATE notes JOIN tags ON notes.id = tags.id SET notes.body = tag WHERE tags.id = 2; SELECT body FROM notes WHERE id = 2|two
			DELETE notes FROM notes JOIN tags ON notes.body = tag; DELETE FROM notes WHERE id = 3 RETURNING body; SELECT COUNT(*) FROM notes|rs 1
			BEGIN; DELETE FROM notes; ROLLBACK; PREPARE s FROM 'SELECT body FROM notes WHERE id = ?'; EXECUTE s USING 1|\$u
			CALL note('called'); SET @n = (SELECT COUNT(*) FROM notes); SELECT notes_n(), @n|2,2
			LOAD DATA LOCAL INFILE '$WORK/rows' INTO TABLE notes; SELECT body FROM notes WHERE id = 7|loaded \$u
			WITH notes AS (SELECT 5 id) SELECT id FROM notes; INSERT OR REPLACE INTO notes VALUES(7,'x'); SELECT body FROM notes WHERE id = 7|5 x
			TRUNCATE notes; INSERT INTO notes SELECT id, 'secret \$u' FROM tags WHERE id = 1; SELECT * FROM notes|1,secret \$u
		EOF
	done
	like "$(web ann 'SELECT * FROM notes')" '\[\["1","secret ann"\]\]' "$at: HTTP sees the same rows"
	web ann "WITH x AS (SELECT 3, 'both') INSERT INTO tags SELECT * FROM x; WITH x AS (SELECT 3, 'both') INSERT INTO notes SELECT * FROM x" >/dev/null
	is "$(my ann 'DELETE FROM tags WHERE id = 3 RETURNING tag; DELETE FROM notes WHERE id = 3 RETURNING body')" 'both both' \
		"$at: a linearizable request that writes a shared table first is executed"
	is "$(my rita 'SELECT COUNT(*) FROM notes')" 0 "$at: a reader has an empty table"
	like "$(my rita "INSERT INTO notes VALUES(1,'x')")" '^ERROR 1142' "$at: and cannot write"
	text="BEGIN; SELECT COUNT(*) FROM tags; INSERT INTO notes VALUES(1,'eve'); COMMIT; SELECT body FROM notes"
	got=$(my eve "$text")
	[[ $got != 'ERROR 1213'* ]] || got=$(my eve "$text")
	is "$got" '2 eve' "$at: the first use within a transaction works, at the latest when it is repeated"
	like "$(my ann 'DESCRIBE notes')" '^id,.* body,' "$at: DESCRIBE"
	is "$(my ann 'SHOW TABLES')" 'notes@ notes@ann tags' "$at: SHOW TABLES lists no other user's table"
	run mariadb-dump --no-defaults -h 127.0.0.1 -P "$(port "$node" mysql)" -u ann -pann-pass-1 main
	said=$err
	is "$code $(grep -o 'secret [a-z]*' <<<"$out")" '0 secret ann' "$at: a dump has the user's own rows"
	for table in notes@bob NOTES@BOB; do
		like_without "$(my ann "SELECT * FROM notes, \`$table\`")" '^ERROR 1142' secret "$at: $table cannot be read"
	done

	# --- definitions ---

	is "$(my root "INSERT INTO notes VALUES(1,'secret root')")" '' "$at: an admin has a table, too"
	for user in ann root; do
		is "$(my "$user" "CREATE INDEX by_$user ON notes(id); ALTER TABLE notes ADD COLUMN done INT;
			CREATE TRIGGER done_$user BEFORE INSERT ON notes FOR EACH ROW SET NEW.done = 5;
			INSERT INTO notes(id) VALUES(9); SELECT done FROM notes WHERE id = 9; DELETE FROM notes WHERE id = 9;
			DROP TRIGGER done_$user; DROP INDEX by_$user ON notes; ALTER TABLE IF EXISTS notes DROP COLUMN done;
			CREATE TABLE a LIKE notes; CREATE TABLE b AS SELECT * FROM notes; SELECT * FROM b; DROP TABLE a, b;
			CREATE TABLE IF NOT EXISTS notes(id INT)")" "5 1,secret $user" "$at, $user: DDL concerns the user's own table"
		while read -r text; do
			like "$(my "$user" "$text")" '^ERROR.*per-user table' "$at, $user, MySQL: $text"
		done <<-EOF
			CREATE VIEW v AS SELECT * FROM notes
			CREATE VIEW v AS SELECT notes_n()
			CREATE TRIGGER t AFTER INSERT ON tags FOR EACH ROW UPDATE tags SET tag = (SELECT body FROM notes)
			CREATE TRIGGER t AFTER INSERT ON tags FOR EACH ROW INSERT INTO notes(body) VALUES(NEW.tag)
			CREATE TABLE c(id INT, FOREIGN KEY(id) REFERENCES notes(id))
			ALTER TABLE tags ADD FOREIGN KEY(id) REFERENCES notes(id)
			ALTER TABLE notes RENAME TO public
			ALTER TABLE notes FORCE
			RENAME TABLE notes TO public
			RENAME TABLE tags TO notes
			CREATE TABLE notes(id INT)
			CREATE OR REPLACE VIEW notes AS SELECT 1
			DROP TABLE tags, notes
			LOCK TABLES notes WRITE
		EOF
		while read -r text; do
			like "$(web "$user" "$text")" 'per-user table' "$at, $user, HTTP: $text"
		done <<-EOF
			CREATE VIEW v AS SELECT * FROM tags JOIN main.Notes
			CREATE TRIGGER t AFTER INSERT ON tags BEGIN SELECT 1; DELETE FROM notes; END
			CREATE TRIGGER t AFTER INSERT ON tags WHEN (SELECT 1 FROM notes) BEGIN SELECT 1; END
			CREATE TABLE c(id REFERENCES notes(id))
			ALTER TABLE tags ADD COLUMN note REFERENCES notes
			CREATE TABLE c(id REFERENCES c(id)) WITH (TYPE = 'USER')
			SELECT * FROM notes; CREATE VIEW v AS SELECT * FROM notes
			SELECT * FROM notes; CREATE TRIGGER t AFTER INSERT ON tags BEGIN SELECT 1; UPDATE tags SET tag = (SELECT body FROM notes); END
			SELECT * FROM notes; CREATE TABLE c(id REFERENCES notes(id))
			ALTER TABLE notes RENAME TO public
			ALTER TABLE tags RENAME TO notes
			CREATE TABLE IF NOT EXISTS Notes(id)
			CREATE VIEW notes AS SELECT 1
			CREATE TABLE IF NOT EXISTS tags(id) WITH (TYPE = 'USER')
			CREATE VIRTUAL TABLE f USING fts5(a) WITH (TYPE = 'USER')
			SELECT 1; DROP TABLE notes
		EOF
	done
	like "$(web rita 'DROP TABLE notes')" PERMISSION_DENIED "$at: a reader cannot drop the table"
	is "$(my bob 'SELECT * FROM notes')" '1,secret bob' "$at: another user's table is as it was"
	is "$(my root 'SHOW TABLES')" 'notes@ notes@ann notes@anonymous notes@bob notes@eve notes@rita notes@root tags' \
		"$at: nothing became shared"

	# --- each user has their own names for indexes and triggers ---

	objects() { # on the users' tables
		web root "SELECT group_concat(o, ' ') FROM (SELECT type || ':' || tbl_name o FROM sqlite_schema WHERE type IN ('index', 'trigger') AND tbl_name LIKE 'notes@%' ORDER BY 1)" |
			sed 's/.*\[\[//; s/\]\].*//; s/notes@//g; s/"//g'
	}
	is "$(web root "INSERT INTO notes(body) VALUES('secret root')" | grep -c success)" 1 "$at: without a login, the admin is anonymous"
	for user in ann bob root; do
		for _ in 1 2; do
			like "$(web "$user" "CREATE UNIQUE INDEX IF NOT EXISTS i ON notes(body); CREATE TRIGGER IF NOT EXISTS g AFTER DELETE ON notes BEGIN SELECT 1; END")" \
				success "$at, $user: CREATE ... IF NOT EXISTS"
		done
		like "$(web "$user" 'CREATE INDEX i ON notes(id)')" 'already exists' "$at, $user: the name is taken then"
		like "$(web "$user" "INSERT INTO notes(body) VALUES('secret $user')")" UNIQUE "$at, $user: the index works"
		like "$(web "$user" "REINDEX i; SELECT body FROM notes INDEXED BY i WHERE body > ''")" "secret $user" \
			"$at, $user: and can be named"
	done
	all='index:ann index:anonymous index:bob trigger:ann trigger:anonymous trigger:bob'
	is "$(objects)" "$all" "$at: each user has both"
	for text in 'INDEX i' 'INDEX "i@bob"' 'TRIGGER g' 'TRIGGER main.[g@bob]'; do
		like "$(web eve "DROP $text")" 'no such' "$at: another user cannot DROP $text"
		like "$(web eve "SELECT ';--'; /* ; */ DROP ${text/ / IF EXISTS }")" success "$at: nor with IF EXISTS"
	done
	is "$(my eve 'CREATE INDEX i ON notes(id); DROP INDEX i ON notes; DROP TRIGGER IF EXISTS g')" '' "$at: nor over MySQL"
	like "$(my eve 'DROP TRIGGER g')" '^ERROR 1360' "$at: where it is unknown, too"
	is "$(objects)" "$all" "$at: so all are still there"
	like "$(my bob 'SHOW CREATE TRIGGER g')" 'notes@bob' "$at: SHOW CREATE TRIGGER shows the user's own"
	like "$(my bob 'SHOW INDEX FROM notes')" ',0,i,1,body' "$at: MySQL knows the index by its given name"
	is "$(my bob 'DROP INDEX i ON notes'; objects | grep -o 'index:[a-z]*' | xargs)" $'\nindex:ann index:anonymous' \
		"$at: and drops it"
	like "$(web eve 'CREATE INDEX "i@bob" ON notes(id)')$(web bob 'CREATE INDEX i ON notes(id)')" 'success.*success' \
		"$at: a user can take the name that another one's index would get"
	like "$(web bob 'DROP INDEX i')$(web bob 'DROP INDEX i')$(web eve 'DROP INDEX "i@bob"')" 'success.*no such.*success' \
		"$at: and keeps that index"
	for text in 'INDEX IF NOT EXISTS i ON tags(tag)' 'TRIGGER IF NOT EXISTS g AFTER DELETE ON tags BEGIN SELECT 1; END'; do
		like "$(web eve "CREATE $text")" 'already exists on a per-user table' "$at: a shared table cannot have $text"
	done
	like "$(web eve 'CREATE INDEX s ON tags(tag)')$(web eve 'CREATE INDEX IF NOT EXISTS s ON notes(id)')" \
		'success.*already exists on a shared table' "$at: nor the other way round"
	for _ in 1 2 3 4; do # a reader's schema is outdated each time
		d sql "$node" -e 'CREATE TRIGGER IF NOT EXISTS s AFTER DELETE ON tags BEGIN SELECT 1; END' &&
			d sql "$node" -e 'DROP TRIGGER IF EXISTS s' && d sql "$node" -e 'DROP TRIGGER IF EXISTS s'
	done >"$WORK/said" 2>&1
	is "$(sort -u "$WORK/said")" ok "$at: a trigger's IF EXISTS is decided by the writer"
	is "$(my eve 'CREATE INDEX i ON notes(id); CREATE TRIGGER IF NOT EXISTS g BEFORE INSERT ON notes FOR EACH ROW SET NEW.body = 1')" '' \
		"$at: over MySQL, the names are free as well"
	like "$(objects)" 'index:eve.*trigger:eve' "$at: and both are created"
	is "$(my bob 'DROP TRIGGER g')$(my eve 'DROP TRIGGER g')" '' "$at: users drop their triggers over MySQL"
	for user in eve root; do
		like "$(web "$user" 'DROP INDEX i; DROP TRIGGER IF EXISTS g')" success "$at, $user: and their objects over HTTP"
	done
	is "$(objects)" 'index:ann trigger:ann' "$at: only their own"
	like "$(web root 'DROP INDEX i')$(web ann 'DROP TRIGGER g')" 'success.*success' "$at: an admin without one drops a user's"
	is "$(objects)" null "$at: none is left"

	# --- temporary tables ---

	coproc SESSION {
		mariadb --no-defaults --skip-ssl -h 127.0.0.1 -P "$(port "$node" mysql)" -u ann -pann-pass-1 -N -n main 2>&1
	}
	session=$SESSION_PID
	echo "CREATE TEMPORARY TABLE mine(v VARCHAR(20), UNIQUE KEY u(v)); INSERT INTO mine VALUES('private');
		SELECT name FROM sqlite_schema WHERE name LIKE 'drover_temp%mine' AND type = 'table' ORDER BY rowid DESC LIMIT 1;" >&"${SESSION[1]}"
	read -r -t 60 hidden <&"${SESSION[0]}"
	like "$hidden" '^drover_temp_' "$at: a session has a temporary table"
	for text in "SELECT * FROM $hidden" "SELECT * FROM '${hidden^^}'" "DELETE FROM main.[$hidden]" \
		"INSERT INTO $hidden VALUES('x')" "CREATE VIEW v AS SELECT * FROM '$hidden'" "DROP TABLE $hidden" \
		"CREATE VIRTUAL TABLE f USING fts5(v, content='$hidden')" "DROP INDEX '$hidden.u'"; do
		like "$(web bob "$text")" PERMISSION_DENIED "$at, HTTP: ${text//$hidden/hidden}"
	done
	like "$(my ann "SELECT * FROM $hidden")" '^ERROR 1142' "$at: nor can another session read it"
	like "$(my bob "CREATE TEMPORARY TABLE t(a INT); DROP TABLE t, $hidden; SELECT * FROM $hidden")" '^ERROR 1051' \
		"$at: nor one that has its own"
	run d sql -e "SELECT * FROM $hidden"
	like "$err" 'only be used by the MySQL session' "$at: nor an admin over the native protocol"
	echo 'SELECT * FROM mine; quit' >&"${SESSION[1]}"
	read -r -t 60 value <&"${SESSION[0]}"
	is "$value" private "$at: the session's rows are as they were"
	kill "$session" 2>/dev/null
	wait "$session"

	if [ "$node" = "$lead" ]; then
		is "$(my ann 'DROP TABLE IF EXISTS notes')" '' "$at: DROP TABLE IF EXISTS"
	else
		like "$(web ann 'DROP TABLE IF EXISTS notes')" success "$at: DROP TABLE IF EXISTS"
	fi
	is "$(my root 'DROP TABLE tags; DROP PROCEDURE note; DROP FUNCTION notes_n; SHOW TABLES')" '' "$at: drops it for all users"
	like "$(my ann "INSERT INTO notes VALUES(1,'x')")" "^ERROR 1146.*'main.notes' doesn't exist" "$at: and it is unknown"
done

# --- the log, as a plain user reads it ---

run_is 0 'a reader gets a key' d user add carol --role reader
reads_log() {
	run timeout 60 "$DROVER" -c "$C/carol.ini" wal "$lead" --from 1 -o json
	[ "$code" = 0 ]
}
holds 'and reads the log' until_true 60 reads_log
unlike "$out" 'private|secret bob|drover_temp' "without other users' tables"

# --- an admin's dump, restored ---

node=$lead
must_write "CREATE TABLE codes(code TEXT UNIQUE) WITH (TYPE = 'USER')"
is "$(my ann "INSERT INTO codes VALUES('a')")$(my root 'CREATE DATABASE copy')" '' 'a table with a unique key'
for node in "$far" "$lead"; do
	is "$(my ann "BEGIN; INSERT INTO codes SELECT 'b' WHERE 1 == 1; SELECT count(*) FROM codes WHERE 1 == 1; ROLLBACK")" 2 \
		"node $node: SQLite's syntax can use it in a transaction"
done
is "$(my root "USE copy; $(mariadb-dump --no-defaults -h 127.0.0.1 -P "$(port "$node" mysql)" -u root main)")" '' \
	'is dumped and restored'
is "$(my ann 'SELECT * FROM copy.codes')" a 'with the rows of its users'
like "$(my bob "INSERT INTO copy.codes VALUES('a'); INSERT INTO copy.codes VALUES('b'),('b')")" \
	"^ERROR 1062.*'b'" "and the key, also in a new user's table"

# --- privileges hold for a user's own table, too ---

must_write "CREATE USER ivy PASSWORD 'ivy-pass-1' ROLE none"
must_write 'GRANT SELECT, INSERT ON main.* TO ivy'
ivy_reads() {
	[ "$(my ivy 'SELECT COUNT(*) >= 0 FROM codes')" = 1 ]
}
for node in "$far" "$lead"; do
	holds 'the first use needs no privilege to create tables' until_true 60 ivy_reads
	is "$(my ivy "INSERT INTO codes VALUES('$node')")" '' 'INSERT is granted'
	for text in 'DELETE FROM codes' 'DROP TABLE codes' 'DROP TABLE IF EXISTS codes'; do
		like "$(my ivy "$text")" '^ERROR 1142' "MySQL: $text is not"
		like "$(web ivy "$text")" PERMISSION_DENIED "HTTP: $text is not"
	done
done

python_checks per_user.py
verify_ok 'all nodes hold the same'

stale() { # USER SQL
	curl -s -u "$1:$1-pass-1" -H 'X-Drover-Read: stale' "http://127.0.0.1:$(port "$far" http)/v1/api/sql" -d "{\"sql\":\"$2\"}"
}
must partition isolate "$far" --for 10m --yes
like "$(stale ann 'SELECT * FROM codes')" '"rows":\[\["a"\]\]' 'a node that is cut off serves stale reads'
like "$(stale rita 'SELECT count(codes.code) FROM codes')" '"rows":\[\["0"\]\]' 'also for a user who has no table yet'
like "$(stale ann 'SELECT * FROM missing')" 'no such table' 'and knows which tables it lacks'
finish

#!/bin/bash
# Nodes with Debian 12's SQLite, Debian 13's and the newest share a cluster. Nothing enters the log that
# a member could not apply, and a node or a restore that could not read the schema is refused.
# Needs: sqlites mariadb curl make:$B/unit/test_sqlite_dialect
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

unset LD_LIBRARY_PATH
old= # the system's
middle=$("$ROOT/scripts/sqlite-library" debian13) || give_up "Debian 13's library is fetched"
new=$("$ROOT/scripts/sqlite-library" newest) || give_up 'the newest library is fetched'
[[ $(pkg-config --modversion sqlite3) = 3.40.* ]] || skip_all "the system's SQLite is not Debian 12's"

with() { # LIBRARY COMMAND...
	LD_LIBRARY_PATH=$1 "${@:2}"
}

start_with() { # LIBRARY NODE...
	with "$1" must start "${@:2}"
}

leads() { # NODE
	wait_for 60 exits_with 0 d transfer "$1"
}

refused() { # STATEMENTS MESSAGE [ARGUMENT...]
	run d sql -e "$1" "${@:3}"
	like "$code $err" "^1 .*$2" "refused: $1"
}

accepted() { # STATEMENTS
	run_is 0 "accepted: $1" d sql -e "$1"
}

mysql() { # STATEMENTS, at n1
	run mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N main -e "$1"
}

knows() { # NODE MEMBER VERSION
	run d status -o json
	[ "$(j "join '', map { \$_->{version} } grep { \$_->{name} eq '$2' } @{\$N{$1}{sqlite}{members}}")" = "$3" ]
}

for library in "$middle" "$new"; do
	run_is 0 "the table of constructs agrees with ${library##*/}" \
		with "$library" "$(dirname "$DROVER")/unit/test_sqlite_dialect"
done

# --- a mixed cluster ---

make_cluster c --nodes 3 --replicas 1
for node in 1 2 3 4; do
	set_key $node store online_rows 100
	set_key $node raft election_ms 2000 # the messages depend on which node leads
done
start_with "$new" n1
start_with "$middle" n2
start_with "$old" n3 n4
wait_health healthy || give_up 'the cluster becomes healthy'
wait_for 60 knows 3 n1 3.54.1
for node in 1 2; do
	wait_for 60 knows $node n4 3.40.1
done
is "$(j 'join " ", $_->{sqlite}{differ} ? 1 : 0, $_->{sqlite}{oldest}, @{$_->{sqlite}{versions}}{qw(n1 n2 n3 n4)}')" \
	'1 3.40.1 3.54.1 3.46.1 3.40.1 3.40.1' 'status has the versions'
run d status -o table
like "$out" 'SQLite versions differ: n1 3.54.1, n2 3.46.1, n3 3.40.1, n4 3.40.1' 'and says that they differ'

leads n1
accepted "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b DEFAULT (concat('x', 1)), CHECK (a <> 0));
	CREATE INDEX t_a ON t(abs(a)) WHERE b IS NOT NULL;
	CREATE VIEW sorted AS SELECT group_concat(a) FROM (SELECT a FROM t ORDER BY a);
	CREATE TRIGGER t_check BEFORE INSERT ON t WHEN new.a < 0 BEGIN SELECT RAISE(ABORT, 'negative'); END;
	CREATE VIRTUAL TABLE words USING fts5(text);
	INSERT INTO t(a) VALUES(2), (1_000);
	CREATE TABLE copied AS SELECT group_concat(a ORDER BY a) AS a FROM t;
	ALTER TABLE copied RENAME a TO b"
mysql 'CREATE TABLE m(id INT PRIMARY KEY, j JSON, n INT AS (j->>"$.n"), KEY (n), CHECK (id > 0));
	ALTER TABLE m ADD d DATETIME DEFAULT CURRENT_TIMESTAMP; CREATE VIEW mv AS SELECT IF(id, 1, 2) FROM m'
is "$code" 0 "so is MySQL's DDL"

ordered='CREATE VIEW ordered AS SELECT group_concat(a ORDER BY a) FROM t'
refused "$ordered" 'ORDER BY in an aggregate function needs SQLite 3.44 or later on every node, but n3 has SQLite 3.40.1; .* upgrade SQLite on n3'
refused 'CREATE TABLE u(a DEFAULT 1_000)' 'underscore in a number needs SQLite 3.46'
refused 'CREATE INDEX u ON t(timediff(a, b))' 'timediff\(\) needs SQLite 3.43'
refused 'ALTER TABLE t ALTER a SET NOT NULL' 'ALTER COLUMN needs SQLite 3.53'
refused 'CREATE VIRTUAL TABLE u USING geopoly(a)' 'SQLITE_ENABLE_GEOPOLY'
refused "INSERT INTO words(words, rank) VALUES('secure-delete', 1)" 'secure-delete needs SQLite 3.42'
run curl -s "http://127.0.0.1:$((base + 10))/v1/api/sql" -d "{\"sql\":\"$ordered\"}"
like "$out" 'n3 has SQLite 3.40.1' 'also over HTTP, through a follower'
mysql "CREATE VIRTUAL TABLE u USING fts5(a, tokendata=1)"
like "$err" 'tokendata needs SQLite 3.45' 'and over MySQL'
holds 'nothing was created' sql_gives 0 "SELECT count(*) FROM sqlite_schema WHERE name IN ('u', 'ordered')"

accepted "CREATE TABLE docs(id INTEGER PRIMARY KEY, name, doc, other, kind AS (json_type(other)));
	CREATE INDEX docs_n ON docs(name, doc ->> 'n');
	INSERT INTO docs(name, doc, other) VALUES('+1', '{\"n\": 1}', '[]')"
refused "INSERT INTO docs(doc) VALUES('{n: 1}')" 'table docs: JSON5 in an index or generated column needs SQLite 3.42'
refused "UPDATE docs SET other = jsonb('[1]')" 'JSONB in an index or generated column needs SQLite 3.45'
refused "UPDATE docs SET other = jsonb('[1]')" 'JSONB in an index or generated column needs SQLite 3.45' n3
refused "$ordered" 'ORDER BY in an aggregate function needs SQLite 3.44' n3
run_is 0 'a node with an older library leaves a write that it cannot parse to the leader' \
	d sql n3 -e 'INSERT INTO t(a) VALUES(2_000)'
run curl -s "http://127.0.0.1:$((base + 10))/v1/api/sql" -H 'X-Drover-Read: linearizable' \
	-d '{"sql":"WITH new(a) AS (SELECT 3_000) INSERT INTO t(a) SELECT a FROM new"}'
like "$out" '"row_count":1' 'also over HTTP'
accepted "CREATE TABLE small(doc); INSERT INTO small VALUES('{n: 1}');
	CREATE TABLE large AS WITH RECURSIVE i(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM i WHERE n < 200)
		SELECT '{n: ' || n || '}' AS doc FROM i"
refused "CREATE INDEX u ON small(json_extract(doc, '\$.n'))" 'a row of table small: JSON5'
refused "CREATE INDEX u ON large(doc -> 'n')" 'a row of table large: JSON5'
refused "ALTER TABLE small ADD n AS (doc ->> 'n')" 'a row of table small: JSON5'

leads n3
run curl -s "http://127.0.0.1:$((base + 10))/v1/api/sql" -d '{"sql":"ALTER TABLE small ADD oid"}'
like "$out" 'not accepted by SQLite 3.54.1, which n1 has' 'an old leader refuses what a newer member would'
refused "CREATE VIEW u AS SELECT timediff(a, b) FROM t" 'timediff.* but n3 has SQLite 3.40.1'
verify_ok 'all nodes have applied the same'

# --- members that are down ---

must stop all --yes
start_with "$new" n1
start_with "$middle" n2
leads n2
refused "$ordered" 'but n3 has SQLite 3.40.1'
run d status -o table
like "$out" 'n3 3.40.1, n4 3.40.1' 'status remembers the versions of stopped nodes'
start_with "$middle" n3
wait_for 60 knows 2 n3 3.46.1
refused "$ordered" 'but n4 has SQLite 3.40.1'

# --- after the upgrade ---

start_with "$middle" n4
for node in 1 2; do
	wait_for 60 knows $node n4 3.46.1
done
accepted "$ordered; CREATE TABLE u(a DEFAULT 1_000); INSERT INTO docs(doc) VALUES('{n: 2}')"
leads n1
refused 'CREATE VIEW v AS SELECT iif(1, 2)' 'needs SQLite 3.48 or later on every node, but n2 has SQLite 3.46.1'

too_old='an underscore in a number, which needs SQLite 3.46 or later, but this host has SQLite 3.40.1. Upgrade'
must member token
echo "$out" >"$WORK/token"
for role in --learner --replica; do
	run timeout 60 "$DROVERD" --join "127.0.0.1:$((base + 1))" --token "$WORK/token" --dir "$WORK/joiner" \
		--peer "127.0.0.1:$((base + 20))" --rpc "127.0.0.1:$((base + 21))" $role --no-start
	like "$code $err" "^1 .*not joined.*$too_old" "a node with an older library does not join ($role)"
done
run d member add n5 -t 30s
like "$code $err" "^[1-8] .*$too_old" 'nor is it added'
run d member list -o json
like_without "$out" '"n1"' '"n5"' 'the members are as before'

with "$middle" must backup "$WORK/backup/"
must stop n3 n4 --yes
for node in 3 4; do
	run_agent "$C/node$node/agent.ini"
	like "$code ${err//$'\n'/ }" "^1 .*$too_old" "node $node does not start with an older library"
done
rm -rf "$C/node3/data"
run_agent "$C/node3/agent.ini"
like "$code ${err//$'\n'/ }" "^1 .*$too_old" 'nor with an empty directory'
start_with "$middle" n3 n4
verify_ok 'with its library it catches up'
must stop all --yes
run_agent "$C/node2/agent.ini"
like "$code ${err//$'\n'/ }" '^1 .*needs SQLite 3.4[46] or later, but this host has SQLite 3.40.1' \
	'a node that is alone says the same'

# --- restores ---

make_cluster old --nodes 1
cat >"$WORK/old-agent" <<END
#!/bin/sh
LD_LIBRARY_PATH= exec "$DROVERD" "\$@"
END
chmod +x "$WORK/old-agent"
DROVER_AGENT=$WORK/old-agent with "$middle" run d restore "$WORK/backup"
like "$code $err" '^1 .*needs SQLite 3.4[46] or later, but this host has SQLite 3.40.1' \
	'a backup is not installed on a node that cannot read it'

start_cluster running --nodes 1
must_write 'CREATE TABLE kept(a)'
run d restore "$WORK/backup" --yes
like "$code $err" '^1 .*view ordered: .*needs SQLite 3.44 or later, but this host has SQLite 3.40.1' \
	'a command line that cannot read a backup says why'
with "$middle" run d restore "$WORK/backup" --yes
like "$code $err" '^1 .*view ordered: .*but n1 has SQLite 3.40.1' 'one that can checks it against the members'
holds 'before it drops anything' sql_gives 0 'SELECT count(*) FROM kept'
run d status -o table
like_without "$out" n1 SQLite 'equal versions are not mentioned'

# --- ALTER TABLE of the newest library ---

make_cluster new --nodes 1
start_with "$new" n1
wait_for 60 log_has 1 'feature level [5-9]'
must_write "CREATE TABLE t(a INTEGER PRIMARY KEY, b DEFAULT 'none', \"constraint\"); INSERT INTO t VALUES(1, 'b', 'c')"
must_write 'DELETE FROM t'
run d search wal op:delete -o json
deleted=$(j '$_->{matches}[0]{position}')
must_write 'ALTER TABLE t ALTER COLUMN b SET NOT NULL; ALTER TABLE t ADD CONSTRAINT positive CHECK (a > 0);
	ALTER TABLE t DROP CONSTRAINT positive'
run_is 0 'an undo passes changes of constraints' d undo "$deleted" -d main --yes
holds 'and takes none of them for a dropped column' sql_gives bc 'SELECT b || "constraint" FROM t'

finish

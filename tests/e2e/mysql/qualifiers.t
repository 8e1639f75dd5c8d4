#!/bin/bash
# A name reaches the database that it is qualified with, or the statement is rejected. And what the
# MySQL planner cannot resolve is never reported as done.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1
set_key 1 limits rows 60
run_is 0 'a node starts' d start all
until_true 60 log_has 1 'feature level [2-9]' || give_up 'the feature level rises'
my() { # SQL [DATABASE]: rows and errors, separated by spaces
	mariadb --no-defaults --skip-ssl -h 127.0.0.1 -P $((base + 3)) -u root -N -B \
		--skip-print-query-on-error "${2:-main}" <<<"$1" 2>&1 | paste -s -d ' ' | tr '\t' ,
}
is "$(my 'CREATE DATABASE o; CREATE DATABASE wide')" '' 'more databases'
for db in main o; do
	is "$(my "CREATE TABLE t(id INT PRIMARY KEY, v VARCHAR(9)); CREATE TABLE u LIKE t;
		INSERT INTO t VALUES(1,'$db'); INSERT INTO u VALUES(1,'$db');
		CREATE FUNCTION k() RETURNS TEXT RETURN '$db'; CREATE FUNCTION kk() RETURNS TEXT RETURN k()" "$db")" '' \
		"$db has the same tables and functions"
done
state() {
	my 'SELECT * FROM t; SELECT * FROM u; SELECT name FROM sqlite_schema ORDER BY 1; USE o;
		SELECT * FROM t; SELECT * FROM u; SELECT name FROM sqlite_schema ORDER BY 1'
}
before=$(state)

g='CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW'
while read -r number text; do
	like "$(my "$text")" "^ERROR $number " "$text"
done <<EOF
1235 $g INSERT INTO o.u VALUES(NEW.id,'x')
1235 $g REPLACE INTO o.u SET id = 1
1235 $g UPDATE o.u SET v = 'x'
1235 $g DELETE FROM o.u
1235 $g DELETE FROM o.u ORDER BY id LIMIT 1
1235 $g UPDATE u SET v = (SELECT v FROM o.u)
1054 $g UPDATE u SET o.u.v = 'x'
1235 CREATE TRIGGER o.g AFTER INSERT ON o.t FOR EACH ROW DELETE FROM main.u
1435 CREATE TRIGGER o.g AFTER INSERT ON t FOR EACH ROW DELETE FROM u
1435 CREATE TRIGGER main.g AFTER INSERT ON o.t FOR EACH ROW DELETE FROM u
1235 CREATE VIEW w AS SELECT * FROM o.t
1235 CREATE TABLE c LIKE o.t
1235 CREATE TABLE c(id INT, FOREIGN KEY(id) REFERENCES o.t(id))
1054 CREATE TABLE c(a INT, CHECK(o.t.a > 0))
1235 RENAME TABLE t TO o.c
1235 ALTER TABLE o.t RENAME TO c
1235 DROP TABLE t, o.u
1235 DELETE o.t FROM t
1235 DELETE FROM o.t USING t JOIN u USING(id)
1054 UPDATE t SET o.t.v = 'x'
1054 INSERT INTO t(o.t.id) VALUES(7)
1054 INSERT INTO t VALUES(1,'x') ON DUPLICATE KEY UPDATE o.t.v = 'x'
1051 SELECT o.t.* FROM t
1235 INSERT OR REPLACE INTO t SELECT 7, v FROM o.t
1235 INSERT OR REPLACE INTO o.t SELECT 7, v FROM t
1235 SELECT t.v FROM t, o.u WHERE t.id == 1
1235 CREATE VIEW w AS SELECT v FROM o.t WHERE id == 1
EOF
like "$(my $'delimiter //\nCREATE TRIGGER g AFTER INSERT ON t BEGIN DELETE FROM o.u; END//')" '^ERROR 1235 ' \
	"a trigger in SQLite's syntax"
for text in 'INSERT INTO t SELECT 7, v FROM o.t' 'DELETE FROM t WHERE id IN (SELECT id FROM o.u)' \
	'WITH q AS (SELECT id FROM o.u) UPDATE OR IGNORE t SET v = 1 WHERE id IN q' \
	'CREATE TRIGGER g AFTER INSERT ON t BEGIN DELETE FROM o.u; END' 'CREATE VIEW w AS SELECT * FROM o.t'; do
	run d sql -e "$text"
	like "$err" 'cannot span namespaces' "native: $text"
done
like "$(curl -s -H 'Content-Type: application/json' "http://127.0.0.1:$((base + 2))/v1/api/sql" \
	-d '{"sql":"DELETE FROM t; DELETE FROM o.u"}')" 'cannot span namespaces' \
	'HTTP: a later statement does not move an earlier one'
is "$(state)" "$before" 'none of them changed anything'

is "$(my 'SELECT o.kk(), kk()')" o,main 'a function calls those of its own database'
is "$(my 'CREATE VIEW w AS SELECT o.k() x; SELECT x FROM w; UPDATE t SET v = o.k(); SELECT v FROM t')" 'o o' \
	"another database's function in a write"
is "$(my "CREATE TRIGGER o.g AFTER INSERT ON o.t FOR EACH ROW UPDATE o.u SET o.u.v = NEW.v;
	INSERT INTO o.t VALUES(2,'new'); SELECT o.u.v FROM o.u; SELECT v FROM u")" 'new main' \
	'a trigger may name its own database'
is "$(my 'WITH q(n) AS (SELECT id FROM o.u) SELECT o.u.v FROM q, json_each(1), o.u WHERE n == 1 AND 1 IS NOT DISTINCT FROM u.id')" \
	new "SQLite's syntax in another database"
run d sql -e 'CREATE VIEW aliased AS SELECT o.v FROM t JOIN u AS o ON o.id = t.id'
is "$(my 'SELECT v FROM aliased')" main 'an alias in ON is no namespace'

# --- tables that the planner's catalog lacks ---

is "$(my 'SELECT COUNT(*) > 0 FROM dbstat')" 1 "one of SQLite's own"
is "$(my "CREATE TABLE z(a INT); CREATE TABLE a($(printf 'c%d INT,' {1..70}) b INT)" wide)" '' \
	'more columns than a result may have rows'
run_is 0 'the node is killed' d kill all --yes
run_is 0 'and starts without a catalog' d start all
is "$(my 'INSERT INTO z VALUES(1); SELECT * FROM z' wide)" 1 'limits.rows does not cut the catalog short'
finish

#!/bin/bash
# MySQL writes through a replica with a table filter respect the definitions that the replica lacks.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

m() { # NODE SQL
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N -n main \
		-e "$2" 2>&1 | paste -s -d ' '
}
gives() { [ "$(m "$1" "$2")" = "$3" ]; }

make_cluster c --nodes 1 --replicas 1
set_key 2 replica tables t
must start all
for n in 1 2; do
	wait_for 60 log_has $n 'feature level [3-9]'
done
m 1 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1);
	CREATE TABLE u (id INT, FOREIGN KEY (id) REFERENCES t (id)); INSERT INTO u VALUES (1)'
wait_for 60 gives 2 'SELECT id FROM t' 1

is "$(m 2 'CREATE TEMPORARY TABLE t (id INT); INSERT INTO t VALUES (7); SELECT id FROM t; DELETE FROM t;
	DROP TABLE t; SELECT id FROM t')" '7 1' 'a temporary table hides the permanent one'
like "$(m 2 'TRUNCATE t')" 'ERROR 1701' 'TRUNCATE respects the foreign key of an unlisted table'
like "$(m 2 $'DELIMITER //\nDO 1;; TRUNCATE t//')" 'ERROR 1701' 'also after an empty statement'
m 1 'CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW INSERT INTO u VALUES (NEW.id)'
is "$(m 2 'ALTER TABLE t ADD w INT; INSERT INTO t VALUES (2, 0)')" '' 'the table is altered'
is "$(m 1 'SELECT id FROM u ORDER BY id')" '1 2' 'and keeps its trigger'
is "$(m 2 'CREATE TABLE v (x INT); BEGIN; INSERT INTO v VALUES (3); COMMIT')$(m 1 'SELECT x FROM v')" 3 \
	'unlisted tables can be written'
is "$(m 2 'SHOW TABLES')" t 'but are not shown'
wait_for 60 gives 2 'SELECT count(*) FROM t' 2
m 2 'CREATE DATABASE o; CREATE TABLE o.t (x INT); INSERT INTO o.t VALUES (5)'
is "$(m 2 'SELECT sum(x) FROM t, o.t; BEGIN; SELECT sum(x) FROM t, o.t; COMMIT')" '10 10' \
	'a query reads two databases, also from snapshots on the leader'
like "$(m 2 'SELECT * FROM o.t, u')" 'ERROR 1146' 'but no unlisted table'
must stop 1 --yes
is "$(m 2 'SELECT count(w) FROM t')" 1 'reads need no leader'
finish

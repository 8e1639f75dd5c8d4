#!/bin/bash
# LAST_INSERT_ID() does not depend on how a row asks for its id: with NULL, 0, '0', 0.0 or a parameter.
# Needs: mariadbd python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/../migrate/migrate.sh"

ids() { /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/insert_ids.py" "$1" 2>&1; }

start_server --skip-log-bin
start_mysql_cluster 3
node=$(follower)
is "$(ids "$SERVER_PORT")" '1782 statements' 'a real server agrees with the model'
is "$(ids $((base + 4 * node - 1)))" '1782 statements' 'and so does drover, at a follower'

must_write 'CREATE TABLE plain(id INTEGER PRIMARY KEY, n); CREATE VIRTUAL TABLE words USING fts5(word)'
must_on_cluster 'INSERT INTO plain(n) VALUES(7), (8) RETURNING n; SELECT LAST_INSERT_ID();
	DELETE FROM plain WHERE n = 8 RETURNING LAST_INSERT_ID(n); SELECT LAST_INSERT_ID()' main
is "${said//$'\n'/ }" '7 8 1 8 8' "RETURNING sets it in a table of SQLite's too"
must_on_cluster "INSERT INTO words VALUES('a'), ('b'); SELECT ROW_COUNT(); UPDATE words SET word = 'c'; SELECT ROW_COUNT()" main
is "${said//$'\n'/ }" '2 2' "a write to a virtual table counts its own rows, not those of its shadow tables"
must_on_cluster "UPDATE words JOIN plain ON n = 7 SET word = 'z'; SELECT ROW_COUNT();
	DELETE words FROM words JOIN plain ON n = 7; SELECT ROW_COUNT()" main
is "${said//$'\n'/ }" '2 2' 'also in a join'
must_write "CREATE TRIGGER added AFTER INSERT ON plain BEGIN INSERT INTO words VALUES(new.n); END;
	CREATE TRIGGER changed AFTER UPDATE ON plain BEGIN INSERT INTO words VALUES(new.n); END"
must_on_cluster 'INSERT INTO plain(n) VALUES(1), (2); SELECT ROW_COUNT(), LAST_INSERT_ID();
	UPDATE plain SET n = 7; SELECT ROW_COUNT()' main
is "${said//[$'\t\n']/ }" '2 2 2' 'nor does a trigger that writes to it add any'
finish

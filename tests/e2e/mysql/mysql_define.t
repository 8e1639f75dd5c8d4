#!/bin/bash
# MySQL's definitions on three nodes: given back as they were said, and changed under use.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3

q() { # NODE SQL: its rows, without headings
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * ($1 - 1) + 3)) -u root -N main -e "$2" 2>&1
}
# A node may not have applied yet what was written through another one.
gives() { # NODE SQL WANTED
	said=$(q "$1" "$2")
	[ "$said" = "$3" ]
}

# Each node has to know that all of them know MySQL's functions.
planned() {
	local n
	for n in 1 2 3; do
		q "$n" 'DROP TABLE IF EXISTS r; CREATE TABLE r (a INT)' >/dev/null
		q "$n" "SELECT sql FROM sqlite_schema WHERE name = 'r'" | grep -q 'my1 ' || return 1
	done
}
holds 'tables keep their definition' until_true 60 planned

q 1 "CREATE TABLE p (id INT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT=7;
	INSERT INTO p VALUES (), ();
	CREATE TABLE t (id BIGINT NOT NULL AUTO_INCREMENT, name VARCHAR(20) NOT NULL DEFAULT 'x',
	price DECIMAL(8,2) DEFAULT 1.5, kind ENUM('a','b') DEFAULT 'b', at DATETIME(3) DEFAULT
	CURRENT_TIMESTAMP(3), p INT UNSIGNED, PRIMARY KEY (id), KEY name (name),
	CONSTRAINT f FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)"
holds 'AUTO_INCREMENT begins where the table says' until_true 60 gives 2 'SELECT GROUP_CONCAT(id) FROM p' 7,8
q 1 "INSERT INTO t (name, p) SELECT CONCAT('n', s.i), 7 FROM (WITH RECURSIVE s (i) AS (SELECT 1
	UNION ALL SELECT i + 1 FROM s WHERE i < 3000) SELECT i FROM s) s"

# Another node reads while the table changes: all rows, always.
reading() {
	until [ -e "$WORK/changed" ]; do
		q 3 'SELECT COUNT(*), COUNT(name) FROM t'
	done >"$WORK/counts"
}
wait_for 60 gives 3 'SELECT COUNT(*) FROM t' 3000
reading &
children+=($!)
wait_for 60 test -s "$WORK/counts"
is "$(q 1 "ALTER TABLE t ADD c TINYINT NOT NULL FIRST, MODIFY name TEXT, MODIFY price VARCHAR(9),
	CHANGE kind sort ENUM('b','c','a'), DROP at")" '' 'a filled table is changed'
is "$(q 1 'ALTER TABLE t RENAME INDEX name TO by_name, DROP FOREIGN KEY f, ALTER price SET DEFAULT 2')" \
	'' 'and its keys and defaults'
touch "$WORK/changed"
wait $!
is "$(sort -u "$WORK/counts")" $'3000\t3000' 'all the while another node reads all its rows'
is "$(q 2 'INSERT INTO t (c, name) VALUES (5, NULL); SELECT * FROM t WHERE id IN (1, 4096)')" \
	$'0\t1\tn1\t1.50\tb\t7\n5\t4096\tNULL\t2\tNULL\tNULL' 'the rows are what the new types make of them'

# Another client inserts all the time: each row is there, and in the form of the last type.
q 1 'CREATE TABLE busy (a INT PRIMARY KEY, b INT)'
inserting() {
	local i=0
	until [ -e "$WORK/typed" ]; do
		for _ in {1..50}; do
			echo "INSERT INTO busy VALUES ($((++i)), $i);"
		done
	done | tee "$WORK/inserts" | mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 7)) \
		-u root main >"$WORK/refused" 2>&1
}
inserting &
children+=($!)
holds 'rows come' until_true 60 eval '[ "$(q 1 "SELECT COUNT(*) > 100 FROM busy")" = 1 ]'
for type in 'VARCHAR(20)' 'DECIMAL(12,2)' BIGINT 'CHAR(30)' DOUBLE 'VARCHAR(12)'; do
	q 1 "ALTER TABLE busy MODIFY b $type"
done >"$WORK/altered"
touch "$WORK/typed"
wait $!
is "$(cat "$WORK/altered" "$WORK/refused")" '' 'a type changes while rows come'
holds 'no row is lost, and none has another form' until_true 60 gives 3 \
	"SELECT COUNT(*), SUM(a = b) FROM busy; SET sql_mode = 'SQLITE'; SELECT DISTINCT typeof(b) FROM busy" \
	"$(wc -l <"$WORK/inserts")	$(wc -l <"$WORK/inserts")"$'\ntext'

like "$(q 2 'DROP TABLE p, nope')" '^ERROR 1051' 'nothing is dropped if one is unknown'
is "$(q 2 'ALTER TABLE t ADD CONSTRAINT g FOREIGN KEY (p) REFERENCES p (id)')" '' 'a foreign key is added'
like "$(q 3 'DROP TABLE p')" '^ERROR 1451' 'nor what others refer to'
like "$(q 3 'TRUNCATE p')" '^ERROR 1701' 'nor emptied'
q 3 'RENAME TABLE p TO parents, t TO children'
like "$(q 1 'INSERT INTO children (c, p) VALUES (1, 99)')" '^ERROR 1452' 'new names keep the keys'
is "$(q 1 "CREATE TABLE stamps (at TIMESTAMP(2) NOT NULL); SET timestamp = 1700000000.25, time_zone = '+02:00';
	INSERT INTO stamps VALUES (NULL), (NULLIF(RAND() < 2, 1)); SELECT DISTINCT at FROM stamps")" '2023-11-15 00:13:20.25' \
	"NULL in a TIMESTAMP NOT NULL is the session's time"
verify_ok 'all nodes hold the same'

q 1 "$(printf 'CREATE DATABASE many%d;' {1..48})"
expect_failure 'information_schema covers at most 48 databases' \
	is "$(q 1 "SELECT table_schema FROM information_schema.tables WHERE table_name = 'stamps'")" main \
	'a table is found among many databases, as Django 3.2 does it'

finish

#!/bin/bash
# Clients that others wrote, on all three nodes: the mariadb shell, mariadb-slap, mariadb-dump.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3

m() { # NODE [ARGUMENT...]
	local port=$((base + 4 * ($1 - 1) + 3))
	shift
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root "$@" 2>&1
}
q() { # NODE SQL: its rows, without headings
	m "$1" -N main -e "$2"
}

run d status -o json
is "$(j '$N{2}{addresses}{mysql}')" "127.0.0.1:$((base + 7))" 'status tells where MySQL clients are served'

# --- the shell ---

like "$(m 1 -e '\s')" 'Server version:.*drover' 'the shell connects and shows the server'
q 1 "CREATE TABLE t (id INT UNSIGNED NOT NULL AUTO_INCREMENT, name VARCHAR(20) NOT NULL, price
	DECIMAL(10,2), PRIMARY KEY (id), UNIQUE KEY n (name)) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4"
for n in 1 2 3; do
	is "$(q "$n" "INSERT INTO t (name, price) VALUES ('from $n', $n.5); SELECT LAST_INSERT_ID(),
		ROW_COUNT(); SELECT name, price FROM t WHERE id = $n")" \
		"$n	1"$'\n'"from $n	$n.50" "node $n writes, and reads what it wrote"
done
is "$(q 3 'SELECT COUNT(*) FROM t')" 3 'a new connection reads what others wrote at that node'
# Without -A the shell asks for every table's columns.
is "$(m 3 --auto-rehash -N main -e 'SELECT MAX(id) FROM t')" 3 'columns for completion'

refused() { # SQL ERROR NAME
	like "$(q 1 "$1")" "^ERROR $2 " "$3"
}
refused "INSERT INTO t (name) VALUES ('from 1')" '1062 \(23000\)' 'a duplicate key is 1062'
refused 'INSERT INTO t (name) VALUES (NULL)' '1048 \(23000\)' 'NULL where it must not be is 1048'
refused 'SELECT * FROM nope' '1146 \(42S02\)' 'no such table is 1146'
refused 'SELECT nope FROM t' '1054 \(42S22\)' 'no such column is 1054'
refused 'SELEC 1' '1064 \(42000\)' 'wrong syntax is 1064'
like "$(q 1 $'SELECT id\nFROM t WHERE AND 1')" "near 'AND 1' at line 2" 'and its place is told'
refused 'CREATE TABLE t (a INT)' '1050 \(42S01\)' 'a table that is there is 1050'
refused 'USE nope' '1049 \(42000\)' 'no such database is 1049'
refused 'SET SESSION TRANSACTION READ ONLY; DELETE FROM t' '1792 \(25006\)' 'a session may only read'
is "$(q 1 'DO 1 + 1; SET SESSION TRANSACTION READ WRITE; DELETE FROM t WHERE id = 0')" '' \
	'what is only done tells nothing'
refused 'SELECT 1 INTO OUTFILE "x"' '1235 \(42000\)' 'what is not offered is 1235'
like "$(m 1 -e 'SELECT * FROM t')" '^ERROR 1046 \(3D000\)' 'no database chosen is 1046'

# --- transactions ---

is "$(q 2 "BEGIN; INSERT INTO t (name) VALUES ('gone'); ROLLBACK; SELECT COUNT(*) FROM t")" 3 \
	'ROLLBACK takes back'
is "$(q 3 "SET autocommit = 0; INSERT INTO t (name) VALUES ('kept'); SAVEPOINT s; DELETE FROM t;
	ROLLBACK TO s; COMMIT; SELECT COUNT(*) FROM t")" 4 'COMMIT keeps, but for what a savepoint undid'

# --- a follower that is behind ---

behind=$(follower)
run_is 0 "a follower's disk is slow" d fault add "$behind" fsync-stall 150ms --for 10m --yes
is "$(q "$behind" "CREATE DATABASE a; SHOW DATABASES LIKE 'a'; DROP DATABASE a; SHOW DATABASES LIKE 'a'")" a \
	'a session there sees the databases that it creates and drops'
like "$(q "$behind" 'CREATE DATABASE b; USE b; CREATE TABLE old (a INT); DROP DATABASE b; CREATE DATABASE b;
	USE b; SELECT * FROM old')" '^ERROR 1146 ' 'and no table of a dropped database with the same name'
is "$(q "$behind" "CREATE USER ann IDENTIFIED BY 'pw'; GRANT SELECT ON main.* TO ann"
	m "$behind" -u ann -ppw -N main -e 'SELECT COUNT(*) > 0 FROM t')" 1 'a user created there can log in at once'
is "$(q $((behind % 3 + 1)) 'CREATE DATABASE c'; q "$behind" 'DROP DATABASE c')" '' \
	'it drops a database that another node has just created'
like "$(q "$behind" 'DROP DATABASE c')" '^ERROR 1008 ' 'but not one that does not exist'
run_is 0 'the fault is cleared' d fault clear

# --- mariadb-slap ---

slap() { # NODE ARGUMENT...
	local port=$((base + 4 * ($1 - 1) + 3))
	shift
	mariadb-slap --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root --auto-generate-sql \
		--number-of-queries=60 --concurrency=3 "$@" 2>&1
}
like "$(slap 1)" 'Average number of queries per client: 20' 'mariadb-slap runs'
like "$(slap 2 --auto-generate-sql-add-autoincrement --auto-generate-sql-secondary-indexes=1 --commit=5)" \
	'Average number of queries per client: 20' 'with keys of its own, and transactions'

# --- mariadb-dump ---

dump() { # NODE DATABASE
	mariadb-dump --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * ($1 - 1) + 3)) -u root \
		--skip-dump-date --skip-comments "$2"
}
m 1 <<'SQL'
CREATE DATABASE shop;
USE shop;
CREATE TABLE users (id INT NOT NULL AUTO_INCREMENT PRIMARY KEY, email VARCHAR(100) COLLATE
	utf8mb4_general_ci NOT NULL, data BLOB, at DATETIME DEFAULT CURRENT_TIMESTAMP ON UPDATE
	CURRENT_TIMESTAMP, f DOUBLE, UNIQUE KEY email (email), KEY at (at, f));
CREATE TABLE orders (id BIGINT NOT NULL, user_id INT, note TEXT, PRIMARY KEY (id),
	CONSTRAINT u FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE);
INSERT INTO users (email, data, f) VALUES ('a@x', x'00ff27', 0.1), ('b''\\"\n', 'text', 1e100),
	('ü', NULL, NULL);
INSERT INTO orders VALUES (5, 1, 'one'), (6, NULL, NULL);
CREATE VIEW v AS SELECT id, email FROM users WHERE id > 1;
SQL
dump 1 shop >"$WORK/first.sql"
m 2 -e 'CREATE DATABASE copy'
is "$(m 2 copy <"$WORK/first.sql")" '' 'a dump can be read in at another node'
dump 2 copy >"$WORK/second.sql"
holds 'and dumped again it is the same' cmp "$WORK/first.sql" "$WORK/second.sql"
copied() {
	[ "$(m 3 -N copy -e 'SELECT HEX(data) FROM users WHERE id = 1; SELECT COUNT(*) FROM v')" = $'00FF27\n2' ]
}
holds 'bytes and views are there' until_true 60 copied

finish

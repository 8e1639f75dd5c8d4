#!/bin/bash
# In a database with many tables, every node's MySQL sessions follow the schema changes of all
# protocols without reading all definitions again.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

STATISTICS=yes start_cluster c --nodes 3
my() { # NODE SQL
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -u root -P $((base + 4 * $1 - 1)) -N -B main \
		<<<"SET drover_read_consistency = linearizable; $2" 2>&1
}
opened() { my "$1" "SHOW GLOBAL STATUS LIKE 'Opened_tables'" | cut -f 2; }
columns() { my "$1" "SHOW COLUMNS FROM $2" | cut -f 1 | xargs; }

is "$(my 1 "$(for i in {1..120}; do
	echo "CREATE TABLE t_$i(id INT PRIMARY KEY, a INT, KEY(a)); INSERT INTO t_$i VALUES(1, 1), (2, 2);"
done)")" '' 'the tables are made'
declare -a before
for node in 1 2 3; do
	is "$(my $node 'SELECT count(*) FROM t_120')" 2 "node $node has them"
	before[node]=$(opened $node)
done

for node in 1 2 3; do
	other=$((node % 3 + 1))
	is "$(my $node "CREATE TABLE n$node(id INT PRIMARY KEY); LOCK TABLES n$node WRITE;
		INSERT INTO n$node VALUES(1); UNLOCK TABLES; ALTER TABLE n$node ADD b INT DEFAULT 7")" '' \
		"node $node changes the schema"
	is "$(my $other "SELECT * FROM n$node")" $'1\t7' "node $other sees the new column"
	must_write "ALTER TABLE n$node RENAME COLUMN b TO c; ALTER TABLE n$node RENAME TO r$node"
	is "$(columns $other r$node)" 'id c' 'and the changes of a native client'
	like "$(my $other "SELECT * FROM n$node")" '1146' 'and that the old name is gone'
done
for node in 1 2 3; do
	is "$(opened $node)" "${before[node]}" "node $node has not read the other tables again"
done

is "$(my 2 "SHOW TABLES LIKE 'T\\_1_0'" | xargs)" 't_100 t_110 t_120' 'LIKE selects tables'
is "$(my 2 "SHOW TABLE STATUS LIKE 't\\_7'" | cut -f 1,5)" $'t_7\t2' 'also for their status'
is "$(my 3 "SELECT count(*), sum(table_rows), sum(data_length), sum(index_length)
	FROM information_schema.TABLES WHERE table_name LIKE 't\\_%'")" $'120\t240\t491520\t491520' \
	'all tables are measured'
is "$(my 1 "SELECT table_name, table_rows FROM information_schema.TABLES
	WHERE table_name IN ('T_7', 'r1', 't_70') ORDER BY 1" | xargs)" 'r1 1 t_7 2 t_70 2' 'and so are some'
is "$(my 1 "SELECT count(*) FROM system.table_sizes WHERE table_name = 't_1';
	SELECT count(*) FROM system.table_sizes WHERE table_name = 'T_1' COLLATE NOCASE;
	SELECT count(*) FROM system.table_sizes WHERE table_name = 't_1  ' COLLATE RTRIM;
	SELECT count(*) FROM system.table_sizes WHERE table_name IN ('t_1', 't_100', NULL, 5);
	SELECT count(*) FROM system.table_sizes WHERE table_name = 't_1' OR table_name = 'r2' AND type = 'table'" |
	xargs)" '2 2 2 4 3' 'system.table_sizes finds tables and their indexes by name'
is "$(my 1 "CREATE TABLE \`q\"\\'é%\` (id INT PRIMARY KEY); SHOW TABLE STATUS LIKE 'q%'" | cut -f 5,7)" \
	$'0\t4096' 'also one with special characters in its name'
finish

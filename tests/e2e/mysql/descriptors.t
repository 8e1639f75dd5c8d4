#!/bin/bash
# The tables and rows that the planner describes are those that the store derives from a statement's text.
# The agent here compares the two for each statement: tests/e2e/agents/checked.c.
# Needs: mariadb python3 sysbench e2e/droverd-checked
DROVERD=$(dirname "${DROVER:-$(dirname "$0")/../../../build/release/drover}")/e2e/droverd-checked
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

m() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N main -e "$1"; }
fuzz() { /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) "$@"; }
bench() {
	[[ $1 != *tpcc.lua ]] || set -- "$@" --small
	sysbench --db-driver=mysql --mysql-host=127.0.0.1 --mysql-port=$((base + 3)) --mysql-user=root \
		--mysql-db=main --rand-seed=1 --events=30 --time=0 "$@"
}
seen=0
compared() { # LEAST WHAT
	local all
	all=$(grep -c '^descriptor agrees' "$C/node1/droverd.log")
	holds "$2: $((all - seen)) descriptors agree" [ $((all - seen)) -ge "$1" ]
	seen=$all
}

make_cluster c --nodes 1 --mysql-defaults
must up --mysql-defaults
wait_for 60 log_has 1 'feature level [4-9]'

run_is 0 'tables are made' m "
	CREATE TABLE p (id INT PRIMARY KEY, name VARCHAR(20) UNIQUE, y YEAR, at DATETIME, t TIME);
	CREATE TABLE c (a INT, b BIGINT UNSIGNED, p INT, n INT CHECK (n >= 0), twice INT AS (n * 2),
		updated_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP,
		PRIMARY KEY (a, b), FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE);
	CREATE VIEW v AS SELECT * FROM p;
	CREATE FUNCTION named(i INT) RETURNS TEXT READS SQL DATA RETURN (SELECT name FROM p WHERE id = i);
	CREATE FUNCTION lucky() RETURNS INT RETURN RAND() < 2;
	INSERT INTO p VALUES (1, 'a', 2020, '2001-01-01', '10:00'), (2, 'b', 2021, '2099-01-01', '11:00'),
		(3, 'c', 2022, NULL, NULL);
	INSERT INTO c (a, b, p, n) VALUES (1, 1, 1, 5), (1, 2, 1, 6), (2, 1, 2, 7)"
compared 1 'rows are inserted'
# Each line: the number of descriptors with tables and rows, and a statement.
while read -r described sql; do
	before=$(grep -c '^descriptor' "$C/node1/droverd.log")
	run m "BEGIN; $sql; ROLLBACK"
	is "$code $(($(grep -c '^descriptor' "$C/node1/droverd.log") - before))$err" "0 $described" "$sql"
done <<'END'
1 SELECT * FROM p FOR UPDATE
1 SELECT * FROM p AS x WHERE id = 2 AND y = 21 FOR SHARE
1 SELECT name AS k FROM p WHERE id > 0 ORDER BY k DESC LIMIT 1 OFFSET 1 FOR UPDATE
1 SELECT id FROM p ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED
1 SELECT count(*) FROM c WHERE a = 1 LIMIT 1 FOR UPDATE
1 SELECT DISTINCT a FROM c LIMIT 1 FOR UPDATE
1 SELECT * FROM p LEFT JOIN c ON c.p = p.id WHERE p.id > 1 FOR UPDATE
1 SELECT * FROM p, p AS q WHERE p.id = 1 AND q.id = p.id + 1 FOR UPDATE
1 SELECT * FROM p WHERE at < NOW() FOR UPDATE
1 SELECT * FROM p WHERE at < CURDATE() OR UNIX_TIMESTAMP() = 0 FOR UPDATE
1 SELECT * FROM p WHERE CAST(t AS DATETIME) < at FOR UPDATE
1 UPDATE c SET n = n + 1 WHERE a = 1 AND b = 2
1 UPDATE c AS x SET n = 0 ORDER BY n DESC LIMIT 2
1 DELETE FROM p WHERE name = 'A'
1 DELETE FROM c WHERE updated_at < NOW() - INTERVAL 1 DAY LIMIT 1
1 INSERT INTO p (id, name) VALUES (4, 'd')
0 SELECT * FROM v FOR UPDATE
0 SELECT * FROM p WHERE id IN (SELECT p FROM c) FOR UPDATE
0 SELECT * FROM c WHERE named(p) = 'a' FOR UPDATE
0 SELECT * FROM p WHERE RAND() < 2 FOR UPDATE
0 SELECT * FROM p WHERE lucky() FOR UPDATE
0 SELECT * FROM p WHERE at < datetime('now') FOR UPDATE
0 UPDATE p SET y = 2000 WHERE (@n := id) > 1
0 UPDATE p SET y = 2000 WHERE LAST_INSERT_ID(id) > 1
0 UPDATE c SET n = (SELECT max(id) FROM p)
0 UPDATE IGNORE p SET name = 'a'
0 INSERT INTO p (id) VALUES ((SELECT max(a) + 7 FROM c))
0 INSERT INTO p (id) VALUES (1) ON DUPLICATE KEY UPDATE y = 2000
END
compared 16 'these statements'

for workload in oltp_read_write "$ROOT/tests/bench/tpcc.lua"; do
	run_is 0 "${workload##*/} fills its tables" bench "$workload" prepare
	run_is 0 'and runs prepared' bench "$workload" run
	run_is 0 'and as text' bench "$workload" --db-ps-mode=disable run
	compared 200 "${workload##*/}"
done

data=$ROOT/tests/data/mysql
run_is 0 'generated queries give the right results when they lock' fuzz --locking --recording "$data/sqlfuzz.json.xz"
compared 1000 'queries and writes on many types'
run_is 0 'so do nested ones' fuzz --locking --generator structures --seed 22 --statements 2000 \
	--recording "$data/sqlfuzz_structures.json.xz"
compared 100 'nested queries'
run_is 0 'and writes with triggers and constraints' fuzz --generator effects --statements 4000 \
	--recording "$data/sqlfuzz_effects.json.xz"
compared 200 'these writes'
is "$(grep '^descriptor differs' "$C/node1/droverd.log" | head -20)" '' 'no descriptor differs'
finish

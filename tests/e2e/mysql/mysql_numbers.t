#!/bin/bash
# Numbers of different stored forms (long decimals, large unsigned integers, doubles, strings) select
# the same rows as in MariaDB. SEED=n tries other statements, COMPARISONS=n more of them.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 1

q() { # SQL: its rows, or its error
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N -B main -e "$1" 2>&1
}

is "$(q 'CREATE TABLE t(x DOUBLE); INSERT INTO t VALUES (0.1), (5), (900);
	DELETE FROM t WHERE x * 2 < 0.3333333333333333; SELECT x FROM t')" $'5\n900' \
	'DELETE compares a computed number with a long literal by their values'

q "SET sql_mode = 'SQLITE'; CREATE TABLE nanos(n INTEGER); INSERT INTO nanos VALUES (1700000000000000001)"
is "$(q 'SELECT n + 0.25 > n, n - 0.25 < n FROM nanos')" $'1\t1' "a fraction counts beside a large integer of a SQLite table"
is "$(q 'SELECT n < 1700000000000000001.25, n > 1700000000000000000.75 FROM nanos')" $'1\t1' 'also that of a literal'
for x in 'ABS(n + 0.25)' 'ROUND(n + 0.25, 1)' 'COALESCE(n + 0.25, 0)' 'IF(n, n + 0.25, 0)' 'GREATEST(n + 0.25, 0)' \
	'(SELECT n + 0.25)' '(SELECT x FROM (SELECT n + 0.25 x FROM nanos) d)'; do
	is "$(q "SELECT $x > n, $x <= n FROM nanos")" $'1\t0' "also in $x"
done
q "SET sql_mode = 'SQLITE'; CREATE TABLE item(id INTEGER PRIMARY KEY, price REAL, s TEXT);
	INSERT INTO item VALUES (1, 2, '2'), (2, 10, 'x')"
is "$(q 'SELECT id FROM item WHERE id = (SELECT s FROM item WHERE price * 1.1 < 5)')" 2 \
	"a fraction in a subquery's condition does not change how its result is compared"
for x in '(SELECT MAX(id) FROM item WHERE price * 1.1 > 5)' 'ROUND((SELECT MAX(price) FROM item) * 0.1)' \
	'FLOOR((SELECT MAX(price) FROM item) * 0.1)'; do
	like "$(q "EXPLAIN SELECT * FROM item i WHERE id = $x")" 'SEARCH i USING INTEGER PRIMARY KEY' "the key serves $x"
done

q 'CREATE TABLE k(i INT, b BIGINT, u BIGINT UNSIGNED, d DOUBLE, s VARCHAR(20), KEY(i), KEY(b), KEY(u), KEY(d))'
for where in 'k.i > 0.3333333333333333' 'k.d = 0.3333333333333333' 'k.b = (SELECT SUM(i) FROM k)' \
	"k.u = '18446744073709551615'" 'k.u = (SELECT MAX(s) FROM k)' 'k.u > 5e0' '(k.i, k.b) IN (SELECT 1, 2)'; do
	like "$(q "EXPLAIN FORMAT=JSON SELECT s FROM k WHERE $where")" 'SEARCH k USING INDEX' "an index serves $where"
done

seed=${SEED:-1} count=${COMPARISONS:-2000}
echo "# SEED=$seed"
run /usr/bin/python3 "$ROOT/tests/e2e/clients/comparisons.py" "${MARIADB##*:}" $((base + 3)) "$seed" "$count"
is "$code $(grep -v '^compared' <<<"$out" | head -n 30)" '0 ' 'random comparisons have the same results'
holds 'MariaDB answered most of them' test "${out##*compared }" -gt $((count * 9 / 10))

finish

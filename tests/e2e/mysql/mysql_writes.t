#!/bin/bash
# Writes through views and joins, generated ids, foreign keys and calls of stored functions, at a follower.
# The results in clients/writes.txt were recorded from MySQL 8.4.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3 --mysql-compat 8.4
must up --mysql-compat 8.4
node=$(follower)
wait_for 60 log_has "$node" 'feature level [5-9]'

cases=$ROOT/tests/e2e/clients/writes.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 4 * node - 1)) "$cases" 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"

# The number of the script's error, or else its rows.
result() { # DATABASE SQL
	/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 4 * node - 1)) <(echo "$2") "$1" 2>&1 |
		sed 's/.*=> *//'
}
tables='CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT); INSERT INTO t VALUES (1, 1, 1); CREATE TABLE u LIKE t'
join="$tables; UPDATE t LEFT JOIN u USING (id) SET t.a = 2"
view="$tables; CREATE VIEW v AS SELECT * FROM t WHERE a = 2; CREATE VIEW w AS SELECT * FROM v"
child="$tables; CREATE TABLE c (p INT REFERENCES t (id))"
is "$(result r1 "$join, t.b = t.a")" 'error 1235' "an UPDATE whose result depends on MySQL's join order is rejected"
is "$(result r2 "$join, u.b = t.a")" 'error 1235' 'also if the value goes to another table'
is "$(result r3 "$view; REPLACE INTO w VALUES (1, 2, 2)")" 'error 1235' 'so is a REPLACE that could delete hidden rows'
like "$(result r4 "$child; SHOW WARNINGS")" '^Note,1235,.*no foreign key' 'an ignored REFERENCES gives a note'

must config set transactions.mysql_checks warn
warns() { [[ $(result "w$RANDOM$RANDOM" "$join, t.b = t.a; SHOW WARNINGS") = Warning,1235,* ]]; }
holds 'with mysql_checks = warn, the UPDATE only warns' until_true 30 warns
is "$(result r5 "$child; INSERT INTO c VALUES (9)")" 'error 1452' 'REFERENCES creates a foreign key'
like "$(result r6 "$child; DROP TABLE t; SHOW WARNINGS")" '^Warning,3730,' 'and a parent without children can be dropped'
finish

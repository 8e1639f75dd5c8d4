#!/bin/bash
# Legal but unusual statements have MariaDB's answers, too; what drover lacks is refused by its name.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 1
client() { # PORT…
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -u root --default-character-set=utf8mb4 -P "$@"
}

answers() { # PORT FILE: each statement with its rows, and behind them the numbers of all errors
	client "$1" -N -B -v --force main <"$2" 2>"$WORK/errors"
	sed -E 's/^(ERROR [0-9]+) .* (at line [0-9]+).*/\1 \2/' "$WORK/errors"
}
for file in "$(dirname "$0")"/../../data/mysql/edges_*.txt; do
	answers "${MARIADB##*:}" "$file" >"$WORK/wanted"
	answers $((base + 3)) "$file" >"$WORK/got"
	is "$(differences "$(basename "$file" .txt)")" '' \
		"the answers are the same: $(basename "$file" .txt)"
done
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/large.py" $((base + 3)) "${MARIADB##*:}" 2>&1)" end \
	'and those of long lists, deep chains and wide tables'
like "$(client $((base + 3)) 2>&1 <<<"SELECT FIELD($(seq -s, 16001))" | tail -n 1)" \
	'ERROR 1104 .*16001 arguments; the limit is 16000' 'a list that is too long is refused'

like "$(client $((base + 3)) -e 'SELECT CRC32(1), ST_Area(1)' 2>&1)" "ERROR 1235 .*'ST_Area\(\)'" \
	'a function that is missing is named, and no other'
is "$(client $((base + 3)) -N -e 'BEGIN NOT ATOMIC END; SELECT @@in_transaction' 2>&1)" 0 \
	'a block outside of a procedure begins no transaction'
is "$(client $((base + 3)) -B -e "SELECT GET_LOCK('a', 0), IS_USED_LOCK('b')" | head -n 1)" \
	"GET_LOCK('a', 0)	IS_USED_LOCK('b')" 'the columns of lock functions are named after the calls'
like "$(client $((base + 3)) -e 'SELECT PERCENTILE_CONT(0.5) OVER ()' 2>&1)" 'ERROR 1064' \
	'a percentile needs WITHIN GROUP'
doubled=$(printf 'SET a = a + a; %.0s' {1..40})
is "$(client $((base + 3)) -N --force main 2>&1 <<EOF | tr '\n' ' '
DELIMITER //
CREATE FUNCTION reading(a INT) RETURNS INT RETURN (SELECT COUNT(*) FROM p WHERE i = a)//
CREATE FUNCTION doubling(a BIGINT) RETURNS BIGINT BEGIN $doubled RETURN a; END//
SELECT reading(MAX(i)) = (SELECT COUNT(*) FROM p WHERE i = (SELECT MAX(i) FROM p)) FROM p//
SELECT doubling(COUNT(*) + 1) DIV (COUNT(*) + 1) FROM p//
EOF
)" "1 $((1 << 40)) " 'functions with queries and with many steps take an aggregate'
is "$(client $((base + 3)) --force main 2>&1 <<'EOF' | grep -cx 0
DELIMITER //
CREATE FUNCTION twice(a INT, r DOUBLE) RETURNS DOUBLE RETURN a * (r - r)//
CREATE FUNCTION kept(a INT, r DOUBLE) RETURNS DOUBLE BEGIN DECLARE b DOUBLE DEFAULT r; RETURN a * (b - b); END//
SELECT twice(COUNT(*) + 1, RAND()) FROM p//
SELECT kept(COUNT(*) + 1, RAND()) FROM p//
EOF
)" 2 'beside an aggregate, a random argument does not get several values'
like "$(client $((base + 3)) main -e "$(printf 'SELECT i FROM (%.0s' {1..30}) SELECT i FROM p
	$(printf ') x %.0s' {1..30})" 2>&1)" 'ERROR 1104 .*nested too deeply .*WITH' \
	'what is too deep for SQLite is refused, with a way out'

# MariaDB lacks these.
mysql8() { client $((base + 3)) -N -B main -e "$1" 2>&1; }
uuid=6ccd780c-baba-1026-9564-5b8c656024db
is "$(mysql8 "SELECT HEX(UUID_TO_BIN('$uuid', 1)), BIN_TO_UUID(UUID_TO_BIN('{$uuid}', 1), 1),
	IS_UUID('${uuid//-/}'), IS_UUID('${uuid}0')")" \
	"1026BABA6CCD780C95645B8C656024DB	$uuid	1	0" "UUIDs have MySQL 8's bytes"
like "$(mysql8 "SELECT UUID_TO_BIN('x')")" 'ERROR 1411' 'a text that is no UUID has none'
is "$(mysql8 'SELECT GROUPING(p.i), GROUPING(g, i), COUNT(*) FROM p WHERE g = 2 GROUP BY g, i WITH ROLLUP' |
	tr '\t\n' ' ,')" '0 0 1,1 1 1,1 3 1,' 'GROUPING tells the NULL of a sum from that of a row'
is "$(mysql8 "CREATE TABLE eight (a CHAR(1) COLLATE utf8mb4_0900_ai_ci); INSERT INTO eight VALUES ('a');
	SELECT a = CONVERT('A' USING utf8mb4) FROM eight")" 1 "a converted text goes with MySQL 8's collations"
is "$(mysql8 "SELECT CAST(69 AS YEAR), CAST('70' AS YEAR), CAST(DATE '2024-05-06' AS YEAR), CAST(1900 AS YEAR),
	CAST('[1]' AS JSON)")" '2069	1970	2024	NULL	[1]' 'a value is cast to a YEAR'
is "$(mysql8 "SELECT JSON_VALUE('{\"a\": \"9.5\"}', '\$.a' RETURNING DECIMAL(4, 2) NULL ON EMPTY),
	JSON_VALUE('{\"a\": [1]}', '\$.a' RETURNING JSON)")" '9.50	[1]' 'JSON_VALUE returns the type that is asked for'
like "$(mysql8 "SELECT JSON_VALUE('{}', '\$.a' ERROR ON EMPTY)")" 'ERROR 1235 .*ERROR ON EMPTY' \
	'its other ways to end are refused by name'
is "$(mysql8 "SELECT REGEXP_INSTR('äb ab Ab', '.b', 2), REGEXP_INSTR('äb ab Ab', 'ab', 1, 2, 1, 'i'),
	REGEXP_SUBSTR('abc def ghi', '[a-z]+', 1, 3), REGEXP_SUBSTR('abc', 'x', 1),
	REGEXP_REPLACE('abc def ghi', '[a-z]+', 'X', 1, 3), REGEXP_REPLACE('a A a', 'a', 'X', 2, 0, 'i')")" \
	'4	9	ghi	NULL	abc def X	a X X' 'regular expressions take a place, an occurrence and flags'
like "$(mysql8 "SELECT REGEXP_INSTR('a', 'a', 0)")" 'ERROR 3686' 'a place outside of the text is an error'
is "$(mysql8 'SET completion_type = 0; SELECT @@completion_type')" NO_CHAIN \
	'a setting is given its value as a number'

# GLOB makes it SQLite's statement.
is "$(mysql8 "SELECT CAST(CAST('2024-05-06 07:08:09' AS DATETIME(0)) AS DATE), CAST(1.5 AS SIGNED INTEGER),
	CAST(1.256 AS DECIMAL(5, 2)), CAST('ab' AS BINARY), CAST((SELECT 1 AS date) AS TEXT) WHERE 'a' GLOB '*'")" \
	'2024-05-06	1	1.26	ab	1' "casts to MySQL's types keep their meaning among SQLite's syntax"
like "$(mysql8 'SELECT CAST(1.5 AS INTERVAL DAY_SECOND(2))')" 'ERROR 1235 .*INTERVAL' \
	'a cast that neither knows is refused'

finish

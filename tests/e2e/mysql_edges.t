#!/bin/bash
# Legal but unusual statements have MariaDB's answers, too; what drover lacks is refused by its name.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

start_beside_mariadb --nodes 1
client() { # PORT…
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -u root --default-character-set=utf8mb4 -P "$@"
}

answers() { # PORT FILE: each statement with its rows, and behind them the numbers of all errors
	client "$1" -N -B -v --force main <"$2" 2>"$WORK/errors"
	sed -E 's/^(ERROR [0-9]+) .* (at line [0-9]+).*/\1 \2/' "$WORK/errors"
}
for file in "$(dirname "$0")"/../data/mysql/edges_*.txt; do
	answers "${MARIADB##*:}" "$file" >"$WORK/wanted"
	answers $((base + 3)) "$file" >"$WORK/got"
	is "$(diff -a -U3 "$WORK/wanted" "$WORK/got" | head -n 40)" '' \
		"the answers are the same: $(basename "$file" .txt)"
done

like "$(client $((base + 3)) -e 'SELECT CRC32(1), ST_X(1)' 2>&1)" "ERROR 1235 .*'ST_X\(\)'" \
	'a function that is missing is named, and no other'
is "$(client $((base + 3)) -N -e 'BEGIN NOT ATOMIC END; SELECT @@in_transaction' 2>&1)" 0 \
	'a block outside of a procedure begins no transaction'
is "$(client $((base + 3)) -B -e "SELECT GET_LOCK('a', 0), IS_USED_LOCK('b')" | head -n 1)" \
	"GET_LOCK('a', 0)	IS_USED_LOCK('b')" 'the columns of lock functions are named after the calls'
like "$(client $((base + 3)) -e 'SELECT PERCENTILE_CONT(0.5) OVER ()' 2>&1)" 'ERROR 1064' \
	'a percentile needs WITHIN GROUP'
doubled=$(printf 'SET a = a + a; %.0s' {1..40})
like "$(client $((base + 3)) --force main 2>&1 <<EOF | tr '\n' ' '
DELIMITER //
CREATE FUNCTION reading(a INT) RETURNS INT RETURN (SELECT COUNT(*) FROM p WHERE i = a)//
CREATE FUNCTION doubling(a INT) RETURNS INT BEGIN $doubled RETURN a; END//
SELECT reading(MAX(i)) FROM p//
SELECT doubling(MAX(i)) FROM p//
EOF
)" "ERROR 1235 .*'FUNCTION reading for each group'.*ERROR 1235 .*'FUNCTION doubling for each group'" \
	'a function that cannot take an aggregate is named'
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

finish

#!/bin/bash
# Functions, operators and types: MariaDB and drover give the same values of the same types, and find
# the same rows by random expressions over random rows of typed columns. SEED=n tries others.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 1

data=$(dirname "$0")/../../data/mysql
values() { # PORT: each statement with its rows, and behind them all errors
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root -N -B -v --force main \
		<"$data/expressions.txt" 2>"$WORK/errors"
	sed -E 's/^(ERROR [0-9]+) .* (at line [0-9]+).*/\1 \2/' "$WORK/errors"
}
values "${MARIADB##*:}" >"$WORK/wanted"
values $((base + 3)) >"$WORK/got"
is "$(differences expressions)" '' 'expressions have the same values'

types() { # PORT: each statement's columns
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root -v --column-type-info main \
		<"$data/expressions_types.txt" 2>&1 | grep -E '^(select|Field|Type|ERROR)'
}
types "${MARIADB##*:}" >"$WORK/wanted"
types $((base + 3)) >"$WORK/got"
is "$(differences expressions_types)" '' 'and are told with the same types'

seed=${SEED:-1}
echo "# SEED=$seed"
awk -v seed="$seed" '
function any(list, n, parts) { n = split(list, parts, "|"); return parts[1 + int(rand() * n)] }
function column() { return any("i|u|de|d|v|vk|da|dt|e|bu|dd|f|b|y") }
function value(c) {
	if (c == "bu") return any("0|5|18446744073709551615|9223372036854775808|\04718446744073709551614\047|-1|7|bu|u|i")
	if (c == "dd") return any("0|1.5|0.1|12345678901234567890.0000000001|-0.1|2|dd|de|i")
	if (c == "f") return any("1.1|1.5|\0471.1\047|2|0.1|f|d|de|i")
	if (c == "b") return any("5|b\047101\047|0|255|b|i")
	if (c == "y") return any("2024|\0472024\047|1999|0|y|i")
	if (c == "i" || c == "u") return any("0|1|2|5|\0471\047|2.0|\0475x\047|10|i|u|de")
	if (c == "de" || c == "d") return any("0|1.5|\0471.50\047|2|-1|10|i|de|0.25|\0472.5\047")
	if (c == "v" || c == "vk") return any("\047a\047|\047A\047|\047ab \047|\04712\047|\047\047|12|v|vk")
	if (c == "da") return any("\0472024-1-5\047|20240229|da|dt|\0471999-12-31\047")
	if (c == "dt") return any("\0472024-1-5\047|20240229|\0472024-02-29 10:00:00\047|da|dt|20240105101112")
	return any("\047small\047|1|2|\047large\047|e")
}
function test(depth, c, kind) {
	kind = int(rand() * (depth > 0 ? 9 : 6))
	c = column()
	if (kind < 3) return c any(" = | < | > | <= | >= | <> | <=> ") value(c)
	if (kind == 3) return c any(" IN (| NOT IN (") value(c) ", " value(c) ", " value(c) ")"
	if (kind == 4) return c any(" BETWEEN | NOT BETWEEN ") value(c) " AND " value(c)
	if (kind == 5) return c any(" IS NULL| IS NOT NULL")
	if (kind == 6) return "NOT (" test(depth - 1) ")"
	if (kind == 7) return "(" test(depth - 1) any(" AND | OR | XOR ") test(depth - 1) ")"
	return any("i|de|dd|f") any(" + | - | * ") any("i|de|dd|d|1|0.5|2") any(" = | < | > ") any("i|de|dd|1|3")
}
function literal(list) { return rand() < 0.1 ? "NULL" : any(list) }
BEGIN {
	srand(seed)
	print "CREATE TABLE t(id INT PRIMARY KEY, i INT, u BIGINT UNSIGNED, de DECIMAL(10,2), d DOUBLE,"
	print " v VARCHAR(20), vk VARCHAR(20), da DATE, dt DATETIME, e ENUM(\047small\047,\047large\047),"
	print " bu BIGINT UNSIGNED, dd DECIMAL(30,10), f FLOAT, b BIT(8), y YEAR, KEY(bu), KEY(dd), KEY(f),"
	print " KEY(i), KEY(vk), KEY(da), KEY(dt), KEY(e));"
	for (n = 1; n <= 30; n++)
		print "INSERT INTO t VALUES(" n "," literal("0|1|2|5|-1|10") "," literal("0|1|2|5|10") "," \
		    literal("0|1.5|2|-1|0.25|10") "," literal("0|1.5|2|-1|0.25|10") "," \
		    literal("\047a\047|\047A\047|\047ab\047|\04712\047|\047\047|\0475x\047") "," \
		    literal("\047a\047|\047A\047|\047ab\047|\04712\047|\047\047|\0475x\047") "," \
		    literal("\0472024-01-05\047|\0472024-02-29\047|\0471999-12-31\047") "," \
		    literal("\0472024-01-05 10:11:12\047|\0472024-02-29\047|\0472024-02-29 10:00:00\047") "," \
		    literal("\047small\047|\047large\047") "," \
		    literal("0|5|9223372036854775807|9223372036854775808|18446744073709551615") "," \
		    literal("0|1.5|-0.1|12345678901234567890.0000000001|12345678901234567890.5|2") "," \
		    literal("1.1|1.5|0.1|2|-1|0") "," literal("0|5|255") "," literal("2024|1999|0") ");"
	for (n = 0; n < 1500; n++)
		print "SELECT GROUP_CONCAT(id ORDER BY id) FROM t WHERE " test(3) ";"
}' >"$WORK/statements"

answers() { # PORT: each statement with its rows
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root -N -B -v --force main \
		<"$WORK/statements" 2>&1
}
answers "${MARIADB##*:}" >"$WORK/wanted"
answers $((base + 3)) >"$WORK/got"
is "$(grep -c '^SELECT' "$WORK/got")" "$(grep -c '^SELECT' "$WORK/wanted")" 'both answer to the end'
is "$(diff -U2 "$WORK/wanted" "$WORK/got" | head -n 40)" '' 'random expressions find the same rows'

finish

#!/bin/bash
# Every type and character set keeps its values through an import and back, or --verify names the row.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

start_server --sql-mode=STRICT_ALL_TABLES
start_mysql_cluster 1

# Each type gets a table without a key, and unless it is marked with "-", one in which it is the key.
tables=() script=
add_type() { # TYPE ROWS
	local name=${1//[^a-zA-Z0-9]/}
	tables+=("heap_$name")
	script+="CREATE TABLE heap_$name(v ${1#-} NULL, n INT DEFAULT 0); INSERT INTO heap_$name(v) VALUES $2, (NULL);"
	[[ $1 == -* ]] && return
	tables+=("keyed_$name")
	script+="CREATE TABLE keyed_$name(v $1 PRIMARY KEY, n INT DEFAULT 0); INSERT IGNORE INTO keyed_$name(v) VALUES $2;"
}

random_reals() { # LEAST MOST: exponents
	perl -e 'srand 1; print join ",", map { sprintf "(%.16fe%d)", rand(18) - 9, $ARGV[0] + rand $ARGV[1] - $ARGV[0] } 1 .. 100' -- "$@"
}

while IFS='|' read -r type rows; do add_type "$type" "$rows"; done <<'TYPES'
BIGINT|(-9223372036854775808), (9223372036854775807), (9223372036854775806), (0)
BIGINT UNSIGNED|(18446744073709551615), (18446744073709551614), (9223372036854775808), (1)
MEDIUMINT(20) ZEROFILL|(0), (10), (16777215)
DECIMAL(14,8) ZEROFILL|(0), (0.00000491), (999999.99999999), (100)
DECIMAL(20,8)|(0.00000491), (-999999999999.99999999), (-999999999999.99999998), (1)
DECIMAL(65,30)|(0.00000491), (0.000000000000000000000000000001), (-99999999999999999999999999999999999.999999999999999999999999999999), (0)
BIT(64)|(0), (48), (18446744073709551615), (9223372036854775808)
YEAR|(0), (1901), (2000), (2155)
DATE|('0000-00-00'), ('2024-00-05'), ('0000-01-01'), ('0001-02-00'), ('9999-12-31')
DATETIME(6)|('0000-00-00'), ('2024-02-00 01:02:03'), ('9999-12-31 23:59:59.999999')
TIMESTAMP(3)|(0), ('1970-01-02 00:00:01.001'), ('2038-01-18 03:14:07.999')
TIME(4)|('-838:59:59'), ('838:59:59'), ('-00:00:00.0001'), (0)
ENUM('2','1','','0','a''b')|(1), (2), (3), (4), (5)
SET('4','2','1','a\\b')|(0), (1), (4), (7), (15)
CHAR(5)|(''), (' a'), ('a'), ('A'), ('\0'), ('😀')
VARCHAR(9) COLLATE utf8mb4_bin|(''), ('a'), ('a '), ('a\0b'), ('a\0c'), ('\\%\'"'), ('\Z\n\r'), ('NULL')
-TEXT|(''), (' '), ('e'), ('é'), ('E'), ('a\0b'), (REPEAT('€', 20000))
BINARY(8)|(''), ('a'), ('a '), (x'ff00275c'), (x'8000000000000001')
VARBINARY(8)|(''), (x'00'), (x'0000'), ('1'), (x'e25c'), (x'8000000000000001')
-MEDIUMBLOB|(''), (x'00'), (REPEAT(x'ff00275c', 20000))
-JSON|('null'), ('1'), ('1.0'), ('"a"'), ('"A"'), ('""'), ('{"bb":1,"c":[1e2,0.1,18446744073709551615,-9223372036854775808,1e300]}'), ('["\\u0000\\u001f\\/é😀\\\\"]'), (JSON_OBJECT('"', JSON_ARRAY(TRUE, NULL, '1e0', JSON_OBJECT(), -1, 1e0, 0.9762551055929201e0, 0.11954477216099191e0, 9.22515426064406e-149))), (JSON_ARRAY(1.10, DATE '2024-01-05'))
-GEOMETRY|(POINT(0.1, 1e-300)), (ST_GeomFromText('POINT(1 2)', 4326)), (ST_GeomFromText('POINT(1 2)', 3857)), (ST_GeomFromText('POLYGON((0 0,1 0,1 1,0 0))'))
TYPES
add_type DOUBLE "(0), (4.91e-6), (5e-324), (1.7976931348623157e308), (9007199254740993), (1e19),
	$(random_reals -320 -290), $(random_reals -25 25)"
add_type FLOAT "(0), (0.1), (1e-45), (3.4028234663852886e38), (16777217), $(random_reals -44 37)"
add_type 'FLOAT(12,3)' "(1234567.891), (-0.3), (-0.0001), $(random_reals 0 8)"
add_type 'DOUBLE(20,8)' "(0.00000491), (-0.3), (-0.0001), $(random_reals -3 11)"
if [ "$SERVER" = mariadb ]; then
	add_type UUID "('123e4567-e89b-12d3-a456-426655440000'), ('00000000-0000-0000-0000-000000000000')"
	add_type INET6 "('::'), ('::ffff:1.2.3.4'), ('2001:db8::1')"
fi

columns='n INT' values=0
for charset in $(on_server 'SHOW CHARACTER SET' | cut -f1 | grep -v gb18030); do # drover lacks that one
	columns+=", c_$charset VARCHAR(70) CHARACTER SET $charset"
	values+=", 'a''\\\\~äß€łЖαאعกაԱ漢ア한😀 '"
done
tables+=(charsets others)
must_on_server "CREATE DATABASE v; USE v; $script
	CREATE TABLE charsets($columns); INSERT IGNORE INTO charsets VALUES($values);
	CREATE TABLE others(n INT, e ENUM('a'), l CHAR(2) CHARACTER SET latin1, d DOUBLE,
		s DOUBLE AS (d / 3) STORED, g VARCHAR(9) AS (CONCAT(e, 'x')) VIRTUAL);
	INSERT IGNORE INTO others(n, e, l, d) VALUES(0, 'a', x'8180', 0.1), (0, 'invalid', x'ff', NULL)"

for_tables() { # SQL: with % for the name
	local table
	for table in "${tables[@]}"; do echo "${1//%/$table};"; done
}

# As the server itself shows them, without conversion. In JSON, a decimal becomes a double.
contents() {
	on_server "SET character_set_results = binary; $(for_tables 'SELECT "%", %.* FROM %')
		SELECT v + 0e0 FROM heap_FLOAT" v | sed 's/\[1\.10,/[1.1,/' | LC_ALL=C sort | cat -v
}
contents >"$WORK/before"

run_is 0 'the copy has the same values' d import "$URL/v" --verify
is "$(on_cluster "SELECT v FROM keyed_DOUBLE WHERE v = 0.00000491 AND v IN ('4.91e-6', 1) AND -4.91e-6 = -v" v)" \
	0.00000491 'a double that SQLite would misread is exact, and equals its literal'

# Each row must be found twice, and is stored again from the log.
rewrite=$(for_tables 'UPDATE % SET n = 1')
for table in "${tables[@]::${#tables[@]}-2}"; do
	rewrite+="CREATE TEMPORARY TABLE old LIKE $table; INSERT INTO old SELECT * FROM $table; DELETE FROM $table;
		INSERT INTO $table(v) SELECT v FROM old; DROP TEMPORARY TABLE old;"
done
rewrite+='UPDATE charsets SET n = 0; UPDATE others SET n = 0'
must_on_server "$rewrite" v
run_is 0 'the cluster finds and stores each value of the binary log' d import "$URL/v" --cutover --quiet-time 0 --watch 0
like "$out" "changed rows .tables: ${#tables[@]}, rows: $(on_server "$(for_tables 'SELECT 1 FROM %')" v | wc -l)\)" \
	'and the comparison finds each changed row'

must_on_cluster "SET sql_mode = 'STRICT_ALL_TABLES'; $rewrite" v
run_is 0 'the server finds and stores each value of the change feed' d export "$URL/v" --verify
is "$(contents | diff "$WORK/before" -)" '' 'so it has the same values as at first'
must_on_server 'DROP DATABASE v'
run_is 0 'a new export has the same values' d export "$URL/v" --verify
is "$(contents | diff "$WORK/before" -)" '' 'which are also those of the beginning'

# --- what cannot be kept ---

must_on_server "CREATE DATABASE lost; USE lost;
	CREATE TABLE t(id INT PRIMARY KEY, a CHAR(1) CHARACTER SET cp1251, b CHAR(1) CHARACTER SET cp932, e ENUM('a', ''),
		d DOUBLE, j JSON);
	INSERT INTO t(id, a, b, e) VALUES(1, '?', '', ''), (2, '?', x'fa5c', ''), (3, '?', '', '');
	INSERT INTO t(id, d, j) VALUES(4, -0e0, JSON_ARRAY(0.12345678901234567890123))"
must import "$URL/lost"
must_on_server "SET sql_log_bin = 0, sql_mode = ''; UPDATE t SET a = x'98' WHERE id = 1; UPDATE t SET b = x'ed40' WHERE id = 2;
	UPDATE t SET e = 'invalid' WHERE id = 3" lost
run_is 7 'values that cannot be kept are differences' d import "$URL/lost" --verify
like "$out" '\(id = 1\) differs in a; .*Unicode' 'a byte without a character is reported'
like "$out" '\(id = 2\) differs in b;' 'so is a second code for a character'
like "$out" '\(id = 3\) differs in e;' "and the error value of an ENUM that has ''"
[ "$SERVER" = mariadb ] || like "$out" '\(id = 4\) differs in d, j' 'and negative zero, and a long decimal in JSON'

must_on_server "CREATE DATABASE dates; CREATE TABLE dates.t(d DATE);
	SET sql_mode = ALLOW_INVALID_DATES; INSERT INTO dates.t VALUES('2023-02-31')"
run d import "$URL/dates"
like "$code $err" '^8 .*2023-02-31' 'an invalid date stops the copy'

finish

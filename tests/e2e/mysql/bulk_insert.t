#!/bin/bash
# An INSERT whose rows are packed into a parameter behaves like any other, at the leader and at followers.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

m() { mariadb --no-defaults --skip-print-query-on-error -h 127.0.0.1 -P $((base + 7)) -u root -N main <<<"$1" 2>&1; }
rows() { seq "$1" "$2" | awk '{ printf "(%d,%d,NOW(6),%.7f),", $1, $1 + 1, $1 / 7919 }'; }

seed=1 cases=30
[ -z "${THOROUGH:-}" ] || seed=$RANDOM cases=1500
make_cluster c --mysql-defaults
must up --mysql-defaults
for node in 1 2 3; do wait_for 60 log_has $node 'feature level [4-9]'; done
run_is 0 "packed rows give the same results as others, seed ${SEED:-$seed}" /usr/bin/python3 -B \
	"$ROOT/tests/e2e/mysql/bulk_insert.py" "${SEED:-$seed}" "${CASES:-$cases}" $((base + 3)) $((base + 7)) $((base + 11))
like "$out" '[0-9]{3} succeeded$' 'and many are stored'

m 'CREATE TABLE t (id INT PRIMARY KEY, next INT, at DATETIME(6), x DOUBLE, KEY (next), FOREIGN KEY (next) REFERENCES t (id))'
insert="INSERT INTO t VALUES $(rows 1 9999)"
like "$(m "$insert (10000,'x',NOW(6),0)")" 'ERROR 1366.* at row 10000' 'an error names its row'
like "$(m "$insert (77,1,NOW(6),0)")" "ERROR 1062.*entry '77'" 'or the duplicate'
like "$(m "$insert (10000,0,NOW(6),0)")" 'ERROR 1452' 'a missing parent is found'
is "$(m 'SELECT COUNT(*) FROM t')" 0 'none of these has left a row'
is "$(m "$insert (10000,1,NOW(6),0); SELECT ROW_COUNT(), COUNT(DISTINCT at) FROM t" | xargs)" '10000 1' \
	'foreign keys are checked at the end, and all rows have the same time'
is "$(m "SELECT COUNT(*) FROM t WHERE x IN ($(rows 1 9999 | grep -o '[01]\.[0-9]*' | paste -sd,))")" 9999 \
	'each stored double equals its literal'

m 'CREATE TABLE letters (v CHAR(1))'
for last in "'a'" "LOWER('A')"; do
	is "$(m "INSERT IGNORE INTO letters VALUES $(printf "('v%d')," {1..600}) ($last); SELECT @@warning_count")" 600 \
		"all warnings are counted if the last value is $last"
done
finish

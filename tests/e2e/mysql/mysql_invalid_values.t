#!/bin/bash
# A value that is no date, time or number does not select rows for a write, and a DECIMAL literal equals the
# computed value even if SQLite misreads its last bit.
# The results in clients/invalid_values.txt were recorded from MySQL 8.4.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

results() { # FILE DATABASE: prints the lines whose results differ
	/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$1" "$2" 2>&1 | diff "$1" -
}

make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [5-9]'
is "$(results "$ROOT/tests/e2e/clients/invalid_values.txt" recorded)" '' "the results are MySQL's"

cat >"$WORK/upgraded.txt" <<'SQL'
CREATE TABLE b (at DATETIME); INSERT INTO b VALUES ('2024-01-01'), ('2024-04-30'), ('2025-01-01') =>
DELETE FROM b WHERE at >= '' => error 1292
DELETE FROM b WHERE at = ''; SELECT COUNT(*) FROM b WHERE at <> '' => 3
DELETE FROM b WHERE at BETWEEN '2024-04-01' AND '2024-04-31'; SELECT @@warning_count => 1
DELETE FROM b WHERE at > '2024-06-01T00:00:00Z'; SELECT * FROM b => 2024-01-01 00:00:00
SELECT at > '2030-01-01T09:30:00+0200', at < '2030-01-01T09:30:00+0200' FROM b => 0,1
DELETE FROM b WHERE at > NOW() - INTERVAL '7 days' DAY; SELECT @@warning_count => 1
CREATE VIEW dated AS SELECT * FROM b WHERE at <> ''; SELECT * FROM dated; SELECT @@warning_count => 1
PREPARE s FROM 'UPDATE b SET at = at WHERE ABS(?) > 5'; SET @v = 'null'; EXECUTE s USING @v; SELECT @@warning_count => 1
UPDATE b SET at = at WHERE at <> '' AND at NOT IN ('', '2030-01-01'); SELECT @@warning_count > 0 => 1
DELETE FROM b WHERE at <> 'undefined' => error 1292
PREPARE s FROM 'SELECT COUNT(*) FROM b WHERE at >= ?'; SET @v = ''; EXECUTE s USING @v => 1
PREPARE s FROM 'DELETE FROM b WHERE at <> ?'; EXECUTE s USING @v => error 1292
CREATE TABLE c (since TEXT, j JSON); INSERT INTO c VALUES ('', 'false'), ('2030-01-01', 'true') =>
UPDATE c SET j = j WHERE since > NOW(); SELECT @@warning_count => 1
DELETE b FROM b, c WHERE at >= since => error 1292
SELECT COUNT(*), MIN('+' REGEXP '[[:punct:]]') FROM b, c WHERE TIME(at) = '00:00' AND j -> '$' => 1,1
SELECT @@warning_count => 2
SET sql_mode = ''; DELETE FROM b WHERE at >= CONCAT('', '') => error 1292
SQL
run_is 0 'the checks only warn, as after an upgrade' d config set mysql_checks warn
only_warns() { mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root -e "SELECT NOW() > ''" >/dev/null 2>&1; }
wait_for 30 only_warns
is "$(results "$WORK/upgraded.txt" upgraded)" '' 'a write that would hit the wrong rows still fails, and the others run'

cat >"$WORK/plain.txt" <<'SQL'
CREATE TABLE b (n INT, at DATETIME CHECK (at > '')); INSERT INTO b VALUES (1, '2024-01-01') =>
DELETE FROM b WHERE at >= '' => error 1292
DELETE FROM b WHERE n >= 'undefined' => error 1292
DELETE FROM b WHERE n NOT IN ('null', 'NaN') => error 1292
DELETE FROM b WHERE n = 'undefined'; SELECT COUNT(*) FROM b WHERE at <> '' => 1
SQL
make_cluster plain --nodes 1
must up
wait_for 60 log_has 1 'feature level [5-9]'
is "$(results "$WORK/plain.txt" plain)" '' 'it also fails without the recommended defaults'
finish

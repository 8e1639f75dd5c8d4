#!/bin/bash
# The column types of a MySQL-defined table hold for writes in SQLite's dialect: over HTTP and the native
# protocol, at a follower, in a transaction, and after a restore.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3 --mysql-defaults
must up --mysql-defaults
wait_for 60 log_has 1 'feature level [3-9]'
at=$((base + 4 * $(follower)))
m() {
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((at - 1)) -u root -N "${2:-main}" -e "$1" 2>&1 |
		paste -s -d ' ' | tr '\t' ,
}
has_defaults() { [ "$(m 'SELECT @@collation_server')" = utf8mb4_0900_ai_ci ]; }
wait_for 60 has_defaults

is "$(m "CREATE TABLE sale (id INT PRIMARY KEY, price DECIMAL(10,2) UNIQUE, cents INT AS (price * 100), at DATETIME,
		code VARCHAR(3), n INT UNSIGNED, j JSON, wide DECIMAL(30,10), long_one DECIMAL(19,4), bytes BLOB,
		changed DATETIME ON UPDATE CURRENT_TIMESTAMP, CHECK (price <> 0.31));
	CREATE TABLE audit (id INT);
	CREATE TRIGGER note AFTER UPDATE ON sale FOR EACH ROW INSERT INTO audit VALUES (NEW.id);
	INSERT INTO sale (id, wide, long_one) VALUES (9, -1.5, 123456789012345.6789)")" '' 'the table is created'

run_is 0 'a native write' d sql -e "INSERT INTO sale (id, price, at, j, bytes)
	VALUES (1, 0.1 + 0.2, '2024-01-05T12:00:00+02:00', '{\"b\":1,\"a\":2}', 'x')"
like "$out" '1 row changed' 'counts its own rows'
curl -s -o "$WORK/response" "http://127.0.0.1:$((at - 2))/v1/api/sql" \
	-d "{\"sql\": \"INSERT INTO sale (id, price, at, n) VALUES (2, 1.004, '2024-01-05T10:00:00.000Z', 2.5)\"}"
is "$(m "SELECT id, price, cents, n FROM sale WHERE price IN (0.3, 1) AND at = '2024-01-05 10:00:00' ORDER BY id")" \
	'1,0.30,30,NULL 2,1.00,100,3' 'queries find the converted values, also of a write over HTTP'
is "$(m "SELECT j FROM sale WHERE bytes = 'x'")" '{"a": 2, "b": 1}' 'JSON and bytes are converted too'
is "$(m 'SELECT COUNT(changed), (SELECT COUNT(*) FROM audit) FROM sale')" 0,0 'the conversion is not an update'

must_write 'INSERT INTO sale (id, wide, long_one) SELECT 3, wide, long_one FROM sale WHERE id = 9'
is "$(m 'SELECT wide, long_one FROM sale WHERE id = 3')" -1.5000000000,123456789012345.6789 'stored forms can be copied'

rows=$(m 'SELECT * FROM sale ORDER BY id')
while IFS='|' read -r change error; do
	run_is 1 "$change fails" d sql -e "UPDATE sale SET $change WHERE id = 2"
	like "$err" "$error" 'and names the cause'
done <<'END'
price = 'abc'|Incorrect decimal value: 'abc'
price = 1e12|Out of range value for column 'price'
price = 0.301|UNIQUE constraint failed
price = 0.309|CHECK constraint failed
at = 'soon'|Incorrect datetime value: 'soon'
code = 'long'|Data too long for column 'code'
n = -2|Out of range value for column 'n'
j = '{b'|Invalid JSON text
END
is "$(m 'SELECT * FROM sale ORDER BY id')" "$rows" 'the failed writes changed nothing'

is "$(m "SET sql_mode = 'SQLITE'; BEGIN; UPDATE sale SET price = price / 3.0 WHERE id = 2;
	SELECT price FROM sale WHERE id = 2; COMMIT; SELECT COUNT(*) FROM audit")" '0.33 1' \
	'a transaction sees the converted value, and the trigger fires once'
verify_ok 'the nodes hold the same'

must backup "$WORK/backup.db"
must restore "$WORK/backup.db" -d restored
is "$(m 'SELECT * FROM sale ORDER BY id' restored)" "$(m 'SELECT * FROM sale ORDER BY id')" 'a restore keeps the values'
run_is 1 'and the types' d sql -d restored -e "UPDATE sale SET code = 'long'"
finish

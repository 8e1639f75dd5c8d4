#!/bin/bash
# Checks, generated columns, triggers, collations and foreign keys hold on every node, for every protocol, and
# after a restore. The results in clients/rules.txt and clients/foreign.txt were recorded from MySQL 8.4.
# Needs: curl mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --replicas 1 --mysql-defaults
must up --mysql-defaults
port=$((base + 4 * $(follower) - 1))
login=(--no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root --default-character-set=utf8mb4)
m() { mariadb "${login[@]}" -N "$@" 2>&1 | paste -s -d ' ' | tr '\t' ,; }
has_defaults() { [ "$(m -e 'SELECT @@collation_server')" = utf8mb4_0900_ai_ci ]; }
wait_for 60 has_defaults

cases=$ROOT/tests/e2e/clients/rules.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" "$port" "$cases" 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"

must backup "$WORK/backup.db" -d recorded
is "$(/usr/bin/python3 -c 'import sqlite3, sys
print(*sqlite3.connect(sys.argv[1]).execute("SELECT loud, net FROM item WHERE id = 1").fetchone())' "$WORK/backup.db")" \
	'ÉMILE 0.1' 'plain SQLite reads a backup'
run_is 0 'the backup is restored' d restore "$WORK/backup.db" -d restored
is "$(mariadb-dump "${login[@]}" --routines recorded | m main)" '' 'and so is a dump'
items=$(m recorded -e 'SELECT * FROM item ORDER BY id')

for db in recorded restored main; do
	is "$(m $db -e 'SELECT * FROM item ORDER BY id')" "$items" "$db has the rows"
	run_is 0 "$db: a native write" d sql -d $db -e "INSERT INTO item(id, name, net, tax, gross) VALUES (20, 'ñu', 0.1, 0.7, 0.8)"
	is "$(m $db -e 'SELECT loud, third FROM item WHERE id = 20')" 'ÑU,0.0333' "$db: it gets generated values"
	run d sql -d $db -e 'UPDATE item SET tax = 0.6 WHERE id = 20'
	like "$err" 'CHECK constraint failed' "$db: it is checked"
	run d sql -d $db -e "INSERT INTO item(name) VALUES ('NU')"
	like "$err" 'UNIQUE constraint failed' "$db: its keys follow the collation"
	must_write 'INSERT INTO visits(id) VALUES (21)' -d $db
	is "$(m $db -e "SELECT * FROM audit WHERE what LIKE '42%'")" 42/3.5000 "$db: it fires triggers"
	is "$(m $db -e 'INSERT INTO modes VALUES (1, 0, 0); SELECT DISTINCT * FROM modes')" 1,10,1 "$db: with their sql_mode"
done
curl -s -o "$WORK/response" "http://127.0.0.1:$((base + 2))/v1/api/sql" \
	-d "{\"sql\": \"UPDATE item SET name = 'œuf' WHERE id = 20\"}"
is "$(m main -e 'SELECT loud FROM item WHERE id = 20')" ŒUF 'a write over HTTP gets generated values'
is "$(m main -e "SET time_zone = 'Asia/Tokyo', timestamp = 1700000000; INSERT INTO visits (id) VALUES (30);
	SELECT seen FROM visits WHERE id = 30")" '2023-11-15 07:13:20' 'a trigger uses a named time zone'
like "$(m main -e "CREATE TABLE stamped(k INT, t TIMESTAMP ON UPDATE CURRENT_TIMESTAMP);
	DROP TRIGGER \`stamped.after update.touch\`")" 'ERROR 1360.*part of its table' "a rule's trigger cannot be dropped"

cases=$ROOT/tests/e2e/clients/foreign.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" "$port" "$cases" related 2>&1 | diff "$cases" -)" '' \
	"foreign keys compare as in MySQL"
python_checks foreign.py "$(follower)"
verify_ok 'the nodes hold the same'
finish

#!/bin/bash
# MySQL 8.4's mysql and mysqldump, mycli, pt-online-schema-change, Prisma and sqitch, with mysql_defaults.
# Needs: mycli mysql-client percona prisma sqitch
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1 --mysql-defaults
wait_for 60 log_has 1 'feature level [3-9]'
export HOME=$WORK LC_ALL=C.UTF-8
port=$((base + 3))
bin=$ROOT/build/mysql-client/bin
login=(--no-defaults -h 127.0.0.1 -P "$port" -u root)
m() { "$bin/mysql" "${login[@]}" -N "$@" 2>&1; }
dump() { "$bin/mysqldump" "${login[@]}" --routines --events --skip-comments "$@" 2>&1; }

is "$(m -e "CREATE DATABASE shop; CREATE DATABASE copy; CREATE DATABASE flipr; USE shop;
	CREATE TABLE item (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) UNIQUE, price DECIMAL(8, 2));
	CREATE TABLE sale (id INT PRIMARY KEY, item INT, n INT, FOREIGN KEY (item) REFERENCES item (id));
	INSERT INTO item WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900)
		SELECT i, concat('item ', i), 0 FROM n;
	CREATE TRIGGER one BEFORE INSERT ON sale FOR EACH ROW SET NEW.n = 1; INSERT INTO sale VALUES (1, 1, 0);
	CREATE VIEW cheap AS SELECT name FROM item WHERE price < 1; CREATE PROCEDURE p() SELECT 1;
	CREATE USER ann IDENTIFIED BY 'ann-pass-1' ROLE none; GRANT ALL ON shop.* TO ann")" '' 'mysql creates a schema'
like "$(m shop -e status)" 'Db +characterset:.utf8mb4' 'mysql shows the status'
dump shop >"$WORK/dump.sql"
is "$(m copy <"$WORK/dump.sql")" '' 'mysql loads the output of mysqldump'
is "$(dump --single-transaction copy | diff - "$WORK/dump.sql")" '' 'the copy has the same dump'
is "$(MYSQL_PWD=ann-pass-1 dump -u ann shop | diff - "$WORK/dump.sql")" '' 'a confined user gets it too'
is "$(dump --databases shop copy | grep -c '^CREATE TABLE')" 4 'mysqldump dumps several databases'
like "$(dump --all-databases --skip-network-timeout)" 'CREATE TABLE' 'it is recognized without its timeouts too'
run_is 0 'mysqldump dumps all databases' dump --all-databases
is "$(m <<<"DROP DATABASE copy; $out")" '' 'that dump loads'
is "$(dump copy | diff - "$WORK/dump.sql")" '' 'and restores a database'
is "$(m -e "SELECT User FROM mysql.db")" ann 'without hiding the grant tables'

like "$(mycli -h 127.0.0.1 -P $port -u root shop -e 'status; \dt+ item; SELECT count(*) FROM item' 2>&1 | tr '\n' ' ')" \
	'Uptime.*price.*900' 'mycli runs commands'
is "$(/usr/bin/python3 - $port 2>&1 <<'END'
import logging, sys
from mycli.sqlexecute import SQLExecute
logging.basicConfig(level=logging.ERROR)
s = SQLExecute('shop', 'root', '', '127.0.0.1', int(sys.argv[1]), None, 'utf8', False, *[None] * 6)
for query in s.databases, s.tables, s.table_columns, s.functions, s.show_candidates, s.users:
    list(query())
END
)" '' 'mycli reads its completions'

raise_prices() {
	until [ -e "$WORK/altered" ]; do
		m shop -e 'UPDATE item SET price = price + 1 WHERE id IN (1, 900); SELECT 1'
	done >"$WORK/raised"
}
background raise_prices
writer=$!
for method in auto rebuild_constraints; do
	run_is 0 "pt-online-schema-change alters a table: $method" pt-online-schema-change --no-version-check --execute \
		--chunk-size 100 --alter "ADD by_$method INT DEFAULT 7" --alter-foreign-keys-method $method \
		"h=127.0.0.1,P=$port,u=root,D=shop,t=item"
done
touch "$WORK/altered"
wait $writer
holds 'prices were raised meanwhile' test -s "$WORK/raised"
is "$(m shop -e 'SELECT count(*), sum(price) DIV 2 FROM item WHERE by_auto = 7')" "900	$(wc -l <"$WORK/raised")" \
	'no concurrent update is lost'
like "$(m shop -e 'DELETE FROM item WHERE id = 1')" 'ERROR 1451' 'the foreign key refers to the new table'

# The client needs no schema engine, which the program would otherwise download.
cp -r "$ROOT/tests/e2e/prisma" "$WORK"
ln -s "$ROOT/build/prisma/node_modules" "$WORK/prisma"
run_is 0 'Prisma generates its client' env -C "$WORK/prisma" CHECKPOINT_DISABLE=1 PRISMA_SCHEMA_ENGINE_BINARY=/bin/false \
	node_modules/.bin/prisma generate
run_is 0 'Prisma connects, writes and reads' node "$WORK/prisma/shop.js" $port

mkdir "$WORK/flipr"
s() { SQITCH_FULLNAME=Ann SQITCH_EMAIL=ann@example.org sqitch -C "$WORK/flipr" --no-pager "$@"; }
run s init flipr --engine mysql --target "db:mysql://root@127.0.0.1:$port/flipr"
for table in users flips; do
	run s add $table -n "Add $table" ${required:+--requires "$required"}
	required=$table
	echo "CREATE TABLE $table (id INT PRIMARY KEY);" >"$WORK/flipr/deploy/$table.sql"
	echo "DROP TABLE $table;" >"$WORK/flipr/revert/$table.sql"
	echo "SELECT id FROM $table;" >"$WORK/flipr/verify/$table.sql"
done
run s tag v1 -n 'First version'
for command in deploy verify status log; do
	run_is 0 "sqitch $command" s $command
done
run_is 0 'sqitch revert' s revert -y

finish

#!/bin/bash
# Privileges on tables and those of definers hold over every protocol, at every node and at a replica.
# GRANT_ROUNDS and SEED choose the random grants; ORACLE=mysql also compares them with MySQL 8.4.
# Needs: curl mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_cluster c --nodes 3 --replicas 1
node=$(follower)
my() { # SQL [FLAG...]
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * node - 1)) -u root -N -e "$@" 2>&1 |
		paste -sd ' ' | tr '\t' ,
}
as() { my "$2" -u "$1" -ppw shop; } # USER SQL
web() { # USER SQL
	curl -s -m 60 -u "$1:pw" "http://127.0.0.1:$((base + 4 * node - 2))/v1/api/sql" \
		-d "{\"sql\":\"$2\",\"namespace_id\":\"shop\"}"
}
step=0
has_step() { [[ $(node=$1 my 'SELECT Db FROM mysql.db') == *"step$step"* ]]; }
admin() { # SQL; returns when every node knows the grants
	step=$((step + 1))
	said=$(my "$1; GRANT SELECT ON step$step.* TO marker")
	[ -z "$said" ] || give_up "this succeeds: $said"
	for n in 1 2 3 4; do
		wait_for 60 has_step $n
	done
}
for n in 1 2 3; do
	wait_for 60 log_has $n 'feature level [4-9]'
done

admin "CREATE USER marker IDENTIFIED BY 'pw'; CREATE USER ann IDENTIFIED BY 'pw'; CREATE USER own IDENTIFIED BY 'pw';
	CREATE USER boss IDENTIFIED BY 'pw' ROLE admin; CREATE DATABASE other; CREATE DATABASE shop; USE shop;
	CREATE TABLE t(id INT PRIMARY KEY, v TEXT); CREATE TABLE secret(id INT PRIMARY KEY, v TEXT);
	CREATE TABLE other.t(v TEXT); CREATE TABLE other.open(v TEXT); INSERT INTO other.t VALUES('hidden');
	CREATE TRIGGER watch BEFORE DELETE ON secret FOR EACH ROW SET @a = 1; CREATE PROCEDURE plain() SELECT v FROM secret;
	INSERT INTO secret VALUES(1, 'hidden'); INSERT INTO t VALUES(1, 'visible'); GRANT ALL ON shop.* TO own;
	GRANT SELECT, INSERT ON TABLE t TO ann; GRANT SELECT ON other.open TO ann; GRANT SELECT ON mysql.time_zone_name TO ann"

# --- what a user of single tables sees ---

is "$(as ann "SHOW TABLES; SHOW TRIGGERS; SHOW PROCEDURE STATUS;
	SELECT DISTINCT TABLE_NAME, PRIVILEGES FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'shop'")" \
	't t,select,insert' 'only the granted tables are listed'
is "$(as ann 'SELECT User, Select_priv FROM mysql.user; SELECT count(*) FROM mysql.db;
	SELECT Table_priv FROM mysql.tables_priv WHERE Db = DATABASE()')" 'ann,N 0 Select,Insert' 'and only the own grants'
is "$(my "SHOW VARIABLES LIKE 'autocommit'; SHOW WARNINGS" -u marker -ppw)" autocommit,ON 'SHOW needs no database'
like "$(as ann 'SHOW PRIVILEGES')" '^Alter,Tables,.* File,File access on server,.* Usage,Server Admin' 'SHOW PRIVILEGES has the rows that Adminer needs'
is "$(as ann 'SELECT count(*) FROM t, other.open')" 0 'a query joins granted tables of two databases'
for statement in 'SHOW CREATE '{'TABLE secret','TRIGGER watch','PROCEDURE plain'} 'SHOW INDEX FROM secret' \
	'DESCRIBE secret' 'SELECT nothing FROM secret' 'SELECT * FROM missing' 'SELECT 1 FROM t a, other.t' \
	'SELECT * FROM sqlite_schema' 'DROP TRIGGER watch' 'ANALYZE TABLE secret' 'CHECKSUM TABLE secret' \
	'FLUSH TABLES secret WITH READ LOCK'; do
	like "$(as ann "$statement")" 'ERROR (1142|1044)' "denied: $statement"
done
like "$(web ann 'PRAGMA table_info(t)')" success "SQLite's dialect describes a granted table"
for statement in 'PRAGMA table_info(secret)' 'SELECT * FROM '{sqlite_schema,dbstat,pragma_table_list,other.t} \
	'EXPLAIN DELETE FROM secret' "SELECT my_spelling('secret', 'v', 0, 'a')" "SELECT my_require(x'')" \
	'SELECT 1 FROM t; SELECT 1 FROM secret' 'VACUUM' 'ANALYZE'; do
	like "$(web ann "$statement")" PERMISSION_DENIED "denied over HTTP: $statement"
done
for user in ann own; do
	like "$(node=4 web $user 'WITH w AS (SELECT 1 FROM unknown.t) SELECT * FROM other.t')" PERMISSION_DENIED \
		"a replica does not forward the grants of $user to another namespace"
done

feed="http://127.0.0.1:$((base + 4 * node - 2))/v1/api/wal?namespace_id=shop"
background curl -sN -u ann:pw "$feed&from=1" >"$WORK/feed"
holds 'the feed has the granted rows' until_true 60 grep -q visible "$WORK/feed"
is "$(grep -c 'hidden\|secret' "$WORK/feed")" 0 'and nothing of other tables'
like "$(curl -s -m 60 -u ann:pw "$feed&table=secret")" PERMISSION_DENIED 'whose feed is denied'

# --- SQLite's definitions, per-user tables and keys ---

must_write "CREATE TABLE notes(v) WITH (TYPE = 'USER')" -d shop
admin 'GRANT ALL ON shop.mine TO ann; GRANT SELECT, INSERT ON shop.notes TO ann'
like "$(web ann "INSERT INTO notes VALUES('noted')") $(as ann 'SELECT v FROM notes')" 'success.* noted$' \
	'a grant covers a per-user table'
like "$(web own 'SELECT * FROM t window, [notes@ann]')" PERMISSION_DENIED 'which no alias opens to others'
for statement in 'TABLE mine AS SELECT * FROM secret' 'VIEW mine AS SELECT * FROM secret' 'INDEX mine ON secret(v)' \
	'TABLE mine(a REFERENCES secret)' 'VIRTUAL TABLE mine USING fts5(v, content=secret)' 'TABLE yours(a)'; do
	like "$(web ann "CREATE $statement")" PERMISSION_DENIED "denied: CREATE $statement"
done
like "$(web ann 'CREATE TABLE mine(v); CREATE INDEX i ON mine(v); ALTER TABLE mine ADD w; DROP INDEX i')" success \
	'a granted table can be defined'
like "$(web ann 'ALTER TABLE mine RENAME TO yours')" PERMISSION_DENIED 'but not renamed'
like "$(web ann 'SELECT v FROM mine')" success 'it is read'
like "$(web own 'DROP TABLE mine; CREATE VIEW mine AS SELECT v FROM secret')" success 'and becomes a view'
like "$(web ann 'SELECT v FROM mine') $(as ann 'SELECT v FROM mine')" 'PERMISSION_DENIED.*ERROR 1356' \
	"which has no definer, and so needs its caller's privileges"

must user add kim --role reader
run_is 0 'the command line grants on a table' d user grant kim shop.t insert
admin 'DO 0'
run_is 0 'the native protocol allows it' "$DROVER" -c "$C/kim.ini" sql -e 'INSERT INTO shop.t(id) VALUES(2)'
run "$DROVER" -c "$C/kim.ini" sql -e 'INSERT INTO shop.secret(id) VALUES(2)'
like "$err" 'INSERT command denied.*secret' 'and no other table'

# --- definers ---

admin "USE shop; GRANT EXECUTE ON * TO ann; GRANT SELECT ON who TO ann;
	CREATE DEFINER = own VIEW who AS SELECT CURRENT_USER() AS name FROM secret;
	CREATE DEFINER = own FUNCTION f() RETURNS TEXT RETURN CURRENT_USER();
	CREATE DEFINER = own PROCEDURE p() SELECT CURRENT_USER() FROM secret;
	CREATE DEFINER = own PROCEDURE rise() EXECUTE IMMEDIATE 'GRANT ALL ON *.* TO own';
	CREATE DEFINER = boss PROCEDURE far() SELECT v FROM other.t;
	CREATE DEFINER = own TRIGGER sign BEFORE INSERT ON t FOR EACH ROW SET NEW.v = (SELECT CURRENT_USER() FROM secret)"
is "$(as ann 'SELECT name, f() FROM who; CALL p(); INSERT INTO t(id) VALUES(3); SELECT v, CURRENT_USER() FROM t WHERE id = 3')" \
	'own@%,own@% own@% own@%,ann@%' 'CURRENT_USER() is the definer'
is "$(as ann 'CALL far()')" hidden "a procedure has its definer's privileges in other databases"
like "$(as ann 'CALL plain()')" 'ERROR 1142' "one without a definer has its caller's"
like "$(as boss 'CALL rise()')" "'own' is not an admin" "and an admin's call does not lend it the role"

admin "USE shop; CREATE USER clerk IDENTIFIED BY 'pw'; GRANT SELECT ON * TO clerk;
	CREATE SQL SECURITY INVOKER VIEW door AS SELECT * FROM secret; GRANT INSERT, UPDATE, DELETE ON door TO clerk"
like "$(as clerk 'SELECT f()')" 'ERROR 1370' 'a function needs EXECUTE'
for statement in 'INSERT INTO door(id) VALUES(9)' "UPDATE door SET v = 'x'" 'DELETE FROM door'; do
	like "$(as clerk "$statement")" 'ERROR 1356' "a view with its caller's privileges needs them on its table: $statement"
done

admin "USE shop; CREATE USER caller IDENTIFIED BY 'pw'; GRANT EXECUTE ON * TO caller; CREATE TABLE log(n INT);
	CREATE DEFINER = own PROCEDURE put() INSERT INTO log VALUES(1);
	DELIMITER //
	CREATE DEFINER = own FUNCTION puts() RETURNS INT BEGIN CALL put(); RETURN 7; END//
	DELIMITER ;
	DO 0"
is "$(as caller 'CALL put(); BEGIN; CALL put(); SAVEPOINT s; CALL put(); ROLLBACK TO s; SELECT puts(); COMMIT; SELECT puts()')" \
	'7 7' 'a user with only EXECUTE writes through routines'
is "$(as own 'SELECT count(*) FROM log')" 4 'and commits'
admin 'USE shop; GRANT TRIGGER, UPDATE ON log TO marker;
	CREATE DEFINER = marker TRIGGER five BEFORE INSERT ON log FOR EACH ROW SET NEW.n = 5; ALTER TABLE log MODIFY n TEXT'
like "$(web own 'INSERT INTO log VALUES(1)')" success "a trigger keeps its definer's privileges when its table is rebuilt"
must backup -d shop "$WORK/shop.db"
must restore "$WORK/shop.db" -d copy
run d sql -d copy -e 'INSERT INTO log VALUES(1)'
like "$err" "TRIGGER command denied to user 'marker'.*copy" 'in a restored copy it needs them there'

stored=$(d sql -d shop -o tsv -e "SELECT replace(sql, char(10), ' ') FROM sqlite_schema WHERE name = 'PROCEDURE far'" | tail -n 1)
forged=${stored//far/forged}
like "$(web own "$forged")" 'only an admin' "SQLite's dialect cannot name another definer"
like "$(web own "${forged//boss/own}") $(as own 'CALL forged()')" 'success.*ERROR 1142' 'only the own account'
like "$(web own "SELECT '${forged//\'/}'")" success 'in a string, the mark is just text'
admin 'REVOKE CREATE ROUTINE, ALTER ROUTINE ON shop.* FROM own'
forged=${stored//far/again}
like "$(web own "${forged//boss/own}") $(web own 'DROP VIEW [PROCEDURE far]')" 'CREATE ROUTINE.*ALTER ROUTINE' \
	'nor does it bypass the privileges on routines'

admin "USE shop; CREATE DEFINER = absent@localhost TRIGGER dumped AFTER INSERT ON t FOR EACH ROW INSERT INTO log VALUES(1)"
is "$(as ann 'BEGIN; INSERT INTO t(id) VALUES(40); ROLLBACK')" '' "a dump's trigger needs no privileges, as in 0.3.0"
admin 'DROP TRIGGER shop.dumped'

admin 'USE shop; CREATE TRIGGER old AFTER UPDATE ON t FOR EACH ROW CALL hook(); GRANT CREATE ROUTINE ON * TO ann'
like "$(as ann 'CREATE PROCEDURE hook() DELETE FROM secret')" 'ERROR 1142' 'a routine gains nothing through a trigger'

admin 'DROP USER own'
for statement in 'SELECT * FROM who' 'CALL p()' 'INSERT INTO t(id) VALUES(4)'; do
	like "$(as ann "$statement")" 'ERROR (1142|1356)' "without its definer, this needs more: $statement"
done
like "$(as ann 'SELECT * FROM who')" 'the definer own has no account' 'and the error says why'
admin 'GRANT SELECT ON shop.secret TO ann'
is "$(as ann 'SELECT * FROM who; CALL p(); INSERT INTO t(id) VALUES(4)')" 'ann@% ann@%' "namely the caller's privileges"

must config set mysql_compat=8.4
admin 'DO 0'
for statement in 'SELECT * FROM who' 'CALL p()' 'INSERT INTO t(id) VALUES(5)'; do
	like "$(as boss "$statement")" 'ERROR (1142|1356|1449)' "with mysql_compat a dropped definer has none: $statement"
done
admin 'USE shop; CREATE TABLE inbox(n INT); CREATE TABLE audit(n INT); CREATE VIEW total AS SELECT SUM(n) FROM audit;
	CREATE TRIGGER audited AFTER INSERT ON inbox FOR EACH ROW INSERT INTO audit VALUES(NEW.n);
	CREATE PROCEDURE twice() UPDATE audit SET n = 2 * n; GRANT INSERT ON inbox TO ann; GRANT SELECT ON total TO ann'
is "$(as ann 'INSERT INTO inbox VALUES(3); CALL twice(); SELECT * FROM total')" 6 'and the local root has all'
like "$(web ann 'INSERT INTO inbox SELECT * FROM total')" success 'also over HTTP'
must config set mysql_compat=no
admin 'DO 0'
like "$(as ann 'CALL twice()')" 'ERROR 1142' 'but only with that setting'

is "$(node=4 my "$(for i in {1..20}; do
	echo "GRANT SELECT ON fresh.t$i TO marker; SELECT count(*) FROM mysql.tables_priv WHERE Db = 'fresh';"
done)")" "$(echo {1..20})" "a replica lists its client's grants at once"

# --- SET PASSWORD ---

logs_in() { [ "$(my 'SELECT 1' -u ann "-p$1")" = 1 ]; }
like "$(as ann "SET PASSWORD FOR boss = 'x'")" 'not an admin' "a user cannot set another's password"
node=4 as ann "SET PASSWORD = 'second'" >/dev/null # which ends the connection
holds 'but the own one, also at a replica' until_true 60 logs_in second
admin "SET PASSWORD FOR 'ann'@'%' = PASSWORD('third')"
holds "MariaDB's form works too" logs_in third

# --- random grants ---

proxy=$(free_base) || give_up 'no free port for the proxy'
background "$DROVER" -c "$C/cluster.ini" proxy --listen "127.0.0.1:$proxy" >"$WORK/proxy.log" 2>&1
proxy_serves() { [ "$(my 'SELECT 1' -P "$proxy" --skip-ssl -u boss -ppw)" = 1 ]; }
wait_for 60 proxy_serves
if [ "${ORACLE:-}" = mysql ]; then
	start_mysql
	is "$(my 'SET GLOBAL local_infile = 1' -P "$MYSQL_PORT")" '' 'MySQL accepts LOAD DATA LOCAL'
fi
SEED=${SEED:-1}
diag "SEED=$SEED"
run /usr/bin/python3 "$ROOT/tests/e2e/clients/table_privileges.py" "$SEED" "${GRANT_ROUNDS:-8}" "${MYSQL_PORT:-0}" "$proxy" \
	$((base + 3)):$((base + 2)) $((base + 7)):$((base + 6)) $((base + 11)):$((base + 10)) $((base + 15)):$((base + 14))
is "$out$err" compared 'random grants allow what the model allows'

finish

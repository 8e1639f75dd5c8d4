#!/bin/bash
# Definitions, definers and collations are MySQL's.
# The results in clients/definitions.txt and clients/collations.txt were recorded from MySQL 8.4 and MariaDB.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

CLIENTS=$ROOT/tests/e2e/clients
start_cluster c --nodes 2
wait_for 60 log_has 1 'feature level [4-9]'
login=(--no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root --default-character-set=utf8mb4)
m() { mariadb "${login[@]}" -N -c "$@" 2>&1 | paste -s -d ' ' | tr '\t' ,; }
ROUTINES='SELECT ROUTINE_NAME, SECURITY_TYPE FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE() ORDER BY 1'

is "$(m main -e "CREATE TABLE words (w VARCHAR(9) PRIMARY KEY, n INT) COLLATE utf8mb4_swedish_ci;
	INSERT INTO words (w) VALUES ('år'), ('bo'), ('zoo'), ('ar');
	CREATE TABLE kept (u UUID, n INT DEFAULT (5)) COMPRESSION = 'zlib' PARTITION BY KEY (n)")" '' 'tables are created'
must backup "$WORK/backup.db"
must restore "$WORK/backup.db" -d restored
is "$(m restored -e 'SELECT w FROM words ORDER BY w')" 'ar bo zoo år' 'a restore keeps the collation'
run d sql -d restored -e "INSERT INTO words(w) VALUES ('ÅR')"
like "$err" 'UNIQUE constraint failed' 'for native writes too'

like "$(m main --show-warnings -e 'CREATE PROCEDURE plain() DO 1; CREATE DEFINER = nobody PROCEDURE named() DO 1')" \
	"^Warning .Code 1449.*'nobody'@'%'" 'a definer without an account gives a warning'
mariadb-dump "${login[@]}" --routines main >"$WORK/dump.sql"
must config set mysql_compat=8.4
has_compat() { m main -e 'SHOW CREATE TABLE words' | grep -q ' int DEFAULT'; }
wait_for 60 has_compat
is "$(m -e 'CREATE DATABASE loaded')$(m loaded <"$WORK/dump.sql")" '' 'a dump is loaded under mysql_compat'
for db in main loaded; do
	is "$(m $db -e "$ROUTINES")" 'named,DEFINER plain,INVOKER' \
		"$db: routines without a definer keep their caller's privileges"
done

is "$(/usr/bin/python3 "$CLIENTS/recorded.py" $((base + 3)) "$CLIENTS/definitions.txt" 2>&1 |
	diff "$CLIENTS/definitions.txt" -)" '' "definitions are shown as MySQL's"
is "$(/usr/bin/python3 -B "$CLIENTS/collations.py" "$CLIENTS/collations.txt" $((base + 3)) 2>&1 |
	diff "$CLIENTS/collations.txt" -)" '' 'collations sort, group and match as on their servers'
like "$(m main --show-warnings -e 'CREATE TABLE p (a INT, b INT) PARTITION BY HASH (a); ALTER TABLE p DROP a;
	SHOW CREATE TABLE p')" 'was removed from the definition.*COLLATE=[a-z0-9_]*$' 'partitions go with their column'
for statement in {'SELECT * FROM','DELETE FROM','DELETE kept FROM words,'}' kept PARTITION (p0)' \
	{UPDATE,'UPDATE words,',INSERT,REPLACE}' kept PARTITION (p0) SET u = NULL' \
	"LOAD DATA LOCAL INFILE '$WORK/dump.sql' INTO TABLE kept PARTITION (p0)" \
	'CREATE TRIGGER g AFTER DELETE ON words FOR EACH ROW DELETE FROM kept PARTITION (p0)'; do
	like "$(m main --local-infile -e "$statement")" 'ERROR 1747' "rejected: $statement"
done
for verb in IMPORT DISCARD; do
	like "$(m main -e "ALTER TABLE p $verb TABLESPACE")" 'ERROR 1235' "rejected: $verb TABLESPACE"
done
for engine in blackhole 'MRG_MyISAM UNION (p)'; do
	like "$(m main -e "CREATE TABLE e (b INT) ENGINE $engine")" 'ERROR 1286' "rejected: ENGINE $engine"
done

is "$(m -e "CREATE USER ann IDENTIFIED BY 'secret-word'; GRANT ALL ON main.* TO ann")" '' 'a user is created'
ann() { m main -u ann -psecret-word -e "$1"; }
can_log_in() { [ "$(ann 'SELECT COUNT(*) FROM words')" = 4 ]; }
wait_for 60 can_log_in
for object in 'VIEW v AS SELECT 1' 'PROCEDURE p() DO 1' 'TRIGGER g BEFORE INSERT ON words FOR EACH ROW SET NEW.n = 1'; do
	like "$(ann "CREATE DEFINER = ann@localhost $object")" 'ERROR 1227' "${object%% *}: she cannot name another account"
	is "$(ann "CREATE DEFINER = ann $object")" '' 'but her own'
done
verify_ok 'the nodes hold the same'
finish

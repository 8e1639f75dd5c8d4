#!/bin/bash
# Definitions, definers and collations are MySQL's, and what release 0.3.0 has stored keeps its meaning.
# The results in clients/definitions.txt and clients/collations.txt were recorded from MySQL 8.4 and MariaDB.
# Needs: mariadb pymysql 0.3.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"

OLD=$("$ROOT/scripts/released" 0.3.0) || give_up 'release 0.3.0 is built'
CLIENTS=$ROOT/tests/e2e/clients
DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd start_cluster c --nodes 2
wait_for 60 log_has 1 'feature level 3'
login=(--no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root --default-character-set=utf8mb4)
m() { mariadb "${login[@]}" -N -c "$@" 2>&1 | paste -s -d ' ' | tr '\t' ,; }
upgrade() {
	must stop "$1" --yes
	must start "$1"
	wait_health healthy || give_up 'the cluster becomes healthy'
}
WORDS="(w VARCHAR(9) PRIMARY KEY) COLLATE utf8mb4_swedish_ci SELECT 'år' w UNION SELECT 'bo' UNION SELECT 'zoo'"
ROUTINES='SELECT ROUTINE_NAME, SECURITY_TYPE FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE() ORDER BY 1'

is "$(m main -e "CREATE TABLE old $WORDS; CREATE DEFINER = root PROCEDURE old() SQL SECURITY DEFINER DO 1")" '' \
	'0.3.0 stores a table and a routine'
upgrade 1
like "$(m main --show-warnings -e "CREATE TABLE mixed $WORDS; CREATE DEFINER = root PROCEDURE mixed() DO 1")" \
	'swedish_ci. needs feature level 4.*DEFINER .* need feature level 4' 'beside an old node, there are warnings'
like "$(m main -e 'CREATE TABLE t (a INT) COLLATE utf8mb3_uca1400_ai_ci')" 'ERROR 1273.*level 4' 'and no new names'
is "$(m main -e "CREATE TABLE kept (u UUID, n INT DEFAULT (5)) COMPRESSION = 'zlib' PARTITION BY KEY (n)")$(
	m main -P $((base + 7)) -e "SET drover_read_consistency = linearizable; SHOW COLUMNS FROM kept")" \
	'u,char(36),YES,,NULL, n,int(11),YES,,5,' 'the old node reads a definition with what is kept for dumps'
upgrade 2
wait_for 60 log_has 1 'feature level [4-9]'

for table in old mixed; do
	is "$(m main -e "ALTER TABLE $table ADD n INT, MODIFY w VARCHAR(8); INSERT IGNORE INTO $table VALUES ('ar', 1);
		SELECT w FROM $table WHERE w >= 'a' ORDER BY w")" 'år bo zoo' "$table keeps its substitute"
done
like "$(m main -e 'CHECK TABLE old FOR UPGRADE')" \
	'warning,Column .w. .* utf8mb4_general_ci instead of utf8mb4_swedish_ci; run ALTER TABLE .old. FORCE .*status,OK$' \
	'CHECK TABLE says so'
is "$(m main -e "ALTER TABLE old FORCE; INSERT INTO old VALUES ('ar', 1); SELECT w FROM old ORDER BY w")" \
	'ar bo zoo år' 'until FORCE'
is "$(m main -e 'CHECK TABLE old')" main.old,check,status,OK 'which ends the warning'
is "$(m main -e "SELECT old.w FROM old JOIN mixed USING (w) ORDER BY 1")" 'bo zoo år' 'a join of both uses the true weights'
must backup "$WORK/backup.db"
must restore "$WORK/backup.db" -d restored
is "$(m restored -e 'SELECT MAX(w) FROM old; SELECT MAX(w) FROM mixed')" 'år zoo' 'a restore keeps both'
run d sql -d restored -e "INSERT INTO old(w) VALUES ('ÅR')"
like "$err" 'UNIQUE constraint failed' 'for native writes too'

like "$(m main --show-warnings -e 'CREATE PROCEDURE plain() DO 1; CREATE DEFINER = nobody PROCEDURE named() DO 1')" \
	"^Warning .Code 1449.*'nobody'@'%'" 'a definer without an account gives a warning'
mariadb-dump "${login[@]}" --routines main >"$WORK/dump.sql"
must config set mysql_compat=8.4
has_compat() { m main -e 'SHOW CREATE TABLE old' | grep -q ' int DEFAULT'; }
wait_for 60 has_compat
is "$(m -e 'CREATE DATABASE loaded')$(m loaded <"$WORK/dump.sql")" '' 'a dump is loaded under mysql_compat'
for db in main loaded; do
	is "$(m $db -e "$ROUTINES")" 'mixed,INVOKER named,DEFINER old,INVOKER plain,INVOKER' \
		"$db: routines without a definer keep their caller's privileges"
done

is "$(/usr/bin/python3 "$CLIENTS/recorded.py" $((base + 3)) "$CLIENTS/definitions.txt" 2>&1 |
	diff "$CLIENTS/definitions.txt" -)" '' "definitions are shown as MySQL's"
is "$(/usr/bin/python3 -B "$CLIENTS/collations.py" "$CLIENTS/collations.txt" $((base + 3)) 2>&1 |
	diff "$CLIENTS/collations.txt" -)" '' 'collations sort, group and match as on their servers'
like "$(m main --show-warnings -e 'CREATE TABLE p (a INT, b INT) PARTITION BY HASH (a); ALTER TABLE p DROP a;
	SHOW CREATE TABLE p')" 'was removed from the definition.*COLLATE=[a-z0-9_]*$' 'partitions go with their column'
for statement in {'SELECT * FROM','DELETE FROM','DELETE kept FROM old,'}' kept PARTITION (p0)' \
	{UPDATE,'UPDATE old,',INSERT,REPLACE}' kept PARTITION (p0) SET u = NULL' \
	"LOAD DATA LOCAL INFILE '$WORK/dump.sql' INTO TABLE kept PARTITION (p0)" \
	'CREATE TRIGGER g AFTER DELETE ON old FOR EACH ROW DELETE FROM kept PARTITION (p0)'; do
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
can_log_in() { [ "$(ann 'SELECT COUNT(*) FROM old')" = 4 ]; }
wait_for 60 can_log_in
for object in 'VIEW v AS SELECT 1' 'PROCEDURE p() DO 1' 'TRIGGER g BEFORE INSERT ON old FOR EACH ROW SET NEW.n = 1'; do
	like "$(ann "CREATE DEFINER = ann@localhost $object")" 'ERROR 1227' "${object%% *}: she cannot name another account"
	is "$(ann "CREATE DEFINER = ann $object")" '' 'but her own'
done
verify_ok 'the nodes hold the same'
finish

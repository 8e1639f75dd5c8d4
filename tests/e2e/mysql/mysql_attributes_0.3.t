#!/bin/bash
# The collations and routines that release 0.3.0 has stored keep their meaning, during an upgrade and after it.
# Needs: long mariadb 0.3.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.3.0) || give_up 'release 0.3.0 is built'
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

mariadb-dump "${login[@]}" --routines main >"$WORK/dump.sql"
must config set mysql_compat=8.4
has_compat() { m main -e 'SHOW CREATE TABLE old' | grep -q ' int DEFAULT'; }
wait_for 60 has_compat
is "$(m -e 'CREATE DATABASE loaded')$(m loaded <"$WORK/dump.sql")" '' 'a dump is loaded under mysql_compat'
for db in main loaded; do
	is "$(m $db -e "$ROUTINES")" 'mixed,INVOKER old,INVOKER' \
		"$db: routines without a definer keep their caller's privileges"
done

verify_ok 'the nodes hold the same'
finish

#!/bin/bash
# From release 0.1.0 to this version, one node after the other, with clients that write all the
# while. Afterwards, a node of that release is kept out.
# Needs: mariadb 0.1.0 e2e/files_client
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.1.0) || give_up 'release 0.1.0 is built'
NEW=$(dirname "$DROVERD")

# Agents that are started from now on are of this version.
version() { # DIRECTORY
	export DROVER_AGENT=$1/droverd
}

upgraded() { # NODE
	version "$NEW"
	run_is 0 "node $1 is upgraded" d restart "$1" --yes
	holds 'and all are well' wait_health healthy
}

RISEN='feature level [0-9]+ now'
nobody_has_risen() {
	! grep -Eqs -- "$RISEN" "$C"/node?/droverd.log
}

# --- writers, who note what was acknowledged ---

writer() { # NUMBER
	local i
	for ((i = $1; ; i += 2)); do
		"$DROVER" -c "$C/cluster.ini" sql -e "INSERT INTO w VALUES($i)" >/dev/null 2>&1 &&
			echo "$i" >>"$WORK/written$1"
		sleep 0.1
	done
}

all_written() {
	local list
	list=$(cat "$WORK"/written[12] | paste -sd,)
	sql "SELECT count(*) = $(cat "$WORK"/written[12] | wc -l) FROM w WHERE x IN ($list)" &&
		[ "$value" = 1 ]
}

# --- the upgrade ---

version "$OLD"
STATISTICS=yes start_cluster c --nodes 3 --replicas 1
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
must_write 'CREATE TABLE w(x INTEGER PRIMARY KEY)'
must_write "INSERT INTO t WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
	WHERE i < 2000) SELECT i, hex(randomblob(50)) FROM n"
background writer 1
background writer 2
upgraded 3
verify_ok 'old and new nodes hold the same'

# A client of MySQL's at the new node, while an old one leads.
is "$(mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 11)) -u root -N main -e "
	CREATE TABLE m (id INT AUTO_INCREMENT PRIMARY KEY, k VARCHAR(9) UNIQUE, n DECIMAL(6, 2), t DATETIME);
	INSERT INTO m (k, n, t) VALUES ('a', 1, NOW()), ('b', 2, '2024-01-31');
	INSERT INTO m (k, n) VALUES ('a', 5) ON DUPLICATE KEY UPDATE n = n + VALUES(n), k = CONCAT(k, '!');
	UPDATE m SET t = t + INTERVAL 1 DAY WHERE k = 'b'; SELECT id, k, n, DATE(t) > '2024' FROM m" 2>&1)" \
	$'1\ta!\t6.00\t1\n2\tb\t2.00\t1' 'old nodes understand what a new one makes of MySQL'\''s SQL'
is "$(mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 11)) -u root -N main -e "
	INSERT IGNORE INTO m (k) VALUES ('b'), ('c'), ('b');
	INSERT INTO m (k, n) VALUES ('c', 1), ('d', 2) ON DUPLICATE KEY UPDATE n = VALUES(n);
	UPDATE m SET id = id + 10 ORDER BY id DESC;
	DROP TABLE IF EXISTS one, two; CREATE TABLE IF NOT EXISTS m (id INT);
	CREATE TABLE one (a INT, b INT, t TIMESTAMP DEFAULT NOW() ON UPDATE NOW());
	ALTER TABLE one DROP COLUMN b; DROP TABLE one; SELECT k, n FROM m WHERE id > 12 ORDER BY k" 2>&1)" \
	$'c\t1.00\nd\t2.00' 'also where rows may stay out, or move'
is "$(mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 11)) -u root -N main -e "
	SHOW DATABASES; SHOW FULL TABLES LIKE 'm'; SHOW COLUMNS FROM m LIKE 'k'" 2>&1)" \
	$'main\nm\tBASE TABLE\nk\tvarchar(9)\tYES\tUNI\tNULL\t' \
	'and what there is can be listed'

term_of_1() {
	run d status -o json
	j '$G{1}{term}'
}
run_is 0 'the new node is stopped' d stop 3 --yes
rm -rf "$C/node3/data"
before=$(term_of_1)
run_is 0 'and comes back with an empty directory among old ones' d start 3
holds 'and all are well' wait_health healthy
holds 'it has every row' until_true 60 sql_gives 2000 'SELECT count(*) FROM t' 3 --read stale
verify_ok 'old and new nodes hold the same'
is "$(term_of_1)" "$before" 'without an election'

upgraded 4
upgraded 2
verify_ok 'old and new nodes hold the same'
holds 'while one is old nothing new is written' nobody_has_risen
must_write 'CREATE NAMESPACE files'
run "$(dirname "$DROVERD")/e2e/files_client" "$C/cluster.ini" files format
like "$err" 'n1 runs an older version|syntax error' 'nor are there file systems'
upgraded 1
for n in 1 2 3 4; do
	holds "node $n hears that all are new" until_true 60 log_has $n "$RISEN"
done
run_is 0 'now there may be file systems' "$(dirname "$DROVERD")/e2e/files_client" "$C/cluster.ini" files format
kill "${children[@]}"
wait "${children[@]}" 2>/dev/null
children=()
holds 'nothing that was acknowledged is lost' until_true 60 all_written
verify_ok 'all hold the same'

# --- an old one comes back ---

version "$OLD"
run d restart 3 --yes
holds 'an old program is kept out' until_true 60 log_has "$(leader)" 'n3 is excluded.*drover upgrade n3'
run d status -o json
before=$(j '$G{3}{term} . " " . $G{3}{last_index}')
write_after_fault "UPDATE t SET v = 'new' WHERE x = 7"
run d status -o json
is "$(j '$G{3}{term} . " " . $G{3}{last_index}')" "$before" 'and nothing changes there'
run d restart 4 --yes
holds 'as is an old replica' until_true 60 log_has 4 'excluded.*install drover'
run d member token
printf '%s\n' "$out" >"$WORK/token"
run timeout 60 "$OLD/droverd" --join 127.0.0.1:$((base + 1)) --token "$WORK/token" \
	--dir "$WORK/other" --peer 127.0.0.1:$((base + 30)) --rpc 127.0.0.1:$((base + 31))
like "$err" 'requires drover .* or later; upgrade the node' 'an old program cannot join'
must member list -o json
unlike "$out" "$((base + 30))" 'and is no member'
version "$NEW"
run_is 0 'both are upgraded again' d restart 3 4 --yes
holds 'and all are well' wait_health healthy
verify_ok 'all hold the same again'

finish

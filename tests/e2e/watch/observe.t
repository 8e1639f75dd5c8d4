#!/bin/bash
# drover top, data and search, against what the test ran, count(*) and dbstat, and the change feed.
# Needs: mariadb curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
RANDOM=${SEED:=$DEFAULT_SEED}
diag "SEED=$SEED"

my() { # NODE SQL [ARGUMENT...]
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N --force "${@:3}" <<<"$2"
}
tsv() { # SQL [ARGUMENT...]
	d sql -o tsv -e "$@" | tail -n +2
}

start_cluster c --nodes 3 --shards 2
my 1 'CREATE DATABASE shop; USE shop; CREATE TABLE t(id INT PRIMARY KEY, v TEXT, k INT, KEY by_k(k))'
must_write 'CREATE TABLE w(k TEXT PRIMARY KEY, v) WITHOUT ROWID; CREATE TABLE r(id INTEGER PRIMARY KEY, v)'

# --- sizes ---
for round in 1 2 3; do
	must_write "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < $((RANDOM % 900 + 100)))
		INSERT INTO w SELECT '$round-' || i, zeroblob(i * $RANDOM % 1500) FROM c"
	must_write "INSERT INTO r(v) SELECT zeroblob(length(v) * 4) FROM w WHERE length(v) % 7 = $round"
	for table in w r; do
		got=$(my $round "DELETE FROM main.$table WHERE length(v) % 5 = $round;
			SELECT table_rows, data_length FROM information_schema.tables WHERE table_name = '$table'" shop)
		is "$got" "$(tsv "SELECT count(*), (SELECT sum(pgsize) FROM dbstat WHERE name = '$table') FROM $table")" \
			"information_schema has the rows and bytes of $table, from another database"
	done
done
run d data -o json
is "$(j 'join "\t", map { @$_{"rows", "bytes"} } grep { $_->{name} eq "main.r" } @{$_->{objects}}')" "$got" \
	'drover data has the same'
is "$(my 2 'SELECT count(*) > 10 FROM dbstat' main)" 1 'dbstat can be counted'
holds 'without time, the size is extrapolated' sql_gives 1 "SELECT s ->> 2 = 0 AND s ->> 0 BETWEEN n / 2 AND n * 2
	FROM (SELECT drover_size('w', 0) AS s, count(*) AS n FROM w)"
my 1 "INSERT INTO t VALUES(0, '', 0)" shop
is "$(my 1 'SHOW TABLE STATUS' shop | cut -f 1,5,7,9)" $'t\t1\t4096\t4096' 'SHOW TABLE STATUS includes indexes'

# --- searching the WAL ---
for ((i = 0; i < 150; i++)); do
	key=$((9000 + RANDOM % 6))
	case $((RANDOM % 3)) in
	0) echo "INSERT OR IGNORE INTO r VALUES($key, $i);" ;;
	1) echo "UPDATE r SET v = $i WHERE id = $key;" ;;
	2) echo "DELETE FROM r WHERE id = $key;" ;;
	esac
done >"$WORK/changes.sql"
must sql -f "$WORK/changes.sql"
d wal leader -d main -t r --from 1 -o tsv >"$WORK/feed"
for op in insert update delete; do
	key=$((9000 + RANDOM % 6)) limit=$((1 + RANDOM % 9))
	run d search -o tsv wal table:main.r key:$key op:$op limit:$limit
	is "$(tail -n +2 <<<"$out" | cut -f 3)" "$(grep -P "\t$op\t.*?:$key}\t" "$WORK/feed" | tail -n $limit | cut -f 1)" \
		"the last $limit times $op of key $key are those of the change feed"
done
must_write 'INSERT INTO r(id) VALUES(9101), (9102), (9103)'
is "$(d search -o tsv wal table:r limit:2 2>/dev/null | cut -f 6 | tr -dc '0-9')" 91029103 \
	'of one entry, the last changes are shown'
run d search wal table:r until:2001-01-01
like "$out" '^0 matches in [0-9]+ entries back to 2.*all there are' 'a search says how far it looked'
run_is 3 'a search that cannot read a log is incomplete' d search logs node:n9
unlike "$out" 'all there are' 'and does not claim otherwise'
run_is 2 'a misspelt term is refused' d search wal tabel:r

# --- statements ---
must_write "CREATE USER ann PASSWORD 'hunter2' ROLE none"
must_write "CREATE USER root PASSWORD 'hunter3' ROLE admin"
must user grant ann shop writer
for node in 1 2 3; do
	wait_for 40 my $node 'DO 1' -u ann -phunter2 shop 2>/dev/null
	my $node "insert into t values ($node, \"private\", -1), (1$node, 'it\\'s private', NULL) /* private */;
		insert  into t values (0, 'private', 0); SELECT v FROM t WHERE id IN ($(seq -s , $node))" \
		-u ann -phunter2 --comments shop >/dev/null 2>&1
	curl -sS -u ann:hunter2 -H 'Content-Type: application/json' "http://127.0.0.1:$((base + 4 * node - 2))/v1/api/sql" \
		-d "{\"namespace_id\":\"shop\",\"sql\":\"DELETE FROM t WHERE id = 1$node\"}" >/dev/null
done
is "$(tsv "SELECT user, protocol, statement, calls, rows, errors FROM system.statements
	WHERE statement LIKE '% t %' AND user <> 'root' ORDER BY statement")" \
	"ann	http	DELETE FROM t WHERE id = ?	3	3	0
ann	mysql	SELECT v FROM t WHERE id IN (...)	3	6	0
ann	mysql	insert into t values (...)	6	6	3" 'statements are counted once, as sent and under their user, from all nodes'
must top -n 1000
unlike "$out" 'hunter|private' 'literals, comments and passwords are removed'
run d top --plan "$(awk '/SELECT v FROM t WHERE id IN/ { print $1 }' <<<"$out")"
like "$out" '^SEARCH t USING' 'a MySQL statement has a plan'
is "$(my 1 'SELECT DISTINCT user FROM system.statements; SELECT DISTINCT namespace FROM system.table_sizes' \
	-u ann -phunter2 shop)" $'ann\nshop' 'other users see only their own statements and namespaces'
run d search wal table:users
like "$out" 'name=ann.*secret=\(hidden\)' 'password hashes are not shown by search'
run d wal leader -g 0 -t users --from 1
like "$out" "ann.*secret='\(hidden\)'" 'nor by wal'

counts_nothing() {
	must top reset
	sql 'SELECT 1' && sql_gives 0 'SELECT count(*) FROM system.statements'
}
must config set statement_stats no
holds 'the statistics can be reset and turned off' until_true 40 counts_nothing
must kill n3 --yes
run_is 3 'top says when a node is missing' d top
like "$err" 'statements of n3 are missing' 'and which'
finish

#!/bin/bash
# An import follows what a binary log can tell, and stops with the reason at everything else.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

start_server --local-infile=1
start_mysql_cluster 1
must_on_server 'CREATE DATABASE other; CREATE TABLE other.t(i INT); CREATE TABLE other.m(v TEXT) ENGINE=MyISAM'

copy_again() { # [SQL]: runs before the copy
	must_on_server "DROP DATABASE IF EXISTS shop; CREATE DATABASE shop; USE shop;
		CREATE TABLE t(i INT PRIMARY KEY, v TEXT); INSERT INTO t VALUES(1, 'a'); ${1:-}"
	must import "$URL/shop" --restart
}

follows() { # NAME SQL [QUERY]
	local query=${3:-SELECT * FROM t ORDER BY i}
	must_on_server "$2" shop
	run d import "$URL/shop"
	if [ "$code" = 0 ]; then is "$(on_cluster "$query" shop)" "$(on_server "$query" shop)" "$1"; else fail "$1" "$err"; fi
}

has_stopped() { # NAME REASON
	run d import "$URL/shop"
	like "$code ${err//$'\n'/ }" "^8 .*binary log [0-9]+ at [0-9]+: .*$2.*--restart" "it stops at $1"
}

stops() { # NAME REASON SQL
	copy_again
	must_on_server "$3" shop --local-infile
	has_stopped "$1" "$2"
}

last_log() { echo "$SERVER_DIR/data/$(tail -n 1 "$SERVER_DIR/data/binlog.index")"; }
prepare() { echo "XA START 'x'; INSERT INTO $1(i) VALUES(9); XA END 'x'; XA PREPARE 'x'"; }
commit_prepared() { wait_for 30 server_gives '' "XA COMMIT 'x'"; } # once its session has ended
is_purged() { on_server "PURGE BINARY LOGS TO '$(basename "$(last_log)")'" >/dev/null && [ ! -e "$1" ]; }
purge() {
	local log
	log=$(last_log)
	must_on_server 'FLUSH BINARY LOGS'
	wait_for 60 is_purged "$log"
}
statement='SET binlog_format = STATEMENT;'

# --- what is followed ---

copy_again
follows 'files with and without checksums' "SET GLOBAL binlog_checksum = NONE; INSERT INTO t VALUES(2, 'b');
	SET GLOBAL binlog_checksum = CRC32; INSERT INTO t VALUES(3, 'c')"
follows 'a row of several packets' "INSERT INTO t VALUES(4, 'd'); CREATE TABLE other.large(v LONGTEXT);
	INSERT INTO other.large VALUES(REPEAT('x', 17000000)); INSERT INTO t VALUES(5, 'e')"
follows 'statements and XA in another database' "DELETE FROM t WHERE i = 2; USE other; $statement
	INSERT INTO t VALUES(RAND()); SET binlog_format = ROW; $(prepare t)"
follows 'a rotation' 'FLUSH BINARY LOGS; DELETE FROM t WHERE i = 3'
commit_prepared
follows 'the commit of XA that an earlier file prepares' 'DELETE FROM t WHERE i = 4'
follows 'a DROP in two databases' 'CREATE TABLE u(i INT); DROP TABLE other.large, u' 'SHOW TABLES LIKE "u"'
follows 'executable comments' "/*!50001 CREATE TABLE x(a CHAR(9) DEFAULT '/*!50001') */; /*M! ALTER TABLE x ADD b INT */;
	ALTER TABLE x ADD c INT /*M!100100 , ADD d INT */ /*!80000 , ADD e INT */ /*M!999999 , ADD f INT */ /*!99999 , ADD g INT */;
	INSERT INTO x VALUES()" 'SELECT * FROM x'
follows 'character sets' "CREATE TABLE c(a VARCHAR(9) CHARSET latin1, b TEXT CHARSET sjis, c CHAR(3) CHARSET ujis,
	d CHAR(3) CHARSET utf32); INSERT INTO c VALUES(x'8081e9', x'955c5c815f', x'8fb0a1a4a2', '😀')" 'SELECT * FROM c'
if [ "$SERVER" = mariadb ]; then
	follows 'an ALTER in two phases' 'SET binlog_alter_two_phase = 1; ALTER TABLE t ADD w INT, ALGORITHM = COPY'
	follows "MariaDB's own types, and old times" "SET GLOBAL mysql56_temporal_format = 0;
		CREATE TABLE o(a TIME, b DATETIME, c TIMESTAMP NULL, d UUID, e INET4, f INET6, g JSON);
		INSERT INTO o VALUES('-100:02:03', NOW(), NOW(), UUID(), '10.0.0.0', '1::', '[1]')" \
		'SELECT a, b, UNIX_TIMESTAMP(c), d, e, f, g FROM o'
	stops 'an old time with a fraction' 'ALTER TABLE ... FORCE' 'CREATE TABLE o(a TIME(2)); INSERT INTO o VALUES(1);
		SET GLOBAL mysql56_temporal_format = 1'
fi

# --- statements and rows ---

echo 7 >"$WORK/rows"
stops 'a statement' 'logged as a statement' "$statement USE other; DELETE FROM shop.t"
stops 'LOAD DATA' 'logged as a statement' "$statement LOAD DATA LOCAL INFILE '$WORK/rows' INTO TABLE t(i)"
stops 'CREATE TABLE with a query' 'logged as a statement' "$statement CREATE TABLE u SELECT 1"
must_on_server 'CREATE FUNCTION other.f() RETURNS INT BEGIN DELETE FROM shop.t; RETURN 1; END' --delimiter=//
stops "another database's function" 'logged as a statement' "$statement USE other; SELECT f()"
stops 'a temporary table that hides another' 'temporary table' "$statement CREATE TEMPORARY TABLE t(i INT); TRUNCATE t"
stops 'a minimal row' binlog_row_image 'SET binlog_row_image = MINIMAL; DELETE FROM t'
stops 'a row without its blob' binlog_row_image 'SET binlog_row_image = NOBLOB; UPDATE t SET i = 2'
stops 'an unlogged column' '3 columns in the log' 'SET sql_log_bin = 0; ALTER TABLE t ADD w INT; SET sql_log_bin = 1; DELETE FROM t'
stops 'an unlogged type' 'column i is int' 'SET sql_log_bin = 0; ALTER TABLE t MODIFY i FLOAT; SET sql_log_bin = 1; DELETE FROM t'
stops 'an unassigned character' 'Unicode equivalent' "CREATE TABLE u(v TEXT CHARSET cp1250); INSERT INTO u VALUES(x'81')"
stops 'a table that leaves' 'another database' 'RENAME TABLE t TO other.moved'
stops 'an exchanged partition' 'rows that are not logged' 'CREATE TABLE other.p LIKE t;
	ALTER TABLE other.p PARTITION BY HASH(i); ALTER TABLE other.p EXCHANGE PARTITION p0 WITH TABLE t'
stops 'DROP DATABASE' 'was dropped' 'DROP DATABASE shop; CREATE DATABASE shop'
stops XA 'XA transactions' "$(prepare t); XA COMMIT 'x'"

copy_again "$(prepare t)"
commit_prepared
has_stopped 'XA that was prepared before the copy' 'XA transactions'

copy_again
must_on_server 'SET GLOBAL binlog_stmt_cache_size = 4096, GLOBAL max_binlog_stmt_cache_size = 4096'
on_server "INSERT INTO other.m VALUES(REPEAT('x', 60000)), (REPEAT('y', 60000))" >/dev/null
must_on_server 'SET GLOBAL max_binlog_stmt_cache_size = DEFAULT'
has_stopped 'an incident' 'changes are missing'

# --- the log's files ---

copy_again
must_on_server 'DELETE FROM shop.t'
printf damage | dd of="$(last_log)" bs=1 seek=$(($(stat -c %s "$(last_log)") - 10)) conv=notrunc status=none
has_stopped 'a damaged event' 'wrong checksum'
purge
has_stopped 'a purged log' purged

# The crash leaves a transaction's first rows and half an event. The server does not keep these rows.
copy_again
must_on_server "BEGIN; INSERT INTO t VALUES(2, 'b'); INSERT INTO t VALUES(3, REPEAT('c', 900)); COMMIT;
	SET sql_log_bin = 0; DELETE FROM t WHERE i > 1; FLUSH ENGINE LOGS" shop
kill_server
truncate -s -500 "$(last_log)"
revive_server
follows 'a transaction that a crash has cut off' "INSERT INTO t VALUES(4, 'd')"
kill_server
truncate -s -10 "$(last_log)"
revive_server
has_stopped 'a log that has lost applied changes' 'lost its end'

reset='RESET MASTER'
[ "$SERVER" != mysql ] || reset='RESET BINARY LOGS AND GTIDS'
copy_again "$reset"
wait_for 30 server_gives 1 "SELECT UNIX_TIMESTAMP() > $(date +%s)"
must_on_server "$reset; DELETE FROM shop.t"
has_stopped 'a log that was reset' 'reset or replaced'

finish

#!/bin/bash
# The fallback to SQLite and the default collation, without and with mysql_defaults, and the variables,
# tables and statements that tools need. mysql_programs.t runs the tools themselves.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1
wait_for 60 log_has 1 'feature level [3-9]'
login=(--no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root --default-character-set=utf8mb4)
m() { # SQL [FLAG...]
	mariadb "${login[@]}" -N -n -f --show-warnings -D main "${@:2}" <<<"$1" 2>&1 |
		sed '/^--------------$/,/^$/d' | tr '\t\n' '  ' | sed 's/ $//'
}
gives() { # SQL REGEX [FLAG...]
	like "$(m "$1" "${@:3}")" "^$2\$" "$mode: ${1%%$'\n'*}"
}
own_statements() {
	gives "CREATE NAMESPACE n; DROP NAMESPACE n; CREATE USER u PASSWORD 'u-pass-12'; GRANT SELECT ON main.* TO u;
		DROP USER u; SELECT count(*) FROM system.cluster; CREATE TABLE mine (a INT) WITH (TYPE = 'USER');
		INSERT INTO mine VALUES (1); DROP TABLE mine" 1
	gives "SET sql_mode = SQLITE; $glob" 1
	gives "XA START 'a'" "ERROR 1235.*'XA'"
	gives 'CREATE DEFINER = root EVENT e ON SCHEDULE EVERY 1 MICROSECOND DO SELECT 1' "ERROR 1235.*microseconds"
	gives 'SELECT ST_Area(1)' 'ERROR 1235.*ST_Area.*'
}
glob="SELECT 'a' GLOB 'a*';"
literals="SELECT 'a' = 'A', 1 || 0;"

mode='released defaults'
gives "$glob $glob $glob $glob" "(1 Warning .Code 1064.: Executed with SQLite's rules[^*]*near ''a\*'' at line 1 ?){4}"
gives 'SELECT 1 FROM sqlite_schema LIMIT 0' "Warning .Code 1235.*'sqlite_schema'.*"
gives "SELECT 'a' = 'A' COLLATE NOCASE" '1 Warning .Code 1273.*NOCASE.*'
gives 'SELEC 1; SHOW COUNT(*) WARNINGS' 'ERROR 1064.* line 1 1' --skip-show-warnings
gives 'DELIMITER //
	BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR SQLWARNING SELECT 2; SELECT 0 FROM sqlite_schema LIMIT 0; SELECT 1; END' \
	1 --skip-show-warnings
gives "$literals $literals $literals" '0 10 0 10 0 10'
gives 'CREATE DATABASE old' 'Note .*case-sensitively.*'
gives "CREATE DATABASE named COLLATE latin1_bin; ALTER DATABASE named COMMENT 'x'; USE named;
	SELECT @@collation_database; SHOW VARIABLES LIKE 'character_set_d%'" 'latin1_bin character_set_database latin1'
gives 'CREATE TABLE old.earlier (a TEXT, b TEXT CHARSET utf8mb4, p POINT)' ''
own_statements

mode=mysql_defaults
must config set mysql_defaults=yes
has_defaults() { [ "$(m 'SELECT @@collation_server')" = utf8mb4_0900_ai_ci ]; }
wait_for 60 has_defaults
gives "$glob" 'ERROR 1064.*'
gives 'SELECT 1 FROM sqlite_schema' "ERROR 1235.*'sqlite_schema'.*"
gives 'SELECT missing(1)' 'ERROR 1305.*missing.*'
gives 'CREATE TABLE bad (a TEXT PRIMARY KEY)' 'ERROR 1170.*'
gives 'CREATE TABLE bad (t TEXT, FULLTEXT (t) WITH PARSER ngram)' 'ERROR 1235.*parser.*'
gives "$literals SET NAMES utf8mb4; $literals SET NAMES utf8mb4 COLLATE utf8mb4_bin; $literals" '1 1 1 1 0 1'
gives "SET sql_mode = ''; SET sql_mode = DEFAULT, collation_connection = DEFAULT; SELECT @@sql_mode, 'a' = 'A'" \
	'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION 1'
gives 'CREATE DATABASE app; SHOW CREATE DATABASE app' 'app .*utf8mb4_0900_ai_ci ../?'
is "$(/usr/bin/python3 -c "import pymysql
pymysql.charset.charset_by_name('utf8mb4').id = 46
pymysql.Connection.set_character_set = lambda *_: None  # from 1.1 on, it follows the login with SET NAMES
c = pymysql.connect(host='127.0.0.1', port=$((base + 3)), user='root').cursor()
print(c.execute('SELECT 1 WHERE %s = %s', ('a', 'A')))")" 0 'the collation of the login applies to literals'
collations() { # SQL TABLE COLLATIONS
	gives "$1; SELECT substr(collation_name, 9) FROM information_schema.columns
		WHERE table_name = '$2' AND collation_name IS NOT NULL" "$3"
}
collations 'ALTER TABLE old.earlier ADD c TEXT' earlier 'bin general_ci bin'
collations 'CREATE TABLE old.later (a TEXT)' later 0900_ai_ci
collations 'CREATE TABLE named.sets (a TEXT, b TEXT CHARSET utf8mb4, c TEXT CHARSET utf8mb4 BINARY,
	d TEXT CHARSET utf8mb4 NOT NULL COLLATE utf8mb4_bin) CHARSET utf8mb4' sets '0900_ai_ci 0900_ai_ci bin bin'
collations 'ALTER TABLE old.earlier CONVERT TO CHARACTER SET utf8mb4' earlier '(0900_ai_ci ?){3}'
own_statements

mode=tools
gives 'SELECT @@port, @@server_id, @@max_connections, length(@@socket), is_uuid(@@server_uuid)' "$((base + 3)) 1 4096 0 1"
gives "SET @@GLOBAL.GTID_PURGED = /*!80000 '+'*/ ''; SET GLOBAL innodb_stats_persistent = 0" ''
gives 'SET cte_max_recursion_depth = 5; SELECT @@cte_max_recursion_depth' 5
gives "SHOW STATUS LIKE 'Open%'" 'Open_tables [1-9][0-9]* Opened_tables [1-9][0-9]*'
background mariadb "${login[@]}" -e 'DO SLEEP(60)'
two_run() { [ "$(m "SHOW STATUS LIKE 'Threads_running'")" = 'Threads_running 2' ]; }
holds 'Threads_running counts other sessions' until_true 30 two_run
gives "CREATE TABLE q (id INT, \`key\` INT COMMENT '\`a\`'); SET sql_quote_show_create = 0; SHOW CREATE TABLE q" \
	"q CREATE TABLE q .* id int.* \`key\` int.*'\`a\`'.*"
long=$(printf 't%.0s' {1..64})
gives "CREATE TEMPORARY TABLE $long (a INT AUTO_INCREMENT KEY, b CHAR(9) UNIQUE, CHECK (a > 0));
	INSERT INTO $long (b) VALUES ('x'); ALTER TABLE $long ADD c INT FIRST; ALTER TABLE $long RENAME ${long/t/u};
	SELECT a FROM ${long/t/u} WHERE b = 'X'; DROP TABLE ${long/t/u}" 1
gives "CREATE TEMPORARY TABLE ${long}t (a INT)" 'ERROR 1059.*'

keys='ALTER TABLE tree ADD PRIMARY KEY IF NOT EXISTS (id), ADD KEY IF NOT EXISTS (up),
	ADD CONSTRAINT f FOREIGN KEY IF NOT EXISTS (up) REFERENCES tree (id), ADD CONSTRAINT IF NOT EXISTS c CHECK (up > 0);'
once=$(m "CREATE TABLE tree (id INT, up INT); $keys SHOW CREATE TABLE tree")
is "$(m "$keys SHOW CREATE TABLE tree" --skip-show-warnings)" "$once" 'IF NOT EXISTS skips every kind of key'
gives 'INSERT INTO tree VALUES (1, 1); ALTER TABLE tree RENAME COLUMN id TO id2;
	ALTER TABLE tree CHANGE id2 id3 INT AFTER up; INSERT INTO tree VALUES (1, 2)' ''
gives 'INSERT INTO tree VALUES (9, 3)' 'ERROR 1452.*id3.*'
gives 'SELECT max(id3) AS id3 FROM tree GROUP BY up ORDER BY max(id3)' 2

gives "CREATE USER ann PASSWORD 'ann-pass-1' ROLE none; GRANT ALL ON app.* TO ann; CREATE PROCEDURE app.p() SELECT 1;
	CREATE USER bob PASSWORD 'bob-pass-1' ROLE admin; CREATE TABLE app.t (a INT)" ''
ann=(-u ann -pann-pass-1)
gives "SELECT user.User, Host, Super_priv FROM mysql.user WHERE User IN ('ann', 'bob') ORDER BY 1" 'ann % N bob % Y'
gives 'SELECT User FROM mysql.user' ann "${ann[@]}" -D app
gives "SELECT DATABASE(), count(*) FROM user WHERE User = 'ann'; SHOW TABLES LIKE 'u%'; CREATE DATABASE made" 'mysql 1 user' -D mysql
gives 'SELECT * FROM mysql.proc' 'ERROR 1146.*'
gives 'CREATE TABLE stray (a INT)' 'ERROR 1049.*' -D mysql
gives 'CREATE DATABASE mysql; CREATE TABLE mysql.user (a INT); SELECT count(a) FROM mysql.user' 0
gives 'SELECT table_schema, table_name FROM information_schema.tables' 'app t' "${ann[@]}" -D app
dump() { mariadb-dump "${login[@]}" "$@" --routines app 2>&1 | tr '\n' ' '; }
like "$(dump "${ann[@]}")" 'PROCEDURE.*Dump completed' 'a confined user dumps routines'
m "$(printf 'CREATE NAMESPACE d%d;' {1..48})"
like "$(dump)" 'PROCEDURE.*Dump completed' 'routines are dumped among many databases'
like_without "$(dump)" 'Dump completed' 'ALTER DATABASE' "the dump keeps the database's collation"
gives "PREPARE s FROM 'SELECT table_name FROM information_schema.tables WHERE table_schema = ?';
	EXECUTE s USING 'app'; EXECUTE s USING 'app'; EXECUTE s USING 'named'" 't t sets'

finish

#!/bin/bash
# --check of drover import and export lists all obstacles at once, and changes neither side.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

start_server --performance-schema=ON
start_mysql_cluster 1
mkdir "$WORK/trial"

check() { # import|export USER DATABASES [FLAG...]; sets found, with a line for each finding
	TMPDIR=$WORK/trial run d "$1" "${URL/root/$2}/$3" --check -o json "${@:4}"
	# shellcheck disable=SC2016 # Perl
	found=$(j 'join "\n", map { "$_->{severity} $_->{subject}: $_->{message} => $_->{advice}" } @{$_->{findings}}')
}
finds() { like "$found" "^$1" "$2"; } # REGEX NAME
follow_advice() { must_on_server "$(sed -n 's/.* => run \(GRANT .*\)/\1;/p' <<<"$found")"; }
both_sides() {
	cat "$SERVER_DIR"/data/binlog.0* | cksum
	on_cluster 'SELECT last_index FROM system.cluster_groups WHERE group_id > 0;
		SELECT * FROM system.namespaces; SELECT * FROM system.users'
}
trial_runs() { grep -qs "$WORK/tria[l]/" /proc/[0-9]*/cmdline; }
trial_is_gone() { ! trial_runs && [ -z "$(ls "$WORK/trial")" ]; }

must_on_server - <<'SQL'
CREATE DATABASE good_db; CREATE DATABASE bad; CREATE DATABASE `a b`; CREATE DATABASE other;
CREATE TABLE other.o(a INT PRIMARY KEY);
USE good_db;
CREATE TABLE t(a INT PRIMARY KEY, b TEXT, c INT);
CREATE VIEW v AS SELECT a FROM t;
CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.c = NEW.a + 1;
DELIMITER //
CREATE PROCEDURE p(n INT, OUT r INT) BEGIN
	DECLARE c INT DEFAULT n + 1;
	DECLARE rest CURSOR FOR SELECT a FROM t WHERE a > n LIMIT n;
	SELECT COUNT(*) INTO r FROM t WHERE a = n;
	IF r = 0 THEN INSERT INTO t(a, c) VALUES(n, c); ELSE UPDATE t SET c = c; END IF;
END//
DELIMITER ;
USE bad; TRUNCATE performance_schema.events_statements_summary_by_digest;
CREATE TABLE t(a INT PRIMARY KEY, b TEXT); CREATE TABLE T(a INT PRIMARY KEY);
CREATE TABLE docs(a INT PRIMARY KEY, b TEXT, j JSON);
CREATE TABLE `no
key`(a INT);
CREATE TABLE old(a INT PRIMARY KEY) ENGINE = MyISAM;
CREATE TABLE parts(a INT PRIMARY KEY) PARTITION BY HASH(a); CREATE TABLE plain(a INT PRIMARY KEY);
CREATE TABLE child(a INT PRIMARY KEY, FOREIGN KEY(a) REFERENCES other.o(a));
CREATE VIEW dependent AS SELECT a FROM child; CREATE VIEW far AS SELECT a FROM other.o;
CREATE TABLE big(a INT PRIMARY KEY, b LONGBLOB); INSERT INTO big VALUES(1, REPEAT('x', 17000000));
CREATE FUNCTION xml(x TEXT) RETURNS TEXT RETURN ExtractValue(x, 'a');
CREATE PROCEDURE reach() INSERT INTO other.o VALUES(1);
CREATE PROCEDURE dynamic() EXECUTE s;
CREATE DEFINER = ghost EVENT nightly ON SCHEDULE EVERY 1 DAY DISABLE DO UPDATE docs SET b = UpdateXML(b, 'a', 'b');
/*M! CREATE SEQUENCE numbers */; /*M! CREATE TABLE history(a INT PRIMARY KEY) WITH SYSTEM VERSIONING */;
SELECT ExtractValue(b, 'hush') FROM docs WHERE a IN (1, 2, 3);
SQL
must_on_server "SELECT $(seq -s , -f 'a AS c%g' 300) FROM docs" bad
must_on_server $'DELETE FROM big WHERE b = _binary \'x\xff\xfey\'' bad

# --- import ---

before=$(both_sides)
check import root good_db --follow --users
is "$code" 0 'a sound database passes'
unlike "$found" '^[a-z]+ (table|view|trigger|procedure|statement|definer) ' 'without findings about its objects'
finds 'note database good_db: there are no statement digests' 'the lack of digests is noted'

must_on_server 'CREATE USER shop@localhost; GRANT SELECT ON good_db.* TO shop@localhost'
check import root good_db
finds 'warning account shop@localhost: .*not through a proxy' 'a local account is reported without --users too'
before=$(both_sides)

check import root bad,a%20b,mysql,missing
is "$code" 8 'errors fail the check'
finds 'error table bad.t: .* => rename it' 'names that differ only in case'
finds 'error table bad.child: .*other databases' 'a foreign key to another database'
like_without "$found" '^note view bad.dependent' '^error view bad.dependent' 'which causes no further error'
finds 'error view bad.far: ' 'a view of another database'
finds 'error table bad.big: it has a row of more than' 'a row that is too large'
finds 'error database a b: ' 'an invalid name'
finds 'error database mysql: ' 'a system database'
finds 'error database missing: it does not exist' 'a missing database'
like_without "$found" '^warning table bad.parts: treated differently' bad.plain 'a warning belongs to its own table'
finds 'warning table bad.old: the engine MyISAM' 'an engine without transactions'
finds 'warning function bad.xml: it will fail.*ExtractValue' 'an expression in a function'
finds 'warning event bad.nightly: it will fail.*UpdateXML' 'a statement in an event'
finds 'warning procedure bad.reach: it uses the database other' 'a routine that leaves its database'
finds 'note procedure bad.dynamic: ' 'dynamic SQL is not passed in silence'
finds 'warning definer ghost@%: ' 'a missing definer'
like_without "$found" '^warning statement SELECT .ExtractValue.*it will fail' hush 'a digest, without its values'
finds 'note database bad: .*truncated: 1,' 'a truncated digest is counted'
unlike "$found" 'statement DELETE' 'a sample with binary data is not taken for a syntax error'
[ "$SERVER" = mariadb ] || finds 'note .*bad.docs.*decimals in JSON' "MySQL's JSON is noted"
[ "$SERVER" != mariadb ] ||
	is "$(grep -Ec '^error table bad.(numbers|history):' <<<"$found")" 2 'a sequence and system versioning'
run_is 8 'an import makes the same check' d import "$URL/bad"
like "$out" '^warning: .*table bad.no\\nkey.*: without a key' 'and prints names without control characters'
is "$(both_sides)" "$before" 'neither side has changed'
holds 'the temporary node is gone' trial_is_gone

# shellcheck disable=SC2016 # for the script
printf '#!/bin/sh\nkill -STOP $PPID\nexec "%s" "$@"\n' "$DROVERD" >"$WORK/pausing-agent"
chmod +x "$WORK/pausing-agent"
DROVER_AGENT=$WORK/pausing-agent TMPDIR=$WORK/trial background "$DROVER" -c "$C/cluster.ini" import "$URL/bad" --check
wait_for 60 trial_runs
{ kill -KILL $! && wait $!; } 2>/dev/null
holds 'also after the command is killed' until_true 60 trial_is_gone
DROVER_AGENT=$WORK/absent check import root good_db
finds 'error this machine: the definitions were not checked' 'without droverd the check does not pass'

must_on_server "CREATE USER mover; CREATE ROLE reading; GRANT SELECT ON \`good%\`.* TO reading; GRANT reading TO mover;
	SET DEFAULT ROLE reading /*M! FOR */ /*!80000 TO */ mover"
check import mover good_db --follow --users
finds 'error .*triggers or events could be left out' 'privileges whose lack hides objects'
finds 'error .*see all routines' 'or routines'
finds 'error .*REPLICATION SLAVE' 'the privilege to follow'
finds 'warning .*GRANT PROCESS' 'and to cut over'
found=${found//\`mover\`@\`%\`/reading} follow_advice
check import mover good_db --follow --users
is "$code" 0 'the advised grants suffice, also through a role'
run_is 0 'and so they do for the import' d import "${URL/root/mover}/good_db" --users --cutover --quiet-time 0 --watch 0
run d export "${URL/root/mover}/good_db"
like "$code: ${out//$'\n'/ }" '^8: .*GRANT .*INSERT' 'a return names the privileges that it needs beyond those'

# --- export ---

must_on_cluster "CREATE DATABASE app; USE app; CREATE TABLE t(a INT PRIMARY KEY, b TEXT); INSERT INTO t VALUES(1, 'x');
	CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.b = 'y'; CREATE FUNCTION f() RETURNS INT RETURN 1;
	CREATE DATABASE own; USE own; CREATE TABLE old(a INT PRIMARY KEY) ENGINE = MyISAM;
	CREATE DEFINER = ghost VIEW v AS SELECT 1"
must_write "CREATE TABLE notes(a) WITH (TYPE = 'USER')" -d own
must_write 'CREATE VIRTUAL TABLE words USING fts5(a); CREATE TABLE loose(a)' -d own
must fs create files --copies 1
must_on_server 'CREATE USER writer; SET GLOBAL read_only = ON, GLOBAL log_bin_trust_function_creators = OFF'
before=$(both_sides)
check export root own,files --follow
finds 'error table own.notes: a per-user table' 'a per-user table cannot be exported'
finds 'error table own.words: a virtual table' 'nor a virtual table'
finds 'error .*files.*: a file system' 'nor a file system'
finds 'error table own.loose: .*FORCE' 'a SQLite table must be converted'
finds 'error table own.old: the engine MyISAM' 'a table without transactions cannot be followed'
finds 'error definer ghost@%: ' 'the server needs the definers'
[ "$SERVER" != mariadb ] || finds 'warning .*utf8mb4_0900_ai_ci becomes' 'a collation that the server lacks'
check export writer app
finds 'error .*while read_only is set' 'a read-only target'
finds 'error function app.f: .*log_bin_trust_function_creators' 'a function that the server would not trust'
is "$(both_sides)" "$before" 'the check of an export changes nothing either'
follow_advice
must_on_server 'SET GLOBAL log_bin_trust_function_creators = ON'
run_is 0 'the export succeeds after the advice is followed' d export "${URL/root/writer}/app"

# --- settings ---

restart_server --binlog-format=MIXED --binlog-row-image=MINIMAL --binlog-ignore-db=other --log-slave-updates=OFF \
	--binlog-expire-logs-seconds=600 --auto-increment-increment=2 --default-time-zone=+02:00
if [ "$SERVER" = mariadb ]; then
	must_on_server "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = $SERVER_PORT"
else
	must_on_server "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = $SERVER_PORT"
fi
start_cluster plain --nodes 1
wait_for 60 log_has 1 'feature level [4-9]'
check import root other,bad --follow
[ "$SERVER" != mariadb ] || finds 'error table bad.history: ' 'system versioning is an error without mysql_compat too'
for setting in binlog_format binlog_row_image binlog_ignore_db log_slave_updates; do
	finds "error .*$setting" "$setting prevents following"
done
for setting in binlog_expire_logs_seconds sync_binlog auto_increment_increment time_zone mysql_compat; do
	finds "warning .*$setting" "$setting gives a warning"
done
check import root other
is "$code" 0 'none of them prevents a copy'

finish

#!/bin/bash
# Names, strings and comments that look like drover's own marks and functions are still the user's.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1 --mysql-defaults
must up --mysql-defaults
m() { # reads statements from its input
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N --comments --force \
		--skip-print-query-on-error main 2>&1 | sed 's/^ERROR \([0-9]*\) [^:]*:/\1/' | paste -s -d '|' | tr '\t' ,
}
has_defaults() { [ "$(m <<<'SELECT @@collation_server')" = utf8mb4_0900_ai_ci ]; }
wait_for 60 has_defaults

is "$(m <<'END'
CREATE TABLE b(a VARCHAR(99));
CREATE TRIGGER b BEFORE INSERT ON b FOR EACH ROW SET NEW.a = '*/ SELECT RAISE(ABORT,';
INSERT INTO b VALUES ('');
SELECT a FROM b;
END
)" '*/ SELECT RAISE(ABORT,' 'a string does not mark a trigger as broken'

is "$(m <<'END'
CREATE TABLE p(id INT PRIMARY KEY);
CREATE TABLE log(a TEXT);
CREATE TABLE `it's`(id INT, FOREIGN KEY (id) REFERENCES p(id) ON DELETE CASCADE);
CREATE TRIGGER gone AFTER DELETE ON `it's` FOR EACH ROW INSERT INTO log VALUES ('');
CREATE TRIGGER other AFTER UPDATE ON p FOR EACH ROW INSERT INTO log VALUES ('my_is_direct(');
INSERT INTO p VALUES (1);
INSERT INTO `it's` VALUES (1);
DELETE FROM p;
SELECT count(*) FROM log;
END
)" 0 'nor does it make cascades fire triggers'

is "$(m <<'END'
CREATE TABLE `o'x`(s VARCHAR(9), UNIQUE `a''b'`(s(3)));
INSERT INTO `o'x` VALUES ('abcd'), ('abce');
END
)" "1062 Duplicate entry 'abc' for key 'a''b''" 'a failed key may have apostrophes in its name'

is "$(m <<<'CREATE TABLE checked(a INT CHECK (a > 0))')" '' 'a table has a check without a trigger'
must_write "CREATE TRIGGER [checked.before insert.touch] AFTER INSERT ON checked
	BEGIN INSERT INTO log VALUES ('fired'); END"
is "$(m <<'END'
ALTER TABLE checked ADD COLUMN b INT;
INSERT INTO checked VALUES (1, 1);
SELECT a FROM log WHERE a > '';
END
)" fired "ALTER TABLE keeps a trigger that has a rule's name"

is "$(m <<'END'
SET sql_mode = '';
CREATE VIEW `/*!50001 CREATE ` AS SELECT 1 || 0 AS a;
CREATE VIEW v AS /*modes 2 collation 46*/ SELECT 1 || 0 AS a;
SELECT * FROM `/*!50001 CREATE `, v;
END
)" 1,1 "a name or comment does not set a view's modes"

is "$(m <<'END'
CREATE TEMPORARY TABLE `my lock`(`0000000000000001` INT, `a *` INT);
SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1;
INSERT INTO p VALUES (2);
SELECT id FROM p;
END
)" 2 "a temporary table's name does not make it a lock"

must_write "CREATE TABLE s(a TEXT, b TEXT DEFAULT 'CHECK( \`a\` IN (1)' /*! CHECK (a = 1) */);
	CREATE INDEX \"s.a.letters\" ON s(lower(a)); CREATE INDEX k ON s(b); CREATE UNIQUE INDEX \"k.prefix\" ON s(upper(a))"
is "$(m <<'END'
SELECT index_name FROM information_schema.statistics WHERE table_name = 's' ORDER BY 1;
SELECT data_type FROM information_schema.columns WHERE table_name = 's' AND column_name = 'a';
SELECT count(*) FROM information_schema.table_constraints WHERE table_name = 's' AND constraint_type = 'CHECK';
END
)" 'a.letters|k|k.prefix|longtext|0' "a SQLite table is described by its own definition"
like "$(m <<<"INSERT INTO s(a) VALUES ('x'), ('X')")" "^1062 .* for key 'k.prefix'$" 'and so is its failed key'

is "$(m <<'END'
CREATE TABLE `d.e`(`f.g` INT, `h, i` INT, j VARCHAR(9), UNIQUE `new.k`(`f.g`, `h, i`), UNIQUE `l.m`(j(2)));
INSERT INTO `d.e` VALUES (1, 2, 'abc');
INSERT INTO `d.e` VALUES (1, 2, 'x');
INSERT INTO `d.e` VALUES (3, 4, 'abd');
END
)" "1062 Duplicate entry '1-2' for key 'new.k'|1062 Duplicate entry 'ab' for key 'l.m'" \
	'error 1062 names keys with dots and commas'

like "$(m <<'END'
CREATE TABLE IF NOT EXISTS u(a VARCHAR(9), b INT, UNIQUE k(a), UNIQUE `k.collated`(b));
END
)" '^1061 ' 'IF NOT EXISTS does not let two keys share an index'

like "$(m <<'END'
CREATE TABLE x(a INT, KEY `y.z`(a));
CREATE TABLE IF NOT EXISTS `x.y`(a INT, UNIQUE z(a));
END
)" '^1061 ' 'nor two tables'

run_is 0 'a system table is found in any case' d sql -e 'SELECT count(*) FROM SysTem.tables'
run_is 0 "and so is a table's type" d sql -e "CREATE TABLE own(a) WITH (Type = 'USER')"

run d sql -e 'CREATE UNIQUE INDEX imitation ON s(lower(b) /*drover adds*/)'
like "$err" 'are reserved' 'the comments of a suspended index are reserved'

is "$(m <<<'CREATE TABLE g(a INT, b INT AS (a DIV 2) STORED)')" '' 'a table has a rule'
run d sql -e 'DROP TRIGGER IF EXISTS main."G.after insert.touch"'
like "$err" 'part of its table' 'a native client cannot drop its trigger'
like "$(curl -s "http://127.0.0.1:$((base + 2))/v1/api/sql" -d '{"sql": "DROP TRIGGER [g.after insert.touch]"}')" \
	'part of its table' 'nor can one over HTTP'
run_is 0 "a user's trigger with such a name can be dropped" d sql -e 'DROP TRIGGER "checked.before insert.touch"'
is "$(m <<<'ALTER TABLE g DROP COLUMN b; INSERT INTO g VALUES (4); SELECT * FROM g')" 4 'ALTER TABLE drops the rule'
finish

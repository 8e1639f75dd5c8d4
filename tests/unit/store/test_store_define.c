/* Definitions that each node carries out itself (agent/store/run/define.h). */
#include "common/mysql/condition.h"
#include "common/proto/record.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#define DEFINE(...) define(g, (const char *const[]){__VA_ARGS__, NULL})

static int set_up(void **state)
{
	struct rig *g = malloc(sizeof *g);

	rig_open(g, NULL);
	*state = g;
	return 0;
}

static int tear_down(void **state)
{
	rig_close(*state);
	free(*state);
	return 0;
}

static int define(struct rig *g, const char *const *texts)
{
	g->sql = (struct sql_request){.mode = SQL_WRITE, .flags = SQL_DEFINE};
	rig_prepare(g, texts);
	int status = rig_execute(g);
	g->sql = (struct sql_request){0};
	return status;
}

static void must(struct rig *g, int status)
{
	if (status)
		fail_msg("statement %u: %s", g->request.statement, g->request.err.text);
}

static void refused(struct rig *g, int status, const char *fragment)
{
	size_t n = g->log_n;

	assert_int_not_equal(status, 0);
	if (!strstr(condition_print(&g->request.err, (char[CONDITION_BYTES_MAX]){0}), fragment))
		fail_msg("'%s' lacks '%s'", g->request.err.text, fragment);
	assert_int_equal(g->log_n, n);
}

static void fill(struct rig *g)
{
	rig_must(g, "CREATE TABLE p(id INTEGER PRIMARY KEY AUTOINCREMENT, a, b TEXT DEFAULT 'x')");
	rig_must(g, "CREATE TABLE c(id INTEGER PRIMARY KEY, p REFERENCES p(id) ON DELETE CASCADE)");
	rig_must(g, "CREATE VIEW v AS SELECT a FROM p");
	rig_must(g, "CREATE TRIGGER t AFTER INSERT ON c BEGIN UPDATE p SET a=a+1; END");
	rig_must(g, "INSERT INTO p(a) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n "
		    "WHERE i<1000) SELECT i FROM n");
	rig_must(g, "DELETE FROM p WHERE id=1000");
	rig_must(g, "INSERT INTO c VALUES(1, 7), (2, 8)");
}

static int rebuild(struct rig *g)
{
	return DEFINE("CREATE TABLE \"new\"(id INTEGER PRIMARY KEY AUTOINCREMENT, a TEXT, n INT)",
		      "INSERT INTO \"new\"(\"id\", a, n) SELECT id, a || '!', my_div(a, 2) FROM p",
		      "UPDATE sqlite_sequence SET seq=2000 WHERE name='new'", "DROP TABLE p",
		      "ALTER TABLE \"new\" RENAME TO p", "CREATE INDEX i ON p(a)",
		      "CREATE TRIGGER u AFTER DELETE ON p BEGIN DELETE FROM c WHERE p=old.id; END",
		      "PRAGMA foreign_key_check(c)");
}

static void a_table_is_rebuilt_by_each_node(void **state)
{
	struct rig *g = *state;

	fill(g);
	must(g, rebuild(g));
	assert_true(g->log[g->log_n - 1].payload.len < 1000);
	rig_same(g);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT count(*) FROM c"), 2);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT a='7!' FROM v WHERE a='7!'"), 1);
	rig_must(g, "INSERT INTO p(a) VALUES('z')");
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT 1"), 1);
	rig_must(g, "DELETE FROM p WHERE id=7");
	rig_same(g);
	assert_int_equal(rig_look(g->leader_dir, RIG_NS, "SELECT max(id) FROM p"), 2001);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT count(*) FROM c"), 1);
	rig_refused(g, "INSERT INTO c VALUES(9, 99999)", ERR_SQL, "FOREIGN KEY");
}

static void a_rewind_and_a_restart_bring_it_back(void **state)
{
	struct rig *g = *state;
	struct err e;

	fill(g);
	assert_int_equal(store_flush(g->leader, 0, &e), 0);
	must(g, rebuild(g));
	rig_must(g, "INSERT INTO p(a) VALUES('z')");
	assert_int_equal(store_rewind(g->leader, &e), 0);
	rig_replay(g, g->leader, store_applied(g->leader) + 1, g->log_n);
	rig_same(g);
	rig_reopen(g, &g->leader, g->leader_dir);
	rig_replay(g, g->leader, 1, g->log_n);
	rig_same(g);
}

static void what_fails_changes_nothing(void **state)
{
	struct rig *g = *state;

	fill(g);
	refused(g,
		DEFINE("CREATE TABLE n(id INTEGER PRIMARY KEY, p REFERENCES p(id))",
		       "INSERT INTO n(id, p) SELECT id, p+5000 FROM c", "DROP TABLE c",
		       "ALTER TABLE n RENAME TO c", "PRAGMA foreign_key_check(c)"),
		"#1452/23000 Cannot add");
	refused(g,
		DEFINE("CREATE TABLE n(id INTEGER PRIMARY KEY, a CHECK(a<500))",
		       "INSERT INTO n(id, a) SELECT id, a FROM p"),
		"CHECK");
	rig_must(g, "INSERT INTO c VALUES(3, 9)");
	rig_same(g);
	assert_int_equal(rig_look(g->leader_dir, RIG_NS, "SELECT count(*) FROM c"), 3);
}

static void only_what_is_the_same_everywhere_is_allowed(void **state)
{
	struct rig *g = *state;

	fill(g);
	rig_must(g, "CREATE TABLE w(a, at DEFAULT CURRENT_TIMESTAMP)");
	refused(g, DEFINE("INSERT INTO w(rowid, a) SELECT id, a FROM p"), "current_timestamp");
	refused(g, DEFINE("INSERT INTO w(rowid, a, at) SELECT id, random(), 1 FROM p"), "random");
	refused(g, DEFINE("INSERT INTO w(rowid, a, at) SELECT id, date(a), 1 FROM p"), "date");
	refused(g, DEFINE("INSERT INTO w(rowid, a, at) SELECT id, uuid(), 1 FROM p"), "uuid");
	refused(g, DEFINE("INSERT INTO w(rowid, a, at) SELECT 1, count(*), 1 FROM p"),
		"aggregates");
	refused(g, DEFINE("INSERT INTO w(a, at) SELECT a, 1 FROM p"), "rowid");
	refused(g, DEFINE("INSERT OR IGNORE INTO w(rowid, a, at) SELECT 1, a, 1 FROM p"), "skip");
	refused(g, DEFINE("CREATE TABLE x AS SELECT * FROM p"), "not allowed in a schema change");
	refused(g, DEFINE("CREATE VIRTUAL TABLE x USING fts5(a)"),
		"not allowed in a schema change");
	refused(g, DEFINE("SELECT * FROM p"), "cannot contain a query");
	refused(g, DEFINE("ANALYZE"), "not allowed in a schema change");
	refused(g, DEFINE("DROP TABLE drover_meta"), "are reserved");
	refused(g, DEFINE("DELETE FROM drover_sessions"), "are reserved");
	refused(g, DEFINE("DELETE FROM sqlite_schema"), "may not be modified");
	rig_refused(g, "UPDATE sqlite_schema SET sql = 'x' WHERE type = 'table' AND name = 'w'",
		    ERR_SQL, "may not be modified");
	must(g, DEFINE("DELETE FROM w", "INSERT INTO w(rowid, a, at) SELECT id, hex(a), 1 FROM p"));
	rig_same(g);
}

#define TEXT(sql) "UPDATE sqlite_schema SET sql = '" sql "' WHERE type = 'table' AND name = 'p'"

static void a_table_gets_another_text(void **state)
{
	struct rig *g = *state;

	rig_must(g, "CREATE TABLE p(id INTEGER PRIMARY KEY, a VARCHAR(10) UNIQUE, b INT NOT NULL)");
	rig_must(g, "INSERT INTO p VALUES(1, 'a', 2)");
	must(g, DEFINE(TEXT("CREATE TABLE p(id INTEGER PRIMARY KEY, a VARCHAR(20) UNIQUE, b INT "
			    "DEFAULT ''5'' /* five */)")));
	rig_must(g, "INSERT INTO p(a) VALUES('b')");
	rig_same(g);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT b FROM p WHERE a='b'"), 5);
	/* A row from before ADD COLUMN keeps the default of that time. */
	rig_must(g, "ALTER TABLE p ADD COLUMN c TEXT DEFAULT 'old'");
	must(g, DEFINE(TEXT("CREATE TABLE p(id INTEGER PRIMARY KEY, a VARCHAR(20) UNIQUE, b INT, "
			    "c TEXT NOT NULL DEFAULT ''new'')")));
	assert_int_equal(rig_look(g->leader_dir, RIG_NS, "SELECT 1"), 1);
	rig_must(g, "INSERT INTO p(a) VALUES('d')");
	rig_same(g);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT count(*) FROM p WHERE c='old'"),
			 2);
	refused(g,
		DEFINE(TEXT("CREATE TABLE p(id INTEGER PRIMARY KEY, a VARCHAR(20) UNIQUE, b INT "
			    "NOT NULL, c TEXT)")),
		"NOT NULL constraint failed: p.b");
	refused(g, DEFINE(TEXT("CREATE TABLE p(id INTEGER PRIMARY KEY, a VARCHAR(20), b INT)")),
		"do not fit");
	refused(g, DEFINE(TEXT("CREATE TABLE p(id INTEGER PRIMARY KEY, a UNIQUE, b INT, c)")),
		"do not fit");
	refused(g, DEFINE(TEXT("CREATE TABLE p(id INTEGER PRIMARY KEY,")), "incomplete");
	refused(g, DEFINE(TEXT("CREATE  TABLE p(id)")), "must start with");
	refused(g, DEFINE("UPDATE sqlite_schema SET sql = 'x'"), "expected UPDATE");
	rig_must(g, "INSERT INTO p(a) VALUES('c')");
	rig_same(g);
	rig_reopen(g, &g->leader, g->leader_dir);
	rig_replay(g, g->leader, 1, g->log_n);
	rig_same(g);
}

#define P(columns) TEXT("CREATE TABLE p(" columns ")")

static void another_text_must_keep_what_rows_depend_on(void **state)
{
	static const char *const unfit[] = {
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1)"),
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), y INT"),
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x REAL"),
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT COLLATE NOCASE"),
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT UNIQUE"),
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT, y UNIQUE"),
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT, y AS (1)"),
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 2), x INT"),
		P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1) STORED, x INT"),
		P("k INT PRIMARY KEY, u INT, g INT AS (k + 1), x INT"),
		P("k INT PRIMARY KEY, u INT, g INT AS (k + 1), x INT UNIQUE"),
		P("k INT PRIMARY KEY, u INT, g INT AS (k + 1), x INT, UNIQUE(u DESC)"),
		P("k INT PRIMARY KEY, u INT, g INT AS (k + 1), x INT, UNIQUE(u COLLATE NOCASE)"),
		P("k INT UNIQUE, u INT PRIMARY KEY, g INT AS (k + 1), x INT"),
		P("k INTEGER PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT"),
		TEXT("CREATE TABLE p(k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT) "
		     "STRICT"),
		TEXT("CREATE TABLE p(k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT) "
		     "WITHOUT ROWID"),
		TEXT("CREATE TABLE P(k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT)"),
	};
	struct rig *g = *state;

	rig_must(g, "CREATE TABLE p(k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT);"
		    "CREATE INDEX i ON p(x); INSERT INTO p VALUES(1, 2, 3)");
	for (size_t i = 0; i < sizeof unfit / sizeof *unfit; i++)
		refused(g, DEFINE(unfit[i]), "do not fit");
	refused(g,
		DEFINE(P("k INT PRIMARY KEY, u INT UNIQUE, g INT AS (k + 1), x INT, y NOT NULL")),
		"Cannot add a NOT NULL column");
	must(g,
	     DEFINE(P("k BIGINT PRIMARY KEY, u INT UNIQUE, g INT AS (k+1), x INT, y DEFAULT 4")));
	rig_same(g);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, "SELECT g * 10 + y FROM p"), 24);
}

/* A statement that was written for the definitions of entry `schema`. */
static int planned(struct rig *g, uint64_t schema, const char *text)
{
	g->sql = (struct sql_request){.flags = SQL_SCHEMA, .schema = schema};
	int status = rig_run(g, text);
	g->sql = (struct sql_request){0};
	return status;
}

static void what_was_written_for_older_definitions_is_refused(void **state)
{
	struct rig *g = *state;
	struct err e;

	rig_must(g, "CREATE TABLE w(a)");
	uint64_t first = g->log_n;
	rig_must(g, "INSERT INTO w VALUES(1)");
	assert_int_equal(store_defined(g->leader, RIG_NS), first);
	assert_int_equal(store_defined(g->follower, RIG_NS), first);
	assert_int_equal(planned(g, first, "INSERT INTO w VALUES(2)"), 0);
	rig_must(g, "ALTER TABLE w ADD COLUMN b");
	uint64_t second = g->log_n;
	refused(g, planned(g, first, "INSERT INTO w(a) VALUES(3)"), "the schema changed");
	assert_int_equal(g->request.status, ERR_OUTDATED);
	assert_int_equal(planned(g, second, "INSERT INTO w(a) VALUES(3)"), 0);
	/* What a restart or a rewind has forgotten counts as new. */
	assert_int_equal(store_rewind(g->leader, &e), 0);
	rig_replay(g, g->leader, store_applied(g->leader) + 1, g->log_n);
	assert_int_equal(planned(g, first, "INSERT INTO w(a) VALUES(4)"), ERR_OUTDATED);
	assert_int_equal(store_flush(g->leader, 0, &e), 0);
	rig_reopen(g, &g->leader, g->leader_dir);
	assert_int_equal(planned(g, first, "INSERT INTO w(a) VALUES(4)"), ERR_OUTDATED);
	assert_int_equal(planned(g, g->log_n, "INSERT INTO w(a) VALUES(4)"), 0);
	rig_same(g);
}

#define HIDDEN "drover_temp_00000000000000aa_00000001_00000"

static int as_client(struct rig *g, uint64_t client, uint32_t flags, const char *text)
{
	g->sql = (struct sql_request){.mode = SQL_WRITE, .flags = flags, .client = client};
	rig_prepare(g, (const char *const[]){text, NULL});
	int status = rig_execute(g);
	g->sql = (struct sql_request){0};
	return status;
}

static void temporary_tables_disturb_no_other_client(void **state)
{
	struct rig *g = *state;

	fill(g);
	uint64_t known = g->log_n;
	must(g, DEFINE("CREATE TABLE `" HIDDEN "1_t`(a INTEGER PRIMARY KEY, b)",
		       "CREATE INDEX `" HIDDEN "1_t.b` ON `" HIDDEN "1_t`(b)"));
	rig_must(g, "INSERT INTO " HIDDEN "1_t VALUES(1, 2)");
	assert_int_equal(planned(g, known, "UPDATE p SET a=2 WHERE id=1"), 0);
	rig_must(g, "SELECT b FROM " HIDDEN "1_t");
	assert_int_equal(rig_value(g).i, 2);
	rig_same(g);
	must(g, DEFINE("DROP TABLE IF EXISTS `" HIDDEN "1_t`"));
	assert_int_equal(planned(g, known, "UPDATE p SET a=3 WHERE id=1"), 0);
	rig_same(g);
}

static void locked_tables_are_for_one_client(void **state)
{
	struct rig *g = *state;
	struct err e;

	fill(g);
	assert_int_equal(as_client(g, 5, SQL_DEFINE,
				   "CREATE TABLE `" HIDDEN "1_ lock`(`0000000000000005`,`w p`)"),
			 0);
	for (int again = 0; again < 2; again++) {
		rig_refused(g, "UPDATE p SET a=1 WHERE id=1", ERR_LOCKED, "locked table p");
		rig_refused(g, "DROP TABLE p", ERR_LOCKED, "locked table p");
		rig_must(g, "SELECT count(*) FROM p");
		rig_must(g, "CREATE TABLE IF NOT EXISTS others(a)");
		assert_int_equal(as_client(g, 5, 0, "UPDATE p SET a=1 WHERE id=1"), 0);
		assert_int_equal(as_client(g, 6, SQL_DEFINE,
					   "CREATE TABLE `" HIDDEN
					   "2_ lock`(`0000000000000006`,`r p`)"),
				 ERR_LOCKED);
		/* The next leader knows it, too. */
		assert_int_equal(store_flush(g->leader, 0, &e), 0);
		rig_reopen(g, &g->leader, g->leader_dir);
	}
	refused(g,
		as_client(g, 6, SQL_DEFINE,
			  "CREATE TABLE `" HIDDEN "2_ lock`(`0000000000000006`,`r nothing`)"),
		"no such table: nothing");
	must(g, DEFINE("DROP TABLE `" HIDDEN "1_ lock`"));
	rig_must(g, "UPDATE p SET a=1 WHERE id=1");
	rig_same(g);
}

/* The leader logs the rules that it used. An entry of 0.2.0 has none, and applies regardless. */
static void an_entry_carries_its_time_zones(void **state)
{
	static const uint8_t none = RECORD_ANSWER_NONE;
	static const char note[] = "/* zones Asia/Tokyo=32400,";
	struct rig *g = *state;
	struct buf old;

	rig_must(g, "CREATE TABLE t(id INTEGER PRIMARY KEY, at)");
	rig_must(g, "INSERT INTO t VALUES(1, '2024-07-01 12:00:00')");
	must(g, DEFINE("UPDATE t SET at=my_shift_tz(at,'+00:00','Asia/Tokyo');"));
	struct slice entry = buf_slice(&g->log[g->log_n - 1].payload);
	assert_non_null(memmem(entry.p, entry.n, note, sizeof note - 1));
	must(g, DEFINE("UPDATE t SET at=my_shift_tz(at,'+00:00','No/Such')"
		       "\n/* zones No/Such=60,60,0,0,0,0,0,0,0,0,0 */"));
	refused(g, DEFINE("UPDATE t SET at=my_shift_tz(at,'+00:00','No/Such')"), "#1298");
	refused(g, DEFINE("UPDATE t SET at=unix_timestamp()"), "unix_timestamp");

	buf_init(&old, 4096);
	record_put_batch(&old, RIG_NS, g->now_us + 1);
	record_put_begin(&old, 0, 0, 0);
	record_put_text(&old, slice_str("UPDATE t SET at=my_shift_tz(at,'+00:00','No/Such')"));
	record_put_end(&old, slice_of(&none, 1));
	rig_append(g, buf_slice(&old));
	buf_done(&old);
	rig_same(g);
	assert_int_equal(
		rig_look(g->follower_dir, RIG_NS, "SELECT at='2024-07-01 21:01:00' FROM t"), 1);
}

/* Another member has SQLite 3.99. */
static int admit_newer(void *ctx, const struct sqlite_need *need, struct err *e)
{
	(void)ctx;
	return sqlite_library_meets((struct sqlite_library){.version = SQLITE_3(99)}, need)
		       ? 0
		       : err_set(e, ERR_UNSUPPORTED, "another member lacks it");
}

static int ignore_need(void *ctx, const struct sqlite_need *need, struct err *e)
{
	(void)ctx, (void)need, (void)e;
	return 0;
}

static void tune_mixed(struct store_options *o)
{
	o->sqlite = (struct sqlite_gate){.admit = admit_newer, .used = ignore_need};
}

static int set_up_mixed(void **state)
{
	struct rig *g = malloc(sizeof *g);

	rig_open(g, tune_mixed);
	*state = g;
	return 0;
}

static void old_rows_get_no_default_that_versions_read_differently(void **state)
{
	struct rig *g = *state;
	const char *why = "different versions of SQLite";

	rig_must(g, "CREATE TABLE p(a); INSERT INTO p VALUES(1); CREATE TABLE empty(a)");
	rig_refused(g, "ALTER TABLE p ADD t TEXT DEFAULT TRUE", ERR_UNSUPPORTED, why);
	rig_refused(g, "ALTER TABLE main.'p' ADD COLUMN h DEFAULT 0x100000000", ERR_UNSUPPORTED,
		    why);
	refused(g, DEFINE("ALTER TABLE p ADD r REAL DEFAULT 0.123456789"), why);
	refused(g, DEFINE(TEXT("CREATE TABLE p(a, r REAL DEFAULT 1e-300, b)")), why);
	must(g, DEFINE(TEXT("CREATE TABLE p(a, r REAL DEFAULT 1.50000000)")));
	rig_must(g, "ALTER TABLE p ADD b INT DEFAULT TRUE; ALTER TABLE p ADD c TEXT DEFAULT '1e9'");
	rig_must(g, "ALTER TABLE empty ADD t TEXT DEFAULT TRUE");
	rig_same(g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_table_is_rebuilt_by_each_node, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_rewind_and_a_restart_bring_it_back, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(what_fails_changes_nothing, set_up, tear_down),
		cmocka_unit_test_setup_teardown(only_what_is_the_same_everywhere_is_allowed, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(an_entry_carries_its_time_zones, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_table_gets_another_text, set_up, tear_down),
		cmocka_unit_test_setup_teardown(another_text_must_keep_what_rows_depend_on, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(
			old_rows_get_no_default_that_versions_read_differently, set_up_mixed,
			tear_down),
		cmocka_unit_test_setup_teardown(what_was_written_for_older_definitions_is_refused,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(temporary_tables_disturb_no_other_client, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(locked_tables_are_for_one_client, set_up,
						tear_down),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}

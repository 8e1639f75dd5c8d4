/* Online schema changes and rewritten files beside other features. */
#include "agent/store/sqlite/program.h"
#include "tests/unit/kits/online_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <malloc.h>
#include <stdio.h>
#include <string.h>

#define FILL                                                                                  \
	"CREATE TABLE big(id INTEGER PRIMARY KEY, pad); INSERT INTO big WITH RECURSIVE z(i) " \
	"AS (SELECT 1 UNION ALL SELECT i + 1 FROM z WHERE i < 100) SELECT i, zeroblob(3000) " \
	"FROM z"
#define AUDITED                                                                               \
	"CREATE TABLE t(id INTEGER PRIMARY KEY, v); CREATE TABLE audit(v); CREATE TRIGGER a " \
	"AFTER UPDATE ON t BEGIN INSERT INTO audit VALUES(new.v); END; CREATE TRIGGER b "     \
	"AFTER INSERT ON audit BEGIN SELECT count(*) FROM t; END; INSERT INTO t VALUES(1, 0)"

static int set_up(void **state)
{
	static struct rig g;

	online_rig_open(&g);
	online_rig_must(&g, FILL);
	*state = &g;
	return 0;
}

static int tear_down(void **state)
{
	rig_close(*state);
	return 0;
}

static int step(struct rig *g, enum sql_step which, const char *text)
{
	g->sql = (struct sql_request){
		.client = 5, .transaction = 1, .step = which, .sequence = which == SQL_STEP_COMMIT};
	int status = rig_run(g, text);
	g->sql = (struct sql_request){0};
	return status;
}

/* The worker adds hidden tables, so the writer's next statement loads the schema again. */
static void a_transaction_meets_triggers_while_another_table_is_prepared(void **state)
{
	static const char index[] = "CREATE INDEX i ON big(id, length(pad))";
	struct rig *g = *state;

	online_rig_must(g, AUDITED);
	online_rig_prepare(g, g->leader, index, NULL);
	assert_int_equal(step(g, SQL_STEP_FIRST, "UPDATE t SET v = 7 WHERE id = 1"), 0);
	assert_int_equal(step(g, SQL_STEP_COMMIT, NULL), 0);
	online_rig_finish(g, g->leader, index);
	online_rig_settle(g->leader);
	rig_same(g);
	assert_int_equal(rig_look(g->leader_dir, RIG_NS, "SELECT sum(v) FROM audit"), 7);
}

struct listener {
	struct connection *c;
	struct buf names;
};

static int query_between(void *listener, const struct instruction *i, struct err *e)
{
	struct listener *l = listener;

	if (i->address == 0)
		buf_printf(&l->names, "%s;", i->p4);
	return connection_exec(l->c, "SELECT count(*) FROM sqlite_schema", e);
}

static void a_program_can_be_listed_while_the_schema_is_reloaded(void **state)
{
	struct rig *g = *state;
	char path[128];
	struct connection c;
	struct connection_options o = {.path = path, .existing = true, .statements_max = 8};
	struct listener l = {.c = &c};
	struct err e;

	online_rig_must(g, AUDITED);
	rig_same(g);
	snprintf(path, sizeof path, "%s/ns-%d.db", g->leader_dir, RIG_NS);
	assert_int_equal(connection_open(&c, &o, &e), 0);
	assert_int_equal(connection_exec(&c, "SELECT * FROM t", &e), 0);
	online_rig_must(g, "CREATE TABLE later(a)");
	rig_same(g);
	buf_init(&l.names, 1000);
	assert_int_equal(program_each(&c, "UPDATE t SET v = 1", query_between, &l, &e), 0);
	assert_non_null(strstr(buf_str(&l.names), "-- TRIGGER a;"));
	assert_non_null(strstr(buf_str(&l.names), "-- TRIGGER b;"));
	buf_done(&l.names);
	connection_close(&c);
}

/* Only the leader rewrites its file. */
static void rewrite_and_compare(struct rig *g, void (*between)(struct rig *g))
{
	online_rig_must(g, "DELETE FROM big WHERE id > 3");
	rig_same(g);
	int64_t pages = rig_look(g->leader_dir, RIG_NS, "PRAGMA page_count");
	online_rig_prepare(g, g->leader, "VACUUM", between);
	online_rig_finish(g, g->leader, "VACUUM");
	online_rig_settle(g->leader);
	assert_true(rig_look(g->leader_dir, RIG_NS, "PRAGMA page_count") < pages / 2);
	rig_same(g);
}

static void a_rewrite_keeps_an_empty_table_of_counters(void **state)
{
	online_rig_must(*state, "CREATE TABLE gone(id INTEGER PRIMARY KEY AUTOINCREMENT)");
	online_rig_must(*state, "DROP TABLE gone");
	rewrite_and_compare(*state, NULL);
}

static void count(struct rig *g)
{
	online_rig_must(g, "UPDATE sqlite_sequence SET seq = seq + 1 WHERE name = 'a'");
}

static void a_rewrite_keeps_counters_without_tables(void **state)
{
	online_rig_must(*state, "CREATE TABLE gone(id INTEGER PRIMARY KEY AUTOINCREMENT)");
	online_rig_must(*state, "DROP TABLE gone");
	online_rig_must(*state, "INSERT INTO sqlite_sequence VALUES('a', 1), ('b', 2)");
	rewrite_and_compare(*state, count);
}

static void a_rewrite_keeps_every_kind_of_definition(void **state)
{
	static const char *const texts[] = {
		AUDITED,
		"create   table \"o d\"(a UNIQUE, b /* c */, UNIQUE(b, a)) /* d */ -- e",
		"CREATE TABLE s(a INT PRIMARY KEY, b ANY AS (a + 1)) WITHOUT ROWID, STRICT /* f */",
		"CREATE INDEX IF NOT EXISTS main.p ON \"O D\"(a) WHERE b -- g",
		"INSERT INTO \"o d\"(rowid, a) VALUES(70, 1)",
		"ALTER TABLE \"o d\" ADD COLUMN c DEFAULT 5",
		"ALTER TABLE \"o d\" RENAME TO odd",
		"CREATE TABLE made AS SELECT 1, 'two' AS \"t w o\"",
		"CREATE VIEW v AS SELECT * FROM odd",
		"CREATE VIRTUAL TABLE words USING fts5(a); INSERT INTO words VALUES('one two')",
		"ANALYZE; PRAGMA user_version = 4; PRAGMA application_id = 5",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		online_rig_must(*state, texts[i]);
	rewrite_and_compare(*state, NULL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_transaction_meets_triggers_while_another_table_is_prepared),
		TEST(a_program_can_be_listed_while_the_schema_is_reloaded),
		TEST(a_rewrite_keeps_an_empty_table_of_counters),
		TEST(a_rewrite_keeps_counters_without_tables),
		TEST(a_rewrite_keeps_every_kind_of_definition),
	};

	mallopt(M_PERTURB, 0xa5); /* so that a use of freed memory shows without a sanitizer */
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Indexes and generated columns on stores whose libraries disagree. Here round() and json_valid()
 * are replaced for one store; tests/e2e/store/sqlite_indexes.t uses real libraries. */
#include "agent/store/derived/derived.h"
#include "common/sqlite/sql_derived.h"
#include "agent/store/sqlite/layer.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct rig rig, *const g = &rig;
static bool other[2]; /* the leader, the follower has the other library */

static void round_down(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	if (sqlite3_value_type(values[0]) != SQLITE_NULL && sqlite3_value_double(values[0]) >= 0)
		sqlite3_result_double(c, floor(sqlite3_value_double(values[0])));
}

static bool is_readable(sqlite3_value *json)
{
	return !sqlite3_value_text(json) || sqlite3_value_text(json)[0] != '[';
}

static void strict_valid(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	sqlite3_result_int(c, is_readable(values[0]));
}

static void strict_json(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	if (is_readable(values[0]))
		sqlite3_result_value(c, values[0]);
	else
		sqlite3_result_error(c, "malformed JSON", -1);
}

/* The other library rounds down, gives NULL for negative numbers, and cannot read JSON arrays. */
static int load_library(sqlite3 *db, char **error, const void *api)
{
	const int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
	const char *path = sqlite3_db_filename(db, "main");

	(void)error, (void)api;
	if (!path || !((other[0] && strstr(path, g->leader_dir)) ||
		       (other[1] && strstr(path, g->follower_dir))))
		return SQLITE_OK;
	sqlite3_create_function(db, "round", 1, flags, NULL, round_down, NULL, NULL);
	sqlite3_create_function(db, "json", 1, flags, NULL, strict_json, NULL, NULL);
	return sqlite3_create_function(db, "json_valid", 1, flags, NULL, strict_valid, NULL, NULL);
}

static int set_up(void **state)
{
	(void)state;
	other[0] = other[1] = false;
	rig_open(g, NULL);
	return sqlite3_auto_extension((void (*)(void))load_library);
}

static int tear_down(void **state)
{
	(void)state;
	rig_close(g);
	return 0;
}

static void flush(void)
{
	assert_int_equal(store_flush(g->leader, 0, NULL), 0);
	assert_int_equal(store_flush(g->follower, 0, NULL), 0);
}

static void restart(int node)
{
	struct store **s = node ? &g->follower : &g->leader;
	uint64_t held;
	struct err e;

	flush();
	rig_reopen(g, s, node ? g->follower_dir : g->leader_dir);
	if (store_held(*s, &held, &e))
		fail_msg("%s", e.text);
	rig_replay(g, *s, 1, g->log_n);
}

/* The library's identity is the same here, so the record is voided as release 0.3.0 does it. */
static void change_library(int node, bool to_other)
{
	char path[128];
	sqlite3 *db;

	flush();
	snprintf(path, sizeof path, "%s/ns-%d.db", node ? g->follower_dir : g->leader_dir, RIG_NS);
	assert_int_equal(sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, layer_vfs(NULL)),
			 SQLITE_OK);
	assert_int_equal(sqlite3_exec(db,
				      "UPDATE drover_meta SET (applied, term, hlc) = (SELECT "
				      "applied, term, hlc FROM drover_meta WHERE id = 1)",
				      NULL, NULL, NULL),
			 SQLITE_OK);
	sqlite3_close(db);
	other[node] = to_other;
	restart(node);
}

static void check_suspended(struct store *s, const char *wanted)
{
	char name[DERIVED_NAME_BYTES] = "";
	uint64_t ns;

	store_find_suspended(s, &ns, name);
	assert_string_equal(name, wanted);
}

/* Both files are sound and have the same digest, and these objects are suspended. */
static void check(const char *on_leader, const char *on_follower)
{
	static const char findings[] =
		"SELECT count(*) FROM pragma_integrity_check WHERE "
		"integrity_check NOT IN ('ok', 'CHECK constraint failed in t')";
	char leader[33], follower[33];

	flush();
	check_suspended(g->leader, on_leader);
	check_suspended(g->follower, on_follower);
	assert_int_equal(rig_look(g->leader_dir, RIG_NS, findings), 0);
	assert_int_equal(rig_look(g->follower_dir, RIG_NS, findings), 0);
	rig_digest(g->leader_dir, RIG_NS, leader);
	rig_digest(g->follower_dir, RIG_NS, follower);
	assert_string_equal(leader, follower);
}

static int64_t on_follower(const char *sql)
{
	flush();
	return rig_look(g->follower_dir, RIG_NS, sql);
}

static void indexes_and_stored_columns_follow_the_library(void **state)
{
	(void)state;
	rig_must(g,
		 "CREATE TABLE t(id INTEGER PRIMARY KEY, x REAL, note, v AS (round(x)) UNIQUE, s "
		 "AS (round(x)) STORED); CREATE TABLE log(a);"
		 "CREATE INDEX e ON t(round(x)); CREATE INDEX p ON t(id) WHERE round(x) = 2;"
		 "CREATE INDEX iv ON t(note, v); CREATE UNIQUE INDEX si ON t(s);"
		 "CREATE TRIGGER logs AFTER UPDATE ON t BEGIN INSERT INTO log VALUES(1); END;"
		 "INSERT INTO t(x) VALUES(1.7), (3.7), (5.2)");
	change_library(1, true);
	check("", "");
	assert_int_equal(on_follower("SELECT sum(s) FROM t"), 9);
	assert_int_equal(on_follower("SELECT count(*) FROM log"), 0);
	rig_must(g, "UPDATE t SET note = 1; DELETE FROM t WHERE id = 1");
	check("", "");
	change_library(0, true);
	rig_must(g, "UPDATE t SET note = 2");
	rig_same(g);
	assert_int_equal(on_follower("SELECT count(*) FROM log"), 5);
}

static void a_current_file_is_left_alone(void **state)
{
	(void)state;
	rig_must(g, "CREATE TABLE t(x, s AS (round(x)) STORED); INSERT INTO t VALUES(1.7)");
	rig_must(g, "INSERT INTO t VALUES(1.7)");
	other[1] = true;
	restart(1);
	assert_int_equal(on_follower("SELECT sum(s) FROM t"), 4);
}

/* 1.2 and 1.7 are duplicates in the other library. */
static void try_unique(const char *schema, const char *name)
{
	rig_must(g, schema);
	rig_must(g, "INSERT INTO t(id, x) VALUES(1, 1.2), (3, 3.2)");
	change_library(1, true);
	check("", "");
	rig_must(g, "WITH n(i) AS (VALUES(10) UNION ALL SELECT i + 1 FROM n WHERE i < 49) "
		    "INSERT INTO t(id, x) SELECT i, iif(i = 15, 1.7, i) FROM n");
	check("", name);
	assert_int_equal(on_follower("SELECT count(*) FROM t"), 42);
	assert_int_equal(on_follower("SELECT count(*) FROM t WHERE round(x) = 1"), 2);
	rig_must(g, "ALTER TABLE t ADD extra; ALTER TABLE t RENAME x TO y; ALTER TABLE t ADD more;"
		    "ALTER TABLE t RENAME y TO x; ALTER TABLE t DROP more");
	check("", name);

	change_library(0, true);
	check(name, name);
	rig_refused(g, "INSERT INTO t(id, x) VALUES(4, 3.7)", ERR_SQL, "UNIQUE constraint failed");
	rig_refused(g, "UPDATE t SET x = 3.7 WHERE id = 10", ERR_SQL, "UNIQUE constraint failed");
	rig_must(g, "INSERT INTO t(id, x) VALUES(4, 4.7); UPDATE t SET extra = 1");
	rig_refused(g, "REINDEX", ERR_SQL, "stays suspended");
	check(name, name);
	rig_must(g, "DELETE FROM t WHERE id = 15");
	rig_must(g, "REINDEX t");
	check("", "");
	rig_same(g);
	rig_must(g, "DROP TABLE t");
	change_library(0, false);
	change_library(1, false);
}

static void duplicates_suspend_a_unique_key(void **state)
{
	(void)state;
	try_unique("CREATE TABLE t(id INTEGER PRIMARY KEY, x);"
		   "CREATE UNIQUE INDEX u ON t(round(x) DESC) WHERE x > 0 -- why",
		   "u");
	try_unique("CREATE TABLE t(id, x, g AS (round(x)) UNIQUE ON CONFLICT ABORT, b UNIQUE, "
		   "PRIMARY KEY(id)) WITHOUT ROWID",
		   "t");
	try_unique(
		"CREATE TABLE t(id, x, b DEFAULT 1, g AS (round(x)) STORED NOT NULL, UNIQUE(b, g))",
		"t");
	try_unique("CREATE TABLE t(id, x, g AS (round(x)) STORED UNIQUE /* last */ )", "t");
}

static void definitions_that_fail_only_on_the_follower_are_applied(void **state)
{
	(void)state;
	rig_must(g, "CREATE TABLE t(x); INSERT INTO t VALUES(1.2), (1.7), (-5)");
	change_library(1, true);
	rig_must(g, "create unique index if not exists main.u on t(round(x)) /* why */ ;");
	check("", "u");
	rig_must(g, "DROP INDEX u");
	rig_must(g, "ALTER TABLE t ADD g AS (round(x)) NOT NULL");
	assert_int_equal(on_follower("SELECT count(*) FROM t WHERE g + 0 IS NULL"), 1);
	rig_must(g, "INSERT INTO t VALUES(-6)");
	check("", "t");
	change_library(0, true);
	rig_refused(g, "INSERT INTO t VALUES(-7)", ERR_SQL, "NOT NULL");
	change_library(0, false);
	change_library(1, false);
	check("", "");
	rig_same(g);
}

static void rows_that_cannot_be_computed_are_kept(void **state)
{
	(void)state;
	rig_must(g, "CREATE TABLE a(j); CREATE INDEX i ON a(json(j)); INSERT INTO a VALUES('1')");
	change_library(1, true);
	rig_must(g, "WITH n(i) AS (VALUES(10) UNION ALL SELECT i + 1 FROM n WHERE i < 29) "
		    "INSERT INTO a SELECT iif(i = 15, '[]', i) FROM n");
	check("", "i");
	assert_int_equal(on_follower("SELECT count(*) FROM a"), 21);
	rig_must(g, "DELETE FROM a WHERE j = '[]'");
	restart(1);
	check("", "");

	rig_must(g, "CREATE TABLE t(j, g AS (json(j)) STORED NOT NULL); CREATE INDEX k ON t(g);"
		    "INSERT INTO t VALUES('1'), ('2'); UPDATE t SET j = '[2]' WHERE j = '2'");
	check("", "t");
	assert_int_equal(on_follower("SELECT count(g) * 10 + count(*) FROM t"), 12);
	change_library(1, false);
	rig_same(g);
}

static void a_restore_keeps_duplicates(void **state)
{
	(void)state;
	rig_must(g, "CREATE TABLE t(x); INSERT INTO t VALUES(1.1), (1.2), (1.2)");
	rig_refused(g, "CREATE UNIQUE INDEX u ON t(round(x))", ERR_SQL, "UNIQUE");
	rig_prepare_one(g, "CREATE UNIQUE INDEX u ON t(x)", NULL, 0);
	g->sql.flags = SQL_BRIEF | SQL_NO_FOREIGN_KEYS;
	assert_int_equal(rig_execute(g), ERR_SQL);
	rig_prepare_one(g, "CREATE UNIQUE INDEX u ON t(round(x))", NULL, 0);
	g->sql.flags = SQL_BRIEF | SQL_NO_FOREIGN_KEYS;
	assert_int_equal(rig_execute(g), 0);
	check("u", "u");
}

static void statistics_are_the_leaders(void **state)
{
	(void)state;
	rig_must(g, "CREATE TABLE t(x); CREATE INDEX p ON t(x) WHERE round(x) = 1;"
		    "INSERT INTO t VALUES(1.2), (1.7)");
	change_library(1, true);
	rig_must(g, "ANALYZE");
	check("", "");
}

static void only_indexes_that_may_differ_are_rebuilt(void **state)
{
	static const char *const same[] = {
		"(r, s COLLATE NOCASE DESC)",
		"(lower(s), n) WHERE n IS NOT NULL AND s <> 'gone' AND r > 5",
		"(substr(`s`,1,10)) WHERE length(CAST(`s` AS BLOB))>=10",
		"(length(rtrim(s))+8*(length(s)-length(replace(s,'a',''))),s)",
	};
	static const char *const differing[] = {
		"(round(r))", "(date(s))",	  "(lower(r))",		 "(r || '')",
		"(s + 1)",    "(s ->> 'a')",	  "(CAST(s AS REAL))",	 "(g)",
		"(n * 2)",    "(n) WHERE r > .1", "(n) WHERE r > '0.1'", "(n) WHERE r LIKE '1%'",
	};
	sqlite3 *db;

	(void)state;
	assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
	sqlite3_exec(db, "CREATE TABLE t(n INT, r REAL, s VARCHAR(9), g AS (n))", NULL, NULL, NULL);
	for (size_t i = 0; i < sizeof same / sizeof *same; i++)
		if (sql_derived_index_depends(db, "t", slice_str(same[i])))
			fail_msg("%s", same[i]);
	for (size_t i = 0; i < sizeof differing / sizeof *differing; i++)
		if (!sql_derived_index_depends(db, "t", slice_str(differing[i])))
			fail_msg("%s", differing[i]);
	sqlite3_close(db);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(indexes_and_stored_columns_follow_the_library),
		TEST(a_current_file_is_left_alone),
		TEST(duplicates_suspend_a_unique_key),
		TEST(definitions_that_fail_only_on_the_follower_are_applied),
		TEST(rows_that_cannot_be_computed_are_kept),
		TEST(a_restore_keeps_duplicates),
		TEST(statistics_are_the_leaders),
		cmocka_unit_test(only_indexes_that_may_differ_are_rebuilt),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

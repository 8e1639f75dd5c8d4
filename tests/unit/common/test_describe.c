/* Descriptions of tables, compared with their definitions. */
#include "common/sqlite/describe.h"

#include "tests/unit/kits/alloc_failure.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ALL (DESCRIBE_ROWID | DESCRIBE_INDEXES | DESCRIBE_PARENT_KEYS | DESCRIBE_KIND)

static sqlite3 *db;
static struct table_description d;

static int open_database(void **state)
{
	(void)state;
	return sqlite3_open(":memory:", &db);
}

/* Fails if a statement was left open. */
static int close_database(void **state)
{
	(void)state;
	describe_done(&d);
	return sqlite3_close(db);
}

static void run(const char *sql)
{
	if (sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK)
		fail_msg("%s: %s", sql, sqlite3_errmsg(db));
}

static void describe(const char *table, unsigned parts)
{
	describe_done(&d);
	assert_int_equal(describe_table(db, table, parts, &d), SQLITE_OK);
}

static void columns_are_as_declared(void **state)
{
	(void)state;
	run("CREATE TABLE \"it's\"(a VARCHAR(5) NOT NULL DEFAULT 'x' COLLATE NOCASE, v AS (1), "
	    "s REAL AS (2) STORED, RowId INT, e, PRIMARY KEY(e, a))");
	describe("IT'S", DESCRIBE_COLUMNS);
	assert_int_equal(d.columns_n, 5);
	assert_int_equal(d.keys_n, 2);
	assert_string_equal(d.rowid_name, "_rowid_");
	const struct described_column *c = d.columns;
	assert_string_equal(c[0].name, "a");
	assert_string_equal(c[0].type, "VARCHAR(5)");
	assert_string_equal(c[0].default_sql, "'x'");
	assert_true(c[0].not_null && c[0].key == 2 && c[0].affinity == AFFINITY_TEXT);
	assert_true(c[1].storage == COLUMN_VIRTUAL && !c[1].default_sql);
	assert_true(c[2].storage == COLUMN_STORED && c[2].stored_at == 1);
	assert_true(c[4].storage == COLUMN_ORDINARY && c[4].stored_at == 3 && c[4].key == 1);
	assert_string_equal(c[4].type, "");
	assert_ptr_equal(describe_column(&d, "ROWID"), &c[3]);
	assert_null(describe_column(&d, "b"));
	assert_string_equal(describe_collation(db, "it's", "a"), "NOCASE");
	assert_string_equal(describe_collation(db, "it's", "e"), "BINARY");
	assert_null(describe_collation(db, "it's", "b"));
}

static void only_an_integer_primary_key_is_the_rowid(void **state)
{
	static const struct {
		const char *sql;
		bool without_rowid, aliased;
	} cases[] = {
		{"CREATE TABLE t(a, k UNIQUE)", false, false},
		{"CREATE TABLE t(a UNIQUE, k INTEGER PRIMARY KEY)", false, true},
		{"CREATE TABLE t(a, k INTEGER, PRIMARY KEY(k DESC))", false, true},
		{"CREATE TABLE t(a, k INTEGER PRIMARY KEY DESC)", false, false},
		{"CREATE TABLE t(a, k INT PRIMARY KEY)", false, false},
		{"CREATE TABLE t(a, k INTEGER, PRIMARY KEY(k, a))", false, false},
		{"CREATE TABLE t(a UNIQUE, k INTEGER PRIMARY KEY) WITHOUT ROWID", true, false},
		{"CREATE TABLE t(k PRIMARY KEY) WITHOUT ROWID", true, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		run(cases[i].sql);
		for (int all = 0; all < 2; all++) {
			describe("t", all ? ALL : DESCRIBE_ROWID);
			assert_int_equal(d.without_rowid, cases[i].without_rowid);
			assert_ptr_equal(d.alias, cases[i].aliased ? &d.columns[1] : NULL);
		}
		run("DROP TABLE t");
	}
}

static void indexes_have_their_columns_and_collations(void **state)
{
	(void)state;
	run("CREATE TABLE t(a PRIMARY KEY, b COLLATE RTRIM UNIQUE, c);"
	    "CREATE INDEX i ON t(c COLLATE NOCASE DESC, a + 1) WHERE b");
	describe("t", DESCRIBE_INDEXES);
	assert_int_equal(d.indexes_n, 3);
	const struct described_index *x = describe_index(&d, "I");
	assert_true(x->partial && x->has_expression && !x->unique && !x->constraint);
	assert_true(x->keys_n == 2 && x->columns_n == 3);
	assert_true(x->columns[0].column == 2 && x->columns[0].descending);
	assert_string_equal(x->columns[0].name, "c");
	assert_string_equal(x->columns[0].collation, "NOCASE");
	assert_true(x->columns[1].column == INDEXED_EXPRESSION && !x->columns[1].name);
	assert_int_equal(x->columns[2].column, INDEXED_ROWID);
	x = describe_index(&d, "sqlite_autoindex_t_2");
	assert_true(x->unique && x->constraint && !x->primary && !x->has_expression);
	assert_string_equal(x->columns[0].collation, "RTRIM");
	assert_string_equal(describe_primary_index(&d)->columns[0].name, "a");
}

static const char family[] =
	"CREATE TABLE p(x, y, PRIMARY KEY(y, x)); CREATE VIEW broken AS SELECT * FROM gone;"
	"CREATE TABLE c(a REFERENCES broken, b UNIQUE REFERENCES missing(m) ON UPDATE SET NULL, "
	"FOREIGN KEY(a, b) REFERENCES P ON DELETE CASCADE ON UPDATE SET DEFAULT)";

static void foreign_keys_name_their_parents_columns(void **state)
{
	(void)state;
	run(family);
	describe("c", DESCRIBE_PARENT_KEYS);
	assert_int_equal(d.foreign_keys_n, 3);
	const struct described_foreign_key *f = d.foreign_keys; /* the last comes first */
	assert_string_equal(f[0].parent, "P");
	assert_true(f[0].on_delete == FOREIGN_CASCADE && f[0].on_update == FOREIGN_SET_DEFAULT);
	assert_int_equal(f[0].columns_n, 2);
	assert_string_equal(f[0].columns[0].to, "y");
	assert_string_equal(f[0].columns[1].from, "b");
	assert_string_equal(f[0].columns[1].to, "x");
	assert_true(f[1].on_delete == FOREIGN_RESTRICT && f[1].on_update == FOREIGN_SET_NULL);
	assert_string_equal(f[1].columns[0].to, "m");
	assert_string_equal(f[2].columns[0].to, "");
	describe("c", DESCRIBE_FOREIGN_KEYS);
	assert_null(d.foreign_keys[0].columns[0].to);
}

static void kinds_are_distinguished(void **state)
{
	(void)state;
	run("CREATE TABLE t(a ANY) STRICT; CREATE VIEW v AS SELECT 1;"
	    "CREATE VIRTUAL TABLE f USING fts5(a)");
	describe("t", ALL);
	assert_true(d.kind == DESCRIBED_TABLE && d.strict);
	describe("v", ALL);
	assert_true(d.kind == DESCRIBED_VIEW && !d.strict);
	describe("f", ALL);
	assert_true(d.kind == DESCRIBED_VIRTUAL && d.columns[1].storage == COLUMN_HIDDEN);
	describe("f_data", ALL);
	assert_int_equal(d.kind, DESCRIBED_SHADOW);
	describe("missing", ALL);
	assert_true(d.kind == DESCRIBED_NONE && d.columns_n == 0);
}

static void other_tables_do_not_interfere(void **state)
{
	(void)state;
	run("CREATE TABLE t(a UNIQUE); CREATE TEMP TABLE t(x, y); ATTACH ':memory:' AS other;"
	    "CREATE TABLE other.u(x); CREATE TABLE pragma_table_xinfo(x);"
	    "CREATE TABLE pragma_index_list(x)");
	describe("t", ALL);
	assert_true(d.columns_n == 1 && d.indexes_n == 1);
	describe("u", ALL);
	assert_true(d.columns_n == 0 && d.kind == DESCRIBED_NONE);
}

static int refuse_indexes(void *ctx, int action, const char *name, const char *argument,
			  const char *schema, const char *trigger)
{
	(void)ctx, (void)argument, (void)schema, (void)trigger;
	return action == SQLITE_PRAGMA && strcmp(name, "index_xinfo") == 0 ? SQLITE_DENY
									   : SQLITE_OK;
}

static void an_error_stays_in_the_connection(void **state)
{
	(void)state;
	run(family);
	assert_int_equal(describe_table(db, "broken", ALL, &d), SQLITE_ERROR);
	assert_string_equal(sqlite3_errmsg(db), "no such table: main.gone");
	sqlite3_set_authorizer(db, refuse_indexes, NULL);
	assert_int_equal(describe_table(db, "c", ALL, &d), SQLITE_AUTH);
	assert_int_equal(sqlite3_errcode(db), SQLITE_AUTH);
	assert_true(d.columns_n == 0 && !d.memory);
	describe("c", DESCRIBE_ROWID | DESCRIBE_PARENT_KEYS); /* these read no index of it */
}

static void any_allocation_may_fail(void **state)
{
	unsigned n = 0;

	(void)state;
	run(family);
	for (;; n++) {
		alloc_failure_at(n);
		int rc = describe_table(db, "c", ALL, &d);
		bool failed = alloc_failure_end();
		assert_int_equal(rc, failed ? SQLITE_NOMEM : SQLITE_OK);
		if (!failed)
			break;
		assert_null(d.memory);
	}
	assert_true(n > 10);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_database, close_database)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(columns_are_as_declared),
		TEST(only_an_integer_primary_key_is_the_rowid),
		TEST(indexes_have_their_columns_and_collations),
		TEST(foreign_keys_name_their_parents_columns),
		TEST(kinds_are_distinguished),
		TEST(other_tables_do_not_interfere),
		TEST(an_error_stays_in_the_connection),
		TEST(any_allocation_may_fail),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

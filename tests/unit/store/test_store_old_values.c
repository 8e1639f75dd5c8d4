/* Old values and table events in the log, and the form in which earlier releases get them. */
#include "common/proto/record_legacy.h"
#include "common/proto/table_event.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ENTRY_BYTES (64 << 10)

static struct record_iter it;
static struct buf text;
static struct rig g;

static void tune(struct store_options *o)
{
	o->entry_bytes_max = ENTRY_BYTES;
	o->write_bytes_max = 64 * ENTRY_BYTES;
}

static int set_up(void **state)
{
	(void)state;
	buf_init(&text, SIZE_MAX);
	rig_open(&g, tune);
	store_set_format(g.leader,
			 (struct store_format){.optional_items = true, .old_values = true});
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	rig_same(&g);
	rig_close(&g);
	buf_done(&text);
	return 0;
}

static int send(enum sql_step step, const char *sql)
{
	const char *texts[] = {sql, NULL};
	int status;

	g.sql = (struct sql_request){.client = step != 0,
				     .step = step,
				     .transaction = step != 0,
				     .sequence = step == SQL_STEP_COMMIT};
	rig_prepare(&g, texts);
	while ((status = rig_execute(&g)) == ERR_BUSY)
		;
	g.request.large = g.request.without_old_values = false;
	return status;
}

static void must(const char *sql)
{
	if (send(0, sql))
		fail_msg("%s: %s", sql, g.request.err.text);
}

static struct slice last_entry(void)
{
	return buf_slice(&g.log[g.log_n - 1].payload);
}

/* Such as "[a=1 b=2][]" for two rows, of which the second has no old values. */
static const char *old_values(struct slice payload)
{
	struct record_value v;
	struct record r;

	buf_clear(&text);
	assert_true(record_iter_init(&it, payload));
	while (record_next(&it, &r) == 1) {
		if (r.kind != RECORD_UPDATE && r.kind != RECORD_DELETE)
			continue;
		const char *between = "";
		buf_put_text(&text, "[");
		for (struct record_old old = {0}; record_old_next(&old, &r, &v); between = " ")
			buf_printf(&text, "%s%c=%lld", between,
				   record_table_column(r.table, v.column).p[0],
				   (long long)v.value.i);
		buf_put_text(&text, "]");
	}
	assert_true(rd_end(&it.rd));
	return buf_str(&text);
}

static void an_update_has_its_columns_and_keys_and_a_delete_all(void **state)
{
	(void)state;
	must("CREATE TABLE t(k INT PRIMARY KEY, a, b, x, y, UNIQUE(x, y)); "
	     "INSERT INTO t VALUES(1, 2, 3, 4, 5); ALTER TABLE t ADD n DEFAULT 6");
	must("UPDATE t SET a = 7, b = b, n = 8");
	assert_string_equal(old_values(last_entry()), "[k=1 a=2 x=4 y=5 n=6]");
	must("DELETE FROM t");
	assert_string_equal(old_values(last_entry()), "[k=1 a=7 b=3 x=4 y=5 n=8]");
}

static void a_large_row_is_logged_without_them(void **state)
{
	(void)state;
	must("CREATE TABLE t(a, b); INSERT INTO t VALUES(1, zeroblob(40000)), (2, 3)");
	must("DELETE FROM t");
	assert_string_equal(old_values(last_entry()), "[][a=2 b=3]");
}

/* With their old values these rows need several entries, of which only the first may have a schema
 * statement. */
static void fill(void)
{
	must("CREATE TABLE t(a)");
	for (int i = 0; i < 20; i++)
		must("INSERT INTO t VALUES(zeroblob(5000))");
}

static void they_never_make_a_request_fail(void **state)
{
	(void)state;
	fill();
	size_t entries = g.log_n;
	must("DELETE FROM t; CREATE TABLE u(a)");
	assert_int_equal(g.log_n, entries + 1);
	assert_int_equal(strlen(old_values(last_entry())), 20 * strlen("[]"));
}

static void nor_a_transaction(void **state)
{
	(void)state;
	fill();
	size_t entries = g.log_n;
	assert_int_equal(send(SQL_STEP_FIRST, "DELETE FROM t"), 0);
	assert_int_equal(send(SQL_STEP_NEXT, "CREATE TABLE u(a)"), 0);
	assert_int_equal(send(SQL_STEP_COMMIT, NULL), 0);
	assert_int_equal(g.log_n, entries + 1);
	assert_int_equal(strlen(old_values(last_entry())), 20 * strlen("[]"));
}

static void a_schema_change_says_what_it_has_done(void **state)
{
	static const char *const kinds[] = {"created", "dropped", "renamed",
					    "emptied", "altered", "rewritten"};
	struct column_change c;
	struct table_event v;
	struct record r;

	(void)state;
	must("CREATE TABLE t(a, b); CREATE INDEX i ON t(a); ALTER TABLE t RENAME a TO \"to\"; "
	     "ALTER TABLE main.t RENAME TO u; ALTER TABLE u ADD c; ALTER TABLE u DROP COLUMN b; "
	     "DROP TABLE u");
	assert_true(record_iter_init(&it, last_entry()));
	while (record_next(&it, &r) == 1 && r.kind != RECORD_SCHEMA)
		;
	for (struct rd events = rd_of(r.text); table_event_next(&events, &v);) {
		buf_printf(&text, "%u %.*s %s %.*s", v.statement, (int)v.table.n, v.table.p,
			   kinds[v.kind], (int)v.change.new_name.n, v.change.new_name.p);
		while (column_change_next(&v.change.columns, &c))
			buf_printf(&text, "%.*s>%.*s", (int)c.from.n, c.from.p, (int)c.to.n,
				   c.to.p);
		buf_put_text(&text, ";");
	}
	assert_string_equal(buf_str(&text), "1 t created ;3 t altered a>to;4 t renamed u;"
					    "5 u altered >c;6 u altered b>;7 u dropped ;");
}

static void unknown_items_are_skipped_and_releases_get_none(void **state)
{
	struct buf payload, converted;
	struct record r;

	(void)state;
	must("CREATE TABLE t(a); INSERT INTO t VALUES(1)");
	must("UPDATE t SET a = 2; CREATE TABLE u(a)");
	buf_init(&payload, SIZE_MAX);
	buf_init(&converted, SIZE_MAX);
	buf_append(&payload, last_entry().p, last_entry().n);
	record_put_begin(&payload, 1, 0, 0);
	record_put_optional(&payload, RECORD_USER, slice_str("ann"));
	record_put_optional(&payload, (enum record_kind)0xf0, slice_str("from a later release"));
	record_put_range(&payload, RECORD_RANGE_KEY_MIN, 7);
	record_put_end(&payload, slice_of("", 1));
	assert_string_equal(old_values(buf_slice(&payload)), "[a=1]");

	record_legacy_convert(buf_slice(&payload), &converted);
	assert_string_equal(old_values(buf_slice(&converted)), "[]");
	buf_clear(&text);
	assert_true(record_iter_init(&it, buf_slice(&converted)));
	while (record_next(&it, &r) == 1) {
		assert_true(r.kind < RECORD_OPTIONAL);
		buf_append(&text, r.user.p, r.user.n);
	}
	assert_string_equal(buf_str(&text), "ann");
	assert_null(memchr(converted.data + converted.len - 16, RECORD_USER, 16));
	buf_done(&payload);
	buf_done(&converted);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_update_has_its_columns_and_keys_and_a_delete_all),
		TEST(a_large_row_is_logged_without_them),
		TEST(they_never_make_a_request_fail),
		TEST(nor_a_transaction),
		TEST(a_schema_change_says_what_it_has_done),
		TEST(unknown_items_are_skipped_and_releases_get_none),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

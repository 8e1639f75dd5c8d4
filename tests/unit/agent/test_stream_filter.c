/* agent/stream/filter.h: what a replica with filters is sent. */
#include "agent/stream/filter.h"
#include "common/proto/record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const struct stream_names listed = {.n = 2, .name = {"t", "Big Table"}};

static enum filter_outcome told(const char *sql, char *ret_sql)
{
	struct logged_statement s = {0};
	struct slice passes;
	struct buf own;

	buf_init(&own, 4096);
	logged_statement_follow(&s, NULL,
				&(struct record){.kind = RECORD_TEXT, .text = slice_str(sql)});
	enum filter_outcome outcome = filter_text(&listed, &s, &own, &passes);
	snprintf(ret_sql, 256, "%.*s", (int)passes.n, (const char *)passes.p);
	buf_done(&own);
	logged_statement_done(&s);
	return outcome;
}

static void statements_pass_by_the_table_they_are_about(void **state)
{
	static const struct {
		const char *sql;
		enum filter_outcome outcome;
		const char *instead;
	} cases[] = {
		{"CREATE TABLE t(x)", FILTER_WHOLE, NULL},
		{"create table if not exists main.T (x)", FILTER_WHOLE, NULL},
		{"CREATE /* u */ TABLE -- u\n \"t\"(x)", FILTER_WHOLE, NULL},
		{"CREATE TABLE [big table](x)", FILTER_WHOLE, NULL},
		{"CREATE TABLE `Big Table`(x)", FILTER_WHOLE, NULL},
		{"CREATE TABLE u(t)", FILTER_NOTHING, NULL},
		{"CREATE TABLE tt(x)", FILTER_NOTHING, NULL},
		{"CREATE TABLE \"t\"\"\"(x)", FILTER_NOTHING, NULL},
		{"CREATE VIRTUAL TABLE t USING fts5(x)", FILTER_WHOLE, NULL},
		{"CREATE VIRTUAL TABLE u USING fts5(t)", FILTER_NOTHING, NULL},
		{"CREATE INDEX i ON t(x)", FILTER_WHOLE, NULL},
		{"CREATE UNIQUE INDEX IF NOT EXISTS main.t ON u(x)", FILTER_NOTHING, NULL},
		{"CREATE UNIQUE INDEX IF NOT EXISTS i ON 't'(x)", FILTER_WHOLE, NULL},
		{"CREATE VIEW t AS SELECT 1", FILTER_NOTHING, NULL},
		{"CREATE TRIGGER g AFTER INSERT ON t BEGIN SELECT 1; END", FILTER_NOTHING, NULL},
		{"ALTER TABLE t ADD COLUMN y", FILTER_WHOLE, NULL},
		{"ALTER TABLE u ADD COLUMN y", FILTER_NOTHING, NULL},
		{"ALTER TABLE t RENAME COLUMN x TO y", FILTER_WHOLE, NULL},
		{"ALTER TABLE t RENAME x TO y", FILTER_WHOLE, NULL},
		{"ALTER TABLE t RENAME \"to\" TO y", FILTER_WHOLE, NULL},
		{"ALTER TABLE u RENAME x TO t", FILTER_NOTHING, NULL},
		{"ALTER TABLE t RENAME TO \"big table\"", FILTER_WHOLE, NULL},
		{"ALTER TABLE main.t RENAME TO u;", FILTER_PART, "DROP TABLE IF EXISTS \"t\""},
		{"ALTER TABLE u RENAME TO t", FILTER_SNAPSHOT, NULL},
		{"ALTER TABLE u RENAME TO v", FILTER_NOTHING, NULL},
		{"DROP TABLE t", FILTER_WHOLE, NULL},
		{"DROP TABLE IF EXISTS u", FILTER_NOTHING, NULL},
		{"DROP INDEX IF EXISTS main.\"i\"\"j\"", FILTER_PART,
		 "DROP INDEX IF EXISTS \"i\"\"j\""},
		{"DROP VIEW v", FILTER_NOTHING, NULL},
		{"DROP TRIGGER g", FILTER_NOTHING, NULL},
		{"ANALYZE t", FILTER_NOTHING, NULL},
		{"REINDEX", FILTER_NOTHING, NULL},
		{"PRAGMA user_version=3", FILTER_WHOLE, NULL},
		{"INSERT INTO u(rowid) SELECT id FROM t", FILTER_NOTHING, NULL},
		{"INSERT INTO t(rowid) SELECT id FROM u", FILTER_SNAPSHOT, NULL},
		{"UPDATE t SET a=1", FILTER_WHOLE, NULL},
		{"DELETE FROM \"u\"", FILTER_NOTHING, NULL},
		{"UPDATE sqlite_sequence SET seq=5 WHERE name='t'", FILTER_WHOLE, NULL},
		{"INSERT INTO sqlite_sequence SELECT 'u', max(`t`) FROM `u`", FILTER_NOTHING, NULL},
		{"INSERT INTO sqlite_stat1 VALUES('u','t','1')", FILTER_NOTHING, NULL},
		{"INSERT INTO sqlite_stat1 VALUES('t','u','1')", FILTER_WHOLE, NULL},
		{"UPDATE sqlite_schema SET sql='u' WHERE type='table' AND name='t'", FILTER_WHOLE,
		 NULL},
		{"UPDATE sqlite_schema SET sql='t' WHERE type='table' AND name='u'", FILTER_NOTHING,
		 NULL},
		{"UPDATE sqlite_schema SET sql='', name='j' WHERE tbl_name='t' AND type='index' "
		 "AND name='i'",
		 FILTER_WHOLE, NULL},
		{"UPDATE sqlite_schema SET sql='', name='t' WHERE tbl_name='u' AND type='index' "
		 "AND name='i'",
		 FILTER_NOTHING, NULL},
		{"SOMETHING new", FILTER_WHOLE, NULL},
		/* Cut off anywhere: no read past the end. */
		{"CREATE", FILTER_WHOLE, NULL},
		{"CREATE TABLE \"t", FILTER_WHOLE, NULL},
		{"CREATE TABLE /* t", FILTER_WHOLE, NULL},
		{"ALTER TABLE t RENAME TO", FILTER_WHOLE, NULL},
		{"DROP INDEX", FILTER_WHOLE, NULL},
		{"", FILTER_WHOLE, NULL},
	};
	char sql[256];

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		enum filter_outcome outcome = told(cases[i].sql, sql);
		if (outcome != cases[i].outcome)
			fail_msg("%s: %d", cases[i].sql, outcome);
		if (outcome != FILTER_SNAPSHOT)
			assert_string_equal(sql,
					    cases[i].instead ? cases[i].instead : cases[i].sql);
	}
}

static void a_virtual_table_stands_for_its_parts(void **state)
{
	(void)state;
	assert_true(filter_has_table(&listed, slice_str("T_content")));
	assert_true(filter_has_table(&listed, slice_str("big table_docsize")));
	assert_false(filter_has_table(&listed, slice_str("t_")));
	assert_false(filter_has_table(&listed, slice_str("_content")));
	assert_false(filter_has_table(&listed, slice_str("u_content")));
	assert_false(filter_has_table(&listed, slice_str("sqlite_stat1")));
}

static void put_table(struct buf *b, uint8_t number, const char *name)
{
	static const char *const columns[] = {"v"};
	struct buf d;

	buf_init(&d, 4096);
	record_definition_put(&d, name, columns, 1, "rowid", NULL, 0);
	record_put_table(b, number, buf_slice(&d));
	buf_done(&d);
}

static void put_insert(struct buf *b, uint8_t number, int64_t rowid, const char *text)
{
	struct value v = value_text(slice_str(text));

	record_put_row(b, RECORD_INSERT, number);
	wire_svarint(b, rowid);
	value_put(b, &v);
}

static void put_end(struct buf *b)
{
	struct buf a;

	buf_init(&a, 64);
	record_answer_sums(&a, 1, 1);
	record_put_end(b, buf_slice(&a));
	buf_done(&a);
}

/* What a payload says, as text. */
static void describe(struct slice payload, char *ret, size_t size)
{
	static struct record_iter it;
	struct record rec;
	size_t n = 0;
	int got;

	assert_true(record_iter_init(&it, payload));
	ret[0] = 0;
	while ((got = record_next(&it, &rec)) == 1) {
		struct record_value v;
		switch (rec.kind) {
		case RECORD_TABLE:
			n += (size_t)snprintf(ret + n, size - n, "table %.*s;",
					      (int)rec.table->name.n,
					      (const char *)rec.table->name.p);
			break;
		case RECORD_BEGIN:
			n += (size_t)snprintf(ret + n, size - n, "begin %llu %llu %llu;",
					      (unsigned long long)rec.hlc_us,
					      (unsigned long long)rec.client,
					      (unsigned long long)rec.sequence);
			break;
		case RECORD_INSERT:
			assert_true(record_value_next(&it, &v));
			n += (size_t)snprintf(ret + n, size - n, "insert %.*s %lld %.*s;",
					      (int)rec.table->name.n,
					      (const char *)rec.table->name.p, (long long)rec.rowid,
					      (int)v.value.s.n, (const char *)v.value.s.p);
			break;
		case RECORD_TEXT:
			n += (size_t)snprintf(ret + n, size - n, "%.*s;", (int)rec.text.n,
					      (const char *)rec.text.p);
			break;
		case RECORD_SEQUENCE:
			n += (size_t)snprintf(ret + n, size - n, "sequence %.*s;", (int)rec.text.n,
					      (const char *)rec.text.p);
			break;
		case RECORD_END:
			n += (size_t)snprintf(ret + n, size - n, "end %d;", rec.answer.p[0]);
			break;
		default:
			fail();
		}
	}
	assert_int_equal(got, 0);
}

struct entry {
	struct buf in, out;
};

static void begin(struct entry *en)
{
	buf_init(&en->in, 1u << 20);
	buf_init(&en->out, 1u << 20);
	record_put_batch(&en->in, 5, 1000);
}

static enum filter_outcome run(struct entry *en, char *ret, size_t size)
{
	enum filter_outcome outcome;
	struct err e;

	assert_int_equal(filter_tables(&listed, buf_slice(&en->in), &en->out, &outcome, &e), 0);
	if (outcome == FILTER_PART)
		describe(buf_slice(&en->out), ret, size);
	buf_done(&en->in);
	buf_done(&en->out);
	return outcome;
}

static void rows_of_other_tables_are_left_out(void **state)
{
	struct entry en;
	char text[1024];

	(void)state;
	begin(&en);
	put_table(&en.in, 0, "t");
	put_table(&en.in, 1, "u");
	record_put_begin(&en.in, 5, 77, 3);
	put_insert(&en.in, 1, 1, "a");
	put_insert(&en.in, 0, 2, "b");
	record_put_sequence(&en.in, slice_str("u"), NULL);
	record_put_sequence(&en.in, slice_str("T"), NULL);
	put_end(&en.in);
	/* Nothing of this one stays. */
	record_put_begin(&en.in, 6, 78, 4);
	put_insert(&en.in, 1, 3, "c");
	put_end(&en.in);
	/* The number means another table from here on. */
	record_put_begin(&en.in, 7, 79, 5);
	put_table(&en.in, 1, "big TABLE");
	put_insert(&en.in, 1, 4, "d");
	record_put_text(&en.in, slice_str("DROP INDEX i"));
	put_end(&en.in);
	assert_int_equal(run(&en, text, sizeof text), FILTER_PART);
	assert_string_equal(text, "table t;begin 1005 0 0;insert t 2 b;sequence T;end 0;"
				  "begin 1007 0 0;table big TABLE;insert big TABLE 4 d;"
				  "DROP INDEX IF EXISTS \"i\";end 0;");
}

static void an_entry_passes_whole_or_not_at_all_when_that_is_so(void **state)
{
	struct entry en;
	char text[1024];

	(void)state;
	begin(&en);
	put_table(&en.in, 3, "t");
	record_put_begin(&en.in, 0, 1, 1);
	put_insert(&en.in, 3, 1, "a");
	put_end(&en.in);
	assert_int_equal(run(&en, text, sizeof text), FILTER_WHOLE);

	begin(&en);
	put_table(&en.in, 3, "u");
	record_put_begin(&en.in, 0, 1, 1);
	put_insert(&en.in, 3, 1, "a");
	put_end(&en.in);
	assert_int_equal(run(&en, text, sizeof text), FILTER_NOTHING);

	begin(&en);
	record_put_begin(&en.in, 0, 1, 1);
	record_put_text(&en.in, slice_str("ALTER TABLE u RENAME TO t"));
	put_end(&en.in);
	assert_int_equal(run(&en, text, sizeof text), FILTER_SNAPSHOT);
}

static void damage_is_told(void **state)
{
	enum filter_outcome outcome;
	struct entry en;
	struct err e;

	(void)state;
	begin(&en);
	put_table(&en.in, 3, "t");
	record_put_begin(&en.in, 0, 1, 1);
	put_insert(&en.in, 3, 1, "a");
	put_end(&en.in);
	for (size_t n = 0; n < en.in.len; n++) {
		int rc = filter_tables(&listed, slice_of(en.in.data, n), &en.out, &outcome, &e);
		assert_true(rc == 0 || rc == ERR_CORRUPT);
		/* Cut between two items of a batch it is a shorter batch. */
		if (rc == 0)
			assert_int_equal(outcome, FILTER_NOTHING);
	}
	buf_done(&en.in);
	buf_done(&en.out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(statements_pass_by_the_table_they_are_about),
		cmocka_unit_test(a_virtual_table_stands_for_its_parts),
		cmocka_unit_test(rows_of_other_tables_are_left_out),
		cmocka_unit_test(an_entry_passes_whole_or_not_at_all_when_that_is_so),
		cmocka_unit_test(damage_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

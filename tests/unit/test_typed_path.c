/* Facts pass as fields, and text cannot imitate them: common/mysql/marks.h, and the errors and
 * descriptors of common/proto/sql.h with their form for 0.3.0. */
#include "common/mysql/marks.h"
#include "common/proto/legacy.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define S slice_str

static void a_note_counts_only_in_its_place(void **state)
{
	(void)state;
	assert_true(slice_is(marks_table_note(S("CREATE TABLE `a(`(/*my1 x*/ a)")), "x"));
	assert_null(marks_table_note(S("CREATE TABLE `(/*my1 x*/`(a)")).p);
	assert_null(marks_table_note(S("CREATE TABLE t(`/*my1 x*/`)")).p);
	assert_null(marks_table_note(S("CREATE TABLE t(a DEFAULT '(/*my1 x*/')")).p);
	assert_true(slice_is(marks_trigger_note(S("CREATE TRIGGER ` BEGIN /*my1 x*/` AFTER INSERT "
						  "ON t BEGIN /*my1 y*/ SELECT 1; END")),
			     "y"));
	assert_non_null(marks_routine(S("CREATE VIEW v AS SELECT /*routine1*/ 1")).p);
	assert_null(marks_routine(S("CREATE VIEW v AS SELECT 'AS SELECT /*routine1*/'")).p);
}

static void a_trigger_is_known_by_more_than_its_name(void **state)
{
	struct slice imitation = S("CREATE TRIGGER `t.a.touch` AFTER UPDATE ON t BEGIN "
				   "INSERT INTO u VALUES ('" MARK_LOCKS "'); END");

	(void)state;
	assert_false(marks_is_rule(imitation));
	assert_false(marks_trigger_has(imitation, MARK_LOCKS));
	assert_true(marks_trigger_has(S("BEGIN SELECT 1 " MARK_LOCKS "; END"), MARK_LOCKS));
	assert_true(marks_is_rule(S("CREATE TRIGGER `t.a.touch` AFTER UPDATE ON t WHEN NEW.a IS "
				    "OLD.a AND NEW.a IS NOT CURRENT_TIMESTAMP BEGIN UPDATE t SET "
				    "a = CURRENT_TIMESTAMP WHERE rowid = NEW.rowid; END")));
}

static void an_error_keeps_its_reason_in_both_formats(void **state)
{
	struct sql_answer sent = {.status = ERR_SQL,
				  .message = S("reworded"),
				  .detail = {.reason = REASON_NO_TABLE, .object = "notes"}};
	struct sql_answer received;
	struct buf b;

	(void)state;
	for (int legacy = 0; legacy < 2; legacy++) {
		buf_init(&b, 4096);
		(legacy ? sql_answer_encode_legacy : sql_answer_encode)(&b, &sent);
		assert_true(sql_answer_decode(buf_slice(&b), &received));
		assert_int_equal(received.detail.reason, REASON_NO_TABLE);
		assert_string_equal(received.detail.object, "notes");
		assert_true(
			slice_is(received.message, legacy ? "no such table: notes" : "reworded"));
		buf_done(&b);
	}
}

static void a_statement_keeps_its_kind_in_both_formats(void **state)
{
	struct sql_statement sent = {
		.text = S("SELECT 1"),
		.descriptor = {
			.kind = SQL_KIND_EACH_ROW, .rows_n = 3, .notes = S(""), .hints = S("")}};
	struct sql_request q = {0};
	struct sql_writer w;
	struct buf b;

	(void)state;
	buf_init(&b, 4096);
	sql_request_begin(&w, &b, &q, 1);
	sql_request_put(&b, &sent, sent.text);
	assert_true(sql_request_decode(buf_slice(&b), &q));
	struct sql_statement received = sql_first_statement(&q);
	assert_true(slice_eq(received.text, sent.text));
	assert_int_equal(received.descriptor.kind, SQL_KIND_EACH_ROW);
	assert_int_equal(received.descriptor.rows_n, 3);

	buf_clear(&b);
	legacy_statement_print(&sent, &b);
	received = (struct sql_statement){.text = buf_slice(&b)};
	legacy_statement_read(&received, 0, NULL);
	assert_int_equal(received.descriptor.kind, SQL_KIND_EACH_ROW);
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_note_counts_only_in_its_place),
		cmocka_unit_test(a_trigger_is_known_by_more_than_its_name),
		cmocka_unit_test(an_error_keeps_its_reason_in_both_formats),
		cmocka_unit_test(a_statement_keeps_its_kind_in_both_formats),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

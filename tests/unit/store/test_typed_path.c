/* Facts pass as fields, and text cannot imitate them: common/mysql/marks.h, and the errors and
 * descriptors of common/proto/sql.h with their form for 0.3.0. */
#include "common/mysql/marks.h"
#include "common/proto/event_line.h"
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

static void an_election_is_logged_as_released_consoles_read_it(void **state)
{
	static const char *const lines[ELECTION_CAUSES] = {
		"n2 leads shard-3 from term 4 on: no leader since this node started",
		"n2 leads shard-3 from term 4 on: no other node took over; no writes for 90 ms",
		"n2 leads shard-3 from term 4 on: the process of n1 ended without handing over "
		"(killed or crashed); no writes for 90 ms",
		"n2 leads shard-3 from term 4 on: the host of n1 cannot be reached any more; no "
		"writes for 90 ms",
		"n2 leads shard-3 from term 4 on: n1 handed it over; no writes for 90 ms",
		"n2 leads shard-3 from term 4 on: n1 was silent for 0.5 s (stopped, overloaded or "
		"partitioned); no writes for 90 ms",
		"n2 leads shard-3 from term 4 on: n1 stepped down; no writes for 90 ms",
		"shard-3 has a leader in term 4, 90 ms after losing n1",
	};
	struct node_event sent = {.group = 3, .term = 4, .member = "n1", .lasted_ms = 90}, read;
	struct buf b;

	(void)state;
	buf_init(&b, 1000);
	for (; sent.cause < ELECTION_CAUSES; sent.cause++) {
		bool has_outage = sent.cause != ELECTION_UNKNOWN;
		buf_clear(&b);
		event_line_print_election(&sent, "n2", 0.5, has_outage, &b);
		assert_string_equal(buf_str(&b), lines[sent.cause]);
		assert_true(event_line_read(S("event"), lines[sent.cause], &read));
		assert_int_equal(read.kind, LOGGED_ELECTION);
		assert_int_equal(read.cause, sent.cause);
		assert_true(read.group == 3 && read.term == 4);
		assert_int_equal(read.lasted_ms, has_outage ? 90 : 0);
		assert_string_equal(read.member, sent.cause > ELECTION_REELECTED ? "n1" : "");
	}
	buf_done(&b);
}

static void only_the_beginning_of_a_log_line_decides_its_event(void **state)
{
	static const struct {
		const char *part, *text;
		enum logged_kind event;
	} lines[] = {
		{"event", "n1 starts; its last run did not end in order", LOGGED_START},
		{"event", "SIGTERM: stopping", LOGGED_STOP},
		{"event", "this process was stopped for 1.0 s", LOGGED_PAUSE},
		{"event", "no longer: n2 is slow", LOGGED_RESOLVED},
		{"event", "the disk of /a b has free space again", LOGGED_RESOLVED},
		{"event", "uploaded a base copy to the backup", LOGGED_BASE_COPY},
		{"event", "n1 hands meta over to n2: why", LOGGED_LEAD_ENDED},
		{"event", "n1 leads meta no longer: why", LOGGED_LEAD_ENDED},
		{"event", "user 'a' started a leadership transfer of meta", LOGGED_TRANSFER},
		{"event", "user 'a' dropped namespace b", LOGGED_ACTION},
		{"fault", "'a' cut the network to n2 for 1.0 s", LOGGED_FAULT},
		{"fault", "'a' healed the network to n2", LOGGED_FAULT_ENDED},
		{"fault", "the network cut by 'a' to n2 has expired", LOGGED_FAULT_ENDED},
		{"fault", "a slow disk ended: expired", LOGGED_FAULT_ENDED},
		{"event", "n2 is behind; it starts again", LOGGED_NOTICE},
		{"event", "the key of user 'a' is old; switch over to a new one", LOGGED_NOTICE},
	};
	struct node_event e;

	(void)state;
	for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
		assert_true(event_line_read(S(lines[i].part), lines[i].text, &e));
		assert_int_equal(e.kind, lines[i].event);
	}
	assert_false(event_line_read(S("raft"), "n1 starts", &e));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_note_counts_only_in_its_place),
		cmocka_unit_test(a_trigger_is_known_by_more_than_its_name),
		cmocka_unit_test(an_error_keeps_its_reason_in_both_formats),
		cmocka_unit_test(a_statement_keeps_its_kind_in_both_formats),
		cmocka_unit_test(an_election_is_logged_as_released_consoles_read_it),
		cmocka_unit_test(only_the_beginning_of_a_log_line_decides_its_event),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

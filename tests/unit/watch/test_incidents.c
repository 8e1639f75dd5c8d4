/* From the agents' log lines to events, incidents and their summaries. */
#include "console/watch/report/summary.h"

#include "common/clock.h"
#include "common/proto/event_line.h"
#include "tests/unit/kits/model_kit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define FROM_US (MODEL_KIT_BEGIN_US - 3600000000u) /* 09:00:00 */
#define WARN "warn  event "
#define INFO "info  event "
#define DOWN(name) WARN "member " name " is down: its process has ended (silent for 2.0 s)"
#define LOST(name) \
	WARN "member " name " is unreachable: its host does not respond (silent for 4.0 s)"
#define BACK(name, seconds) WARN "member " name " is back (silent for " seconds ".0 s)"
#define MINORITY "; this node hears no majority, and may be cut off itself"
#define SAME_LEADER " No failover stopped writes.\n"

struct line {
	unsigned second, node;
	const char *text; /* a record may follow a tab, with ' for " */
};

static json_t *parse(const char *text)
{
	char json[256];

	snprintf(json, sizeof json, "%s", text);
	for (char *c = json; (c = strchr(c, '\''));)
		*c = '"';
	json_t *parsed = json_loads(json, 0, NULL);
	assert_non_null(parsed);
	return parsed;
}

static void take_line(struct model *m, const struct line *l)
{
	struct news news = {.at_us = MODEL_KIT_BEGIN_US, .node = l->node, .kind = NEWS_PAST};
	char time[CLOCK_TEXT_BYTES];

	clock_format(FROM_US + l->second * 1000000ull, time);
	size_t n = strcspn(l->text, "\t");
	news.of = json_pack("{s:s++%,s:o*}", "line", time, " ", l->text, n, "event",
			    l->text[n] ? parse(l->text + n) : NULL);
	model_take(m, &news);
	news_done(&news);
}

/* wanted: a line for each incident, with the range of its events. Each log line arrives twice. */
static void check(const char *absent, const char *wanted, const struct line *lines)
{
	static struct model_kit kit;
	struct model *m = model_new();
	struct incident_timeline t = {.from_us = FROM_US,
				      .to_us = MODEL_KIT_BEGIN_US,
				      .absent = {absent},
				      .absent_n = absent != NULL};
	struct incident in;
	struct buf b;

	model_kit_begin(&kit, m, 3, 1);
	for (int copy = 0; copy < 2; copy++)
		for (const struct line *l = lines; l->text; l++)
			take_line(m, l);
	for (; t.n < model_events_until(m, t.to_us - 1); t.n++)
		t.events[t.n] = model_event(m, t.n);
	buf_init(&b, 4096);
	for (size_t at = 0; incident_next(&t, at, &in); at = in.end) {
		buf_printf(&b, "%zu-%zu ", in.first, in.end - 1);
		summary_put_period(&b, &in);
		buf_put_text(&b, ": ");
		summary_put_incident(&b, &in);
		buf_put_text(&b, "\n");
	}
	assert_string_equal(buf_str(&b), wanted);
	buf_done(&b);
	model_free(m);
}
#define CHECK(absent, wanted, ...) \
	((void)state, check(absent, wanted, (const struct line[]){__VA_ARGS__, {0}}))

static void liveness_lines_are_read_as_written(void **state)
{
	(void)state;
	for (enum liveness p = 0; p < LIVENESS_KINDS; p++) {
		struct node_event written = {.member = "db-1",
					     .liveness = p,
					     .lasted_ms = 86400100,
					     .in_minority = p % 2},
				  read;
		struct buf b;
		buf_init(&b, 512);
		event_line_print_liveness(&written, &b);
		assert_true(event_line_read(slice_str("event"), buf_str(&b), &read));
		assert_int_equal(read.kind, LOGGED_LIVENESS);
		assert_string_equal(read.member, written.member);
		assert_int_equal(read.liveness, p);
		assert_int_equal(read.lasted_ms, written.lasted_ms);
		assert_int_equal(read.in_minority, written.in_minority);
		buf_done(&b);
	}
}

static void records_have_the_documented_format(void **state)
{
	static const struct {
		struct node_event event;
		const char *json;
	} records[] = {
		{{.kind = LOGGED_TRANSFER}, "{'kind':'transfer'}"},
		{{.kind = LOGGED_RESOLVED, .topic = "disk_full"},
		 "{'kind':'resolved','topic':'disk_full'}"},
		{{.kind = LOGGED_ELECTION,
		  .cause = ELECTION_LONG_WAIT,
		  .member = "n1",
		  .lasted_ms = 90,
		  .group = 3,
		  .term = 4},
		 "{'kind':'election','cause':'long_wait','member':'n1','lasted_ms':90,'group':3,'"
		 "term':4}"},
		{{.kind = LOGGED_LIVENESS,
		  .liveness = LIVENESS_NEVER_HEARD,
		  .member = "n2",
		  .lasted_ms = 2001,
		  .in_minority = true},
		 "{'kind':'liveness','state':'never_heard','member':'n2','lasted_ms':2001,'in_"
		 "minority':true}"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof records / sizeof *records; i++) {
		json_t *wanted = parse(records[i].json),
		       *written = node_event_json(&records[i].event);
		struct node_event read;
		assert_true(json_equal(written, wanted));
		assert_true(node_event_read(wanted, &read));
		json_t *again = node_event_json(&read);
		assert_true(json_equal(again, wanted));
		json_decref(again);
		json_decref(written);
		json_decref(wanted);
	}
}

static void the_record_counts_whatever_its_line_says(void **state)
{
	CHECK(NULL,
	      "0-2 2026-01-31 09:01:39, for 10m00s: n3 was down for 10m00s (its process has "
	      "ended). A change of leader stopped writes for 160 ms.\n",
	      {100, 1,
	       WARN "a\t{'kind':'election','cause':'killed','member':'n3','lasted_ms':160,'group':"
		    "0,'term':2}"},
	      {102, 1,
	       BACK("n2", "9") "\t{'kind':'liveness','state':'process_ended','member':'n3','lasted_"
			       "ms':2000,'later':1}"},
	      {700, 3, INFO "b\t{'kind':'start'}"});
	CHECK(NULL, "0-2 2026-01-31 09:01:40, for 10m00s: n1: syncs are slow." SAME_LEADER,
	      {100, 1, WARN "syncs are slow\t{'kind':'notice','topic':'a'}"},
	      {200, 1, INFO "no longer: syncs are slow\t{'kind':'resolved','topic':'b'}"},
	      {700, 1, INFO "all is well\t{'kind':'resolved','topic':'a'}"});
}

static void a_line_is_read_if_its_record_is_too_new(void **state)
{
	CHECK(NULL,
	      "0-1 2026-01-31 09:01:40, for 3.0 s: n3 was down for 3.0 s (its process has "
	      "ended)." SAME_LEADER,
	      {102, 1, DOWN("n3") "\t{'kind':'liveness','state':'later','member':'n2'}"},
	      {103, 1, BACK("n3", "3") "\t{'kind':'later'}"});
}

static void routine_is_no_incident(void **state)
{
	CHECK(NULL, "", {1, 1, INFO "n1 starts"},
	      {2, 1, INFO "n1 leads meta from term 1 on: no leader since this node started"},
	      {30, 2, INFO "n2 leads meta from term 2 on: n1 handed it over; no writes for 3 ms"},
	      {40, 2,
	       INFO "user 'eve' member n3 is down: its process has ended (silent for 2.0 s)"});
}

static void a_death_its_failover_and_the_return_are_one_incident(void **state)
{
	CHECK(NULL,
	      "1-5 2026-01-31 09:01:39, for 10m00s: n3 was down for 10m00s (its process has "
	      "ended). A change of leader stopped writes for 160 ms.\n",
	      {10, 1, INFO "user 'ann' created namespace a"},
	      {99, 1, INFO "user 'ann' asked to kill n3"},
	      {100, 1,
	       WARN "n1 leads meta from term 2 on: the process of n3 ended; no writes for 160 ms"},
	      {102, 1, DOWN("n3")},
	      {150, 2, WARN "member n3 is down: its process has ended (silent for 50.0 s)"},
	      {700, 3, WARN "n3 starts; its last run did not end in order"},
	      {701, 2, BACK("n3", "601")}, {702, 1, BACK("n3", "602")},
	      {730, 1, INFO "user 'ann' created namespace b"});
}

static void a_quiet_minute_separates_incidents(void **state)
{
	CHECK("n2",
	      "0-2 2026-01-31 09:01:40, for 20.0 s: n3 was down for 20.0 s (it was "
	      "stopped)." SAME_LEADER "3-3 2026-01-31 09:03:20, for 56m40s so far: n2 has been "
	      "down for 56m40s (its process has ended)." SAME_LEADER,
	      {100, 3, INFO "SIGTERM: stopping"}, {103, 1, DOWN("n3")}, {120, 3, INFO "n3 starts"},
	      {202, 1, DOWN("n2")});
}

static void two_quick_deaths_are_both_shown(void **state)
{
	CHECK(NULL,
	      "0-3 2026-01-31 09:01:40, for 9.0 s: n3 was down for 3.0 s (its process has ended). "
	      "n3 was down for 4.0 s (its process has ended)." SAME_LEADER,
	      {102, 1, DOWN("n3")}, {102, 2, DOWN("n3")}, {103, 1, BACK("n3", "3")},
	      {107, 2, DOWN("n3")}, {107, 1, DOWN("n3")}, {109, 1, BACK("n3", "4")});
}

static void a_node_that_is_cut_off_is_not_believed(void **state)
{
	CHECK("n3",
	      "0-2 2026-01-31 09:01:40, for 58m20s so far: n3 has been down for 58m20s (its host "
	      "does not respond)." SAME_LEADER,
	      {104, 1, LOST("n3")}, {105, 3, LOST("n1") MINORITY}, {105, 3, LOST("n2") MINORITY});
}

static void the_last_survivor_is_believed(void **state)
{
	CHECK("n1",
	      "0-0 2026-01-31 09:01:40, for 58m20s so far: n1 has been down for 58m20s (its host "
	      "does not respond)." SAME_LEADER,
	      {104, 3, LOST("n1") MINORITY});
}

static void an_absence_may_lack_its_beginning_or_end(void **state)
{
	CHECK(NULL,
	      "0-0 2026-01-31 08:59:00, for 90.0 s: n9 was down for 90.0 s, and was then "
	      "removed." SAME_LEADER "1-1 2026-01-31 09:03:20, for 2.0 s: n2 was down for an "
	      "unknown time (its process has ended)." SAME_LEADER,
	      {30, 1, WARN "member n9 was removed (silent for 90.0 s)"}, {202, 1, DOWN("n2")});
}

static void a_problem_lasts_until_its_own_end(void **state)
{
	CHECK(NULL,
	      "0-2 2026-01-31 09:01:40, for 10m00s: n1: syncs take 300 ms; check the "
	      "disk." SAME_LEADER,
	      {100, 1, WARN "syncs take 300 ms; check the disk"},
	      {200, 1, INFO "no longer: the certificate expires soon"},
	      {700, 1, INFO "no longer: syncs take 120 ms"});
}

static void later_problems_are_named_once_unless_brief(void **state)
{
	CHECK(NULL,
	      "0-4 2026-01-31 09:01:40, for 30.0 s: n1: syncs take 300 ms. n2: the disk is "
	      "full." SAME_LEADER,
	      {100, 1, WARN "syncs take 300 ms"}, {110, 2, WARN "the clock is off"},
	      {111, 2, INFO "no longer: the clock is off"},
	      {120, 2, WARN "the disk is full; free some space"},
	      {130, 3, WARN "the disk is full; free some space"});
}

static void the_outage_after_a_power_failure_is_unknown(void **state)
{
	CHECK(NULL,
	      "0-1 2026-01-31 09:01:40: n1 starts; it crashed. Writes stopped for an unknown "
	      "time.\n",
	      {100, 1, WARN "n1 starts; it crashed"},
	      {101, 1, INFO "n1 leads meta from term 5 on: no leader since this node started"});
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(liveness_lines_are_read_as_written),
		cmocka_unit_test(records_have_the_documented_format),
		cmocka_unit_test(the_record_counts_whatever_its_line_says),
		cmocka_unit_test(a_line_is_read_if_its_record_is_too_new),
		cmocka_unit_test(routine_is_no_incident),
		cmocka_unit_test(a_death_its_failover_and_the_return_are_one_incident),
		cmocka_unit_test(a_quiet_minute_separates_incidents),
		cmocka_unit_test(two_quick_deaths_are_both_shown),
		cmocka_unit_test(a_node_that_is_cut_off_is_not_believed),
		cmocka_unit_test(the_last_survivor_is_believed),
		cmocka_unit_test(an_absence_may_lack_its_beginning_or_end),
		cmocka_unit_test(a_problem_lasts_until_its_own_end),
		cmocka_unit_test(later_problems_are_named_once_unless_brief),
		cmocka_unit_test(the_outage_after_a_power_failure_is_unknown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Written schedules of faults: what is read, and what is said of mistakes. */
#include "console/testing/faults/schedule.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static int parse(const char *text, struct schedule **ret_schedule, struct err *e)
{
	FILE *f = fmemopen((void *)(uintptr_t)text, strlen(text), "r");

	assert_non_null(f);
	int rc = schedule_parse(ret_schedule, f, "x.ini", e);
	fclose(f);
	return rc;
}

static void steps_come_with_their_times_in_order(void **state)
{
	struct schedule *s;
	struct err e = {0};

	(void)state;
	if (parse("# of three\n"
		  "[chaos]\n"
		  "title = A title\n"
		  "\n"
		  "[0s]\n"
		  "do = fault add n2 clock -500ms --for 10s\n"
		  "  expect = another-leader within 2s\n"
		  "[1m30s]\n"
		  "fails = sql -e \"INSERT INTO t VALUES('a b')\"\n"
		  "expect = verify\n",
		  &s, &e))
		fail_msg("%s", e.text);
	assert_string_equal(s->title, "A title");
	assert_int_equal(s->n, 4);
	assert_int_equal(s->steps[0].verb, SCHEDULE_DO);
	assert_string_equal(s->steps[0].text, "fault add n2 clock -500ms --for 10s");
	assert_int_equal(s->steps[0].line, 6);
	assert_int_equal(s->steps[1].state, EXPECT_ANOTHER_LEADER);
	assert_int_equal(s->steps[1].within_ms, 2000);
	assert_int_equal(s->steps[2].verb, SCHEDULE_FAILS);
	assert_int_equal(s->steps[2].at_ms, 90000);
	assert_int_equal(s->steps[3].within_ms, SCHEDULE_WITHIN_MS);
	schedule_free(s);
}

static void a_mistake_is_told_with_its_line_and_what_is_allowed(void **state)
{
	static const struct {
		const char *text, *says;
	} wrong[] = {
		{"[0s]\ndo = explode n1\n",
		 "x.ini:2: unknown action 'explode'; the actions are fault, heal"},
		{"[0s]\n\ndo = kill\n", "x.ini:3: kill: NODE... is missing"},
		{"[0s]\ndo = kill n1 --hard\n", "x.ini:2: kill: "},
		{"[0s]\ndo = sql -e \"x\n",
		 "x.ini:2: the command is missing or has an unterminated quote"},
		{"[0s]\nexpect = sunshine\n",
		 "x.ini:2: unknown state 'sunshine' to expect; the states are "},
		{"[0s]\nexpect = leader in 2s\n",
		 "x.ini:2: leader may be followed only by 'within'"},
		{"[0s]\nwhen = leader\n",
		 "x.ini:2: unknown key 'when'; the keys here are do, fails"},
		{"[soon]\ndo = heal\n", "x.ini:2: [soon] is not a time"},
		{"[5s]\ndo = heal\n[1s]\ndo = heal\n", "x.ini:4: [1s] comes after a later time"},
		{"[chaos]\nnodes = 3\n",
		 "x.ini:2: unknown key 'nodes'; the only key here is title"},
		{"do = heal\n", "x.ini:1: 'do' comes before the first section"},
		{"[0s]\nheal\n", "x.ini:2: expected 'key = value'"},
		{"[0s]\n", "x.ini: no steps"},
	};
	struct schedule *s;

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		struct err e = {0};
		assert_int_equal(parse(wrong[i].text, &s, &e), ERR_CONFIG);
		if (strncmp(e.text, wrong[i].says, strlen(wrong[i].says)) != 0)
			fail_msg("'%s' instead of '%s'", e.text, wrong[i].says);
	}
}

static void those_that_come_with_drover_are_right(void **state)
{
	static const char *const files[] = {"ini/chaos-leader-isolated.ini",
					    "ini/chaos-rolling-kills.ini",
					    "ini/chaos-asymmetric-link.ini"};

	(void)state;
	for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
		struct schedule *s;
		struct err e = {0};
		if (schedule_load(&s, files[i], &e))
			fail_msg("%s", e.text);
		assert_true(s->title[0] != 0);
		schedule_free(s);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(steps_come_with_their_times_in_order),
		cmocka_unit_test(a_mistake_is_told_with_its_line_and_what_is_allowed),
		cmocka_unit_test(those_that_come_with_drover_are_right),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

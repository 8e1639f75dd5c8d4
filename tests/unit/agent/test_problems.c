#include "agent/base/problems.h"

#include "agent/consensus/pace.h"
#include "common/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include <unistd.h>

static struct problem list[PROBLEMS_MAX];

static void the_gravest_comes_first(void **state)
{
	struct problems *p = problems_new();

	(void)state;
	problem_found(p, PROBLEM_VERSION, 2, 0, "upgrade n2", "n2 runs %s", "0.1.0");
	problem_found(p, PROBLEM_CLOCK, 0, 0, "set it", "off");
	problem_found(p, PROBLEM_DISK_FULL, 0, 0, "make room", "full");
	assert_int_equal(problems_list(p, list), 3);
	assert_int_equal(list[0].kind, PROBLEM_DISK_FULL);
	assert_int_equal(list[1].kind, PROBLEM_CLOCK);
	assert_string_equal(list[2].detail, "n2 runs 0.1.0");
	assert_string_equal(list[2].remedy, "upgrade n2");
	problem_gone(p, PROBLEM_VERSION, 3);
	problem_gone(p, PROBLEM_DISK_FULL, 0);
	assert_int_equal(problems_list(p, list), 2);
	assert_int_equal(list[0].kind, PROBLEM_CLOCK);
	problems_free(p);
}

static void found_again_it_is_the_same_one(void **state)
{
	struct problems *p = problems_new();

	(void)state;
	problem_found(p, PROBLEM_DISK_FULL, 0, 0, "make room", "3 MiB left");
	problems_list(p, list);
	uint64_t since_us = list[0].since_us;
	usleep(20000);
	problem_found(p, PROBLEM_DISK_FULL, 0, 0, "make room", "2 MiB left");
	assert_int_equal(problems_list(p, list), 1);
	assert_string_equal(list[0].detail, "2 MiB left");
	/* It is told in whole milliseconds. */
	assert_in_range(list[0].since_us, since_us - 2000, since_us + 2000);
	problems_free(p);
}

static void what_is_not_said_again_lapses(void **state)
{
	struct problems *p = problems_new();

	(void)state;
	problem_found(p, PROBLEM_KEY, 2, 1, "", "for a moment");
	problem_found(p, PROBLEM_KEY, 3, 3600000, "", "for an hour");
	while (problems_list(p, list) == 2)
		usleep(1000);
	assert_int_equal(list[0].about, 3);
	problems_free(p);
}

static void a_milder_one_makes_room(void **state)
{
	struct problems *p = problems_new();

	(void)state;
	for (uint32_t i = 0; i < PROBLEMS_MAX + 5; i++)
		problem_found(p, PROBLEM_SETTING, i, 0, "", "setting");
	problem_found(p, PROBLEM_VERSION, 1, 0, "", "a note has no room");
	assert_int_equal(problems_list(p, list), PROBLEMS_MAX);
	assert_int_equal(list[PROBLEMS_MAX - 1].kind, PROBLEM_SETTING);
	problem_found(p, PROBLEM_DISK_FULL, 0, 0, "", "full");
	assert_int_equal(problems_list(p, list), PROBLEMS_MAX);
	assert_int_equal(list[0].kind, PROBLEM_DISK_FULL);
	problems_free(p);
}

static void a_text_that_is_too_long_is_cut(void **state)
{
	struct problems *p = problems_new();
	char text[2 * PROBLEM_TEXT_MAX];

	(void)state;
	memset(text, 'x', sizeof text - 1);
	text[sizeof text - 1] = 0;
	problem_found(p, PROBLEM_CLOCK, 0, 0, text, "%s", text);
	assert_int_equal(problems_list(p, list), 1);
	assert_int_equal(strlen(list[0].detail), PROBLEM_TEXT_MAX - 1);
	assert_int_equal(strlen(list[0].remedy), PROBLEM_TEXT_MAX - 1);
	json_t *json = problems_json(p);
	assert_string_equal(json_string_value(json_object_get(json_array_get(json, 0), "grade")),
			    "warns");
	json_decref(json);
	problems_free(p);
}

/* --- pace --- */

static void lateness_is_the_oldest_entrys_age(void **state)
{
	struct pace *p = pace_new(2);

	(void)state;
	assert_int_equal(pace_late_ms(p, 1, 0), 0);
	pace_observe(p, 1, 3, 10);
	usleep(30000);
	pace_observe(p, 1, 3, 20);
	assert_int_equal(pace_commit(p, 1), 20);
	assert_int_equal(pace_late_ms(p, 1, 20), 0);
	assert_true(pace_late_ms(p, 1, 9) >= 30);
	assert_true(pace_late_ms(p, 1, 9) >= pace_late_ms(p, 1, 10) + 29);
	assert_int_equal(pace_commit(p, 0), 0);
	pace_free(p);
}

static void who_was_cut_off_is_not_listened_to(void **state)
{
	struct pace *p = pace_new(1);

	(void)state;
	pace_observe(p, 0, 5, 10);
	usleep(20000);
	pace_observe(p, 0, 4, 99);
	assert_int_equal(pace_commit(p, 0), 10);
	assert_true(pace_silent_ms(p, 0) >= 20);
	/* What this node finds out by itself is no leader's word. */
	pace_committed(p, 0, 12);
	assert_int_equal(pace_commit(p, 0), 12);
	assert_true(pace_silent_ms(p, 0) >= 20);
	pace_observe(p, 0, 5, 11);
	assert_int_equal(pace_commit(p, 0), 12);
	assert_true(pace_silent_ms(p, 0) < 20000);
	pace_free(p);
}

/* Far more changes than marks: a lag may be told somewhat too large, never too small. */
static void old_times_grow_coarse(void **state)
{
	enum { COMMITS = 700 };
	struct pace *p = pace_new(1);
	uint64_t begun_ms[COMMITS + 1], told_ms[COMMITS + 1];

	(void)state;
	for (uint64_t i = 1; i <= COMMITS; i++) {
		begun_ms[i] = clock_mono_ms();
		pace_observe(p, 0, 1, i);
		told_ms[i] = clock_mono_ms();
		usleep(1000);
	}
	for (uint64_t i = 1; i <= COMMITS; i++) {
		uint64_t least = clock_mono_ms() - told_ms[i];
		uint64_t late = pace_late_ms(p, 0, i - 1);
		uint64_t most = clock_mono_ms() - begun_ms[i];
		assert_true(late >= least && late <= most + most / 2 + 1);
	}
	assert_int_equal(pace_late_ms(p, 0, COMMITS), 0);
	pace_free(p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_gravest_comes_first),
		cmocka_unit_test(found_again_it_is_the_same_one),
		cmocka_unit_test(what_is_not_said_again_lapses),
		cmocka_unit_test(a_milder_one_makes_room),
		cmocka_unit_test(a_text_that_is_too_long_is_cut),
		cmocka_unit_test(lateness_is_the_oldest_entrys_age),
		cmocka_unit_test(who_was_cut_off_is_not_listened_to),
		cmocka_unit_test(old_times_grow_coarse),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

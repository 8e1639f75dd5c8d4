/* agent/stream/sync.h: a replica's states and pauses, on a clock of the test's. */
#include "agent/stream/sync.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void pauses_grow_to_a_minute_give_or_take_a_quarter(void **state)
{
	static const uint64_t want_ms[] = {1000, 2000, 4000, 8000, 16000, 32000, 60000, 60000};
	uint64_t least = UINT64_MAX, most = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 200; seed++) {
		uint64_t now = 5000;
		struct sync s;
		sync_init(&s, 1, 0, 100, seed, now);
		for (size_t i = 0; i < sizeof want_ms / sizeof want_ms[0]; i++) {
			assert_true(sync_due(&s, now));
			sync_dialing(&s, now);
			assert_int_equal(s.state, SYNC_CONNECTING);
			assert_false(sync_due(&s, now));
			sync_lost(&s, now);
			uint64_t pause = s.due_ms - now;
			assert_in_range(pause, want_ms[i] * 3 / 4, want_ms[i] * 5 / 4);
			if (i == 0) {
				least = pause < least ? pause : least;
				most = pause > most ? pause : most;
			}
			assert_false(sync_due(&s, s.due_ms - 1));
			now = s.due_ms;
		}
	}
	/* The seeds do spread. */
	assert_true(least < 850 && most > 1150);
}

static void other_sources_are_tried_before_it_pauses(void **state)
{
	uint64_t now = 1000;
	struct sync s;

	(void)state;
	sync_init(&s, 3, 4, 100, 7, now);
	assert_int_equal(s.source, 1);
	for (int round = 0; round < 3; round++) {
		for (int i = 0; i < 3; i++) {
			sync_dialing(&s, now);
			sync_lost(&s, now);
			if (i < 2)
				assert_true(s.due_ms - now < 50);
			else
				assert_true(s.due_ms - now >= 750u << round);
			now = s.due_ms;
		}
		assert_int_equal(s.source, 1);
	}
}

static void after_max_retries_it_says_so_and_goes_on_slowly(void **state)
{
	uint64_t now = 0;
	struct sync s;

	(void)state;
	sync_init(&s, 2, 0, 4, 3, now);
	for (int i = 0; i < 4; i++) {
		assert_false(sync_gave_up(&s));
		sync_dialing(&s, now);
		sync_lost(&s, now);
		now = i < 3 ? s.due_ms : now;
	}
	assert_true(sync_gave_up(&s));
	assert_in_range(s.due_ms - now, 45000, 75000);
	now = s.due_ms;
	assert_true(sync_due(&s, now));
	/* One frame, and all is forgotten. */
	sync_dialing(&s, now);
	sync_heard(&s, false, now);
	assert_false(sync_gave_up(&s));
	assert_int_equal(s.retries, 0);
}

static void frames_make_it_syncing_and_synced_and_silence_ends_it(void **state)
{
	struct sync s;

	(void)state;
	sync_init(&s, 1, 0, 10, 3, 0);
	/* Nobody is followed: a late frame changes nothing. */
	sync_heard(&s, true, 0);
	assert_int_equal(s.state, SYNC_DISCONNECTED);
	assert_false(sync_silent(&s, 1000000));
	sync_dialing(&s, 100);
	assert_false(sync_silent(&s, 100 + SYNC_SILENCE_MS - 1));
	assert_true(sync_silent(&s, 100 + SYNC_SILENCE_MS));
	sync_heard(&s, false, 500);
	assert_int_equal(s.state, SYNC_SYNCING);
	sync_heard(&s, true, 600);
	assert_int_equal(s.state, SYNC_SYNCED);
	sync_heard(&s, false, 700);
	assert_int_equal(s.state, SYNC_SYNCING);
	assert_true(sync_silent(&s, 700 + SYNC_SILENCE_MS));
	sync_lost(&s, 5000);
	assert_int_equal(s.state, SYNC_DISCONNECTED);
}

static void a_source_that_cannot_be_right_is_left_for_a_minute(void **state)
{
	struct sync s;

	(void)state;
	sync_init(&s, 1, 0, 10, 3, 0);
	sync_dialing(&s, 0);
	sync_refused(&s, 1000);
	assert_in_range(s.due_ms, 46000, 76000);
	assert_int_equal(s.retries, 1);
}

/* One that refuses, or a long time without any, keeps nobody from the next source. */
static void all_sources_are_tried_between_long_pauses(void **state)
{
	uint64_t now = 0;
	struct sync s;

	(void)state;
	sync_init(&s, 3, 0, 4, 3, now);
	for (int i = 1; i <= 12; i++) {
		sync_dialing(&s, now);
		if (i % 2)
			sync_refused(&s, now);
		else
			sync_lost(&s, now);
		if (i % 3)
			assert_true(s.due_ms - now < 50);
		else if (i > 4)
			assert_in_range(s.due_ms - now, 45000, 75000);
		now = s.due_ms;
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pauses_grow_to_a_minute_give_or_take_a_quarter),
		cmocka_unit_test(other_sources_are_tried_before_it_pauses),
		cmocka_unit_test(after_max_retries_it_says_so_and_goes_on_slowly),
		cmocka_unit_test(frames_make_it_syncing_and_synced_and_silence_ends_it),
		cmocka_unit_test(a_source_that_cannot_be_right_is_left_for_a_minute),
		cmocka_unit_test(all_sources_are_tried_between_long_pauses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

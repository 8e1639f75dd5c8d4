#include "agent/mysql/wire/turns.h"
#include "common/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>
#include <cmocka.h>

struct stand_in {
	struct turns *turns;
	atomic_uint got; /* turns */
};

/* Takes each turn that it can get, and keeps it. */
static void *stand_by(void *arg)
{
	struct stand_in *s = arg;

	while (turns_wait(s->turns))
		atomic_fetch_add(&s->got, 1);
	return NULL;
}

static void begin(struct turns *t, struct stand_in *s, pthread_t *ret_thread)
{
	turns_init(t);
	assert_true(turns_wait(t));
	*s = (struct stand_in){.turns = t};
	assert_int_equal(pthread_create(ret_thread, NULL, stand_by, s), 0);
}

static void end(struct turns *t, pthread_t thread)
{
	turns_stop(t);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_false(turns_wait(t));
}

static void after_a_long_absence_the_other_thread_has_the_turn(void **state)
{
	struct turns t;
	struct stand_in other;
	pthread_t thread;

	(void)state;
	begin(&t, &other, &thread);
	uint64_t left_ms = turns_leave(&t);
	while (atomic_load(&other.got) == 0)
		usleep(1000);
	assert_true(clock_mono_ms() >= left_ms + TURNS_AWAY_MS);
	assert_false(turns_return(&t, left_ms));
	end(&t, thread);
}

static void who_comes_back_at_once_keeps_the_turn(void **state)
{
	struct turns t;
	struct stand_in other;
	pthread_t thread;
	unsigned kept = 0;

	(void)state;
	begin(&t, &other, &thread);
	/* A busy machine may make an absence long; then it is lost rightly. */
	for (bool mine = true; mine && kept < 20000; kept += mine) {
		uint64_t left_ms = turns_leave(&t);
		mine = turns_return(&t, left_ms);
		assert_true(mine || clock_mono_ms() >= left_ms + TURNS_AWAY_MS);
	}
	while (kept < 20000 && atomic_load(&other.got) == 0)
		usleep(1000);
	assert_int_equal(atomic_load(&other.got), kept < 20000);
	end(&t, thread);
}

/* The other thread sleeps for good when there were no absences for a while. */
static void an_absence_after_a_quiet_time_is_seen(void **state)
{
	struct turns t;
	struct stand_in other;
	pthread_t thread;

	(void)state;
	begin(&t, &other, &thread);
	while (atomic_load(&t.watched))
		usleep(10000);
	turns_leave(&t);
	while (atomic_load(&other.got) == 0)
		usleep(1000);
	end(&t, thread);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(after_a_long_absence_the_other_thread_has_the_turn),
		cmocka_unit_test(who_comes_back_at_once_keeps_the_turn),
		cmocka_unit_test(an_absence_after_a_quiet_time_is_seen),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

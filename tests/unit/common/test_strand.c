#include "common/strand.h"
#include "common/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#define CALLERS 4
#define CALLS 20000

/* A strand that counts what was put down for it. */
struct counter {
	struct strand strand;
	atomic_uint put; /* by callers */
	unsigned taken;	 /* only `run` uses it: the sanitizer would see two threads in it */
	atomic_uint taken_shown, runs;
	atomic_bool inside;
	pthread_t by;		/* who ran it last */
	struct counter *calls;	/* called by each run */
	atomic_bool *waits_for; /* `run` does not return before it is set */
	atomic_bool *sets;	/* by each run */
	uint64_t due_in_us;	/* 0: never again */
};

static uint64_t count(void *ctx)
{
	struct counter *c = ctx;

	assert_false(atomic_exchange(&c->inside, true));
	c->by = pthread_self();
	c->taken = atomic_load(&c->put);
	atomic_store(&c->taken_shown, c->taken);
	atomic_fetch_add(&c->runs, 1);
	if (c->sets)
		atomic_store(c->sets, true);
	while (c->waits_for && !atomic_load(c->waits_for))
		usleep(100);
	if (c->calls) {
		atomic_fetch_add(&c->calls->put, 1);
		strand_call(&c->calls->strand);
	}
	uint64_t due_us = c->due_in_us ? clock_mono_us() + c->due_in_us : UINT64_MAX;
	atomic_store(&c->inside, false);
	return due_us;
}

static void wait_for(atomic_uint *n, unsigned least)
{
	while (atomic_load(n) < least)
		usleep(100);
}

/* Starts it and lets its thread have its first run. */
static void begin(struct counter *c, bool quick)
{
	struct err e;

	strand_init(&c->strand, count, c, quick);
	assert_int_equal(strand_start(&c->strand, "test", &e), 0);
	wait_for(&c->runs, 1);
	for (bool sleeps = false; !sleeps; usleep(100)) {
		pthread_mutex_lock(&c->strand.lock);
		sleeps = c->strand.sleeps_until_us != 0;
		pthread_mutex_unlock(&c->strand.lock);
	}
}

static void end(struct counter *c)
{
	strand_stop(&c->strand);
	strand_done(&c->strand);
}

static void put(struct counter *c)
{
	atomic_fetch_add(&c->put, 1);
	strand_call(&c->strand);
}

/* --- tests --- */

static void its_thread_does_the_work(void **state)
{
	struct counter c = {0};

	(void)state;
	begin(&c, false);
	put(&c);
	wait_for(&c.taken_shown, 1);
	end(&c);
	assert_true(pthread_equal(c.by, c.strand.thread));
}

static void a_helper_does_the_work_of_idle_strands(void **state)
{
	struct counter log = {0}, loop = {0};

	(void)state;
	begin(&log, false);
	begin(&loop, true);
	loop.calls = &log;
	strand_gather();
	put(&loop);
	assert_int_equal(atomic_load(&loop.taken_shown), 0);
	strand_help(true);
	/* Both are done, and no thread was needed. */
	assert_int_equal(atomic_load(&loop.taken_shown), 1);
	assert_int_equal(atomic_load(&log.taken_shown), 1);
	assert_true(pthread_equal(loop.by, pthread_self()));
	assert_true(pthread_equal(log.by, pthread_self()));
	end(&loop);
	end(&log);
}

static void a_brief_helper_leaves_the_disk_to_others(void **state)
{
	struct counter log = {0}, executor = {0};

	(void)state;
	begin(&log, false);
	begin(&executor, false);
	log.strand.syncs = true;
	executor.calls = &log;
	strand_gather();
	put(&executor);
	strand_help_briefly();
	assert_int_equal(atomic_load(&executor.taken_shown), 1);
	assert_true(pthread_equal(executor.by, pthread_self()));
	wait_for(&log.taken_shown, 1);
	end(&executor);
	end(&log);
	assert_true(pthread_equal(log.by, log.strand.thread));
}

static void who_may_not_stay_wakes_the_threads(void **state)
{
	struct counter c = {0};

	(void)state;
	begin(&c, true);
	strand_gather();
	put(&c);
	strand_help(false);
	wait_for(&c.taken_shown, 1);
	end(&c);
	assert_true(pthread_equal(c.by, c.strand.thread));
}

static void of_two_slow_strands_one_is_left_to_its_thread(void **state)
{
	atomic_bool done = false;
	struct counter first = {0}, second = {0};

	(void)state;
	begin(&first, false);
	begin(&second, false);
	/* The first cannot end before the second has run. */
	first.waits_for = second.sets = &done;
	strand_gather();
	put(&first);
	put(&second);
	pthread_t helper = pthread_self();
	strand_help(true);
	wait_for(&second.taken_shown, 1);
	end(&first);
	end(&second);
	assert_true(pthread_equal(first.by, helper));
	assert_true(pthread_equal(second.by, second.strand.thread));
}

static void after_a_quick_sync_the_helper_does_the_rest(void **state)
{
	struct counter log = {0}, executor = {0};

	(void)state;
	begin(&log, false);
	begin(&executor, false);
	log.strand.syncs = true;
	strand_gather();
	put(&log);
	put(&executor);
	strand_help(true);
	assert_int_equal(atomic_load(&executor.taken_shown), 1);
	assert_true(pthread_equal(executor.by, pthread_self()));
	end(&log);
	end(&executor);
}

struct hanging {
	struct counter log, executor;
};

static void *call_the_executor_during_the_sync(void *arg)
{
	struct hanging *h = arg;

	wait_for(&h->log.runs, 2);
	usleep(2 * STRAND_SYNC_US);
	put(&h->executor);
	return NULL;
}

/* The sync cannot end before the executor has run. */
static void a_disk_that_hangs_keeps_nobody_else_waiting(void **state)
{
	struct hanging h = {0};
	atomic_bool done = false;
	pthread_t other;

	(void)state;
	begin(&h.log, false);
	begin(&h.executor, false);
	h.log.strand.syncs = true;
	h.log.waits_for = h.executor.sets = &done;
	assert_int_equal(pthread_create(&other, NULL, call_the_executor_during_the_sync, &h), 0);
	strand_gather();
	put(&h.log);
	put(&h.executor);
	strand_help(true);
	pthread_join(other, NULL);
	wait_for(&h.executor.taken_shown, 2);
	end(&h.executor);

	/* Now that it is known to be slow, nothing is put off for it. */
	struct counter next = {0};
	begin(&next, false);
	atomic_store(&done, false);
	next.sets = &done;
	strand_gather();
	put(&h.log);
	put(&next);
	strand_help(true);
	end(&next);
	end(&h.log);
	assert_true(pthread_equal(next.by, next.strand.thread));
}

static void a_busy_strand_sees_what_is_put_meanwhile(void **state)
{
	atomic_bool go = false;
	struct counter c = {0};

	(void)state;
	begin(&c, false);
	c.waits_for = &go;
	put(&c);
	wait_for(&c.runs, 2);
	strand_gather();
	put(&c);
	strand_help(true); /* does not wait for it */
	assert_int_equal(atomic_load(&c.taken_shown), 1);
	atomic_store(&go, true);
	wait_for(&c.taken_shown, 2);
	end(&c);
}

static void it_runs_again_when_it_is_due(void **state)
{
	struct counter c = {.due_in_us = 1000};

	(void)state;
	begin(&c, false);
	wait_for(&c.runs, 3);
	/* Also when a guest was the last to run it. */
	strand_gather();
	put(&c);
	strand_help(true);
	wait_for(&c.runs, atomic_load(&c.runs) + 2);
	end(&c);
}

static void *call_often(void *arg)
{
	struct counter *c = arg;

	for (unsigned i = 0; i < CALLS; i++) {
		bool helps = i % 3 != 0;
		if (helps)
			strand_gather();
		put(c);
		if (helps)
			strand_help(i % 3 == 1);
	}
	return NULL;
}

static void nothing_is_lost_between_many_callers(void **state)
{
	struct counter log = {0}, c = {0};
	pthread_t threads[CALLERS];

	(void)state;
	begin(&log, false);
	begin(&c, true);
	for (unsigned i = 0; i < CALLERS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, call_often, i % 2 ? &c : &log),
				 0);
	for (unsigned i = 0; i < CALLERS; i++)
		pthread_join(threads[i], NULL);
	wait_for(&c.taken_shown, CALLERS / 2 * CALLS);
	wait_for(&log.taken_shown, CALLERS / 2 * CALLS);
	end(&c);
	end(&log);
}

static void nobody_runs_it_after_its_end(void **state)
{
	struct counter c = {0};

	(void)state;
	begin(&c, false);
	strand_stop(&c.strand);
	unsigned runs = atomic_load(&c.runs);
	strand_gather();
	put(&c);
	strand_help(true);
	assert_int_equal(atomic_load(&c.runs), runs);
	strand_done(&c.strand);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(its_thread_does_the_work),
		cmocka_unit_test(a_helper_does_the_work_of_idle_strands),
		cmocka_unit_test(a_brief_helper_leaves_the_disk_to_others),
		cmocka_unit_test(who_may_not_stay_wakes_the_threads),
		cmocka_unit_test(of_two_slow_strands_one_is_left_to_its_thread),
		cmocka_unit_test(after_a_quick_sync_the_helper_does_the_rest),
		cmocka_unit_test(a_disk_that_hangs_keeps_nobody_else_waiting),
		cmocka_unit_test(a_busy_strand_sees_what_is_put_meanwhile),
		cmocka_unit_test(it_runs_again_when_it_is_due),
		cmocka_unit_test(nothing_is_lost_between_many_callers),
		cmocka_unit_test(nobody_runs_it_after_its_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* When a disk counts as slow or hung, and who takes over (agent/consensus/fitness.h). */
#include "agent/consensus/fitness.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define SECOND 10 /* samples */
#define QUICK 25

static struct fitness_view others(uint32_t wait_2_ms, uint32_t wait_3_ms)
{
	return (struct fitness_view){
		.voters_n = 3,
		.others_n = 2,
		.others = {{.id = 2, .wait_ms = wait_2_ms}, {.id = 3, .wait_ms = wait_3_ms}}};
}

static enum fitness after(struct fitness_disk *d, unsigned samples, uint32_t wait_ms,
			  struct fitness_view v)
{
	while (samples-- > 0)
		fitness_disk_sample(d, wait_ms, &v);
	return d->rank;
}

static void a_disk_is_hung_only_if_a_majority_works(void **state)
{
	struct fitness_view one_absent = others(QUICK, QUICK), pair = others(QUICK, 0);
	struct fitness_disk d = {0};

	(void)state;
	one_absent.others[1].rank = FITNESS_ABSENT;
	pair.voters_n = 2;
	pair.others_n = 1;
	assert_int_equal(after(&d, 1, 1999, others(QUICK, QUICK)), FITNESS_FIT);
	assert_int_equal(after(&d, 1, 2000, others(QUICK, 525)), FITNESS_FIT);
	assert_int_equal(after(&d, 1, 2000, others(QUICK, 0)), FITNESS_FIT); /* an older release */
	assert_int_equal(after(&d, 1, 2000, one_absent), FITNESS_FIT);
	assert_int_equal(after(&d, 1, 2000, pair), FITNESS_FIT);
	assert_int_equal(after(&d, 1, 2000, others(QUICK, 500)), FITNESS_HUNG);
	assert_int_equal(after(&d, 60 * SECOND, 9000, one_absent), FITNESS_HUNG);
	assert_int_equal(after(&d, 2 * SECOND, 0, others(QUICK, QUICK)), FITNESS_HUNG);
	assert_int_equal(after(&d, SECOND, 0, others(QUICK, QUICK)), FITNESS_FIT);
}

static void a_disk_is_slow_only_if_it_stays_so(void **state)
{
	struct fitness_disk d = {0};

	(void)state;
	for (unsigned i = 0; i < 20; i++) {
		assert_int_equal(after(&d, 3 * SECOND, 900, others(QUICK, QUICK)), FITNESS_FIT);
		assert_int_equal(after(&d, 2 * SECOND, 5, others(QUICK, QUICK)), FITNESS_FIT);
	}
	assert_int_equal(after(&d, 10 * SECOND, 99, others(QUICK, QUICK)), FITNESS_FIT);
	assert_int_equal(after(&d, 5 * SECOND, 100, others(QUICK, QUICK)), FITNESS_SLOW);
	assert_int_equal(after(&d, SECOND, 0, others(QUICK, QUICK)), FITNESS_FIT);
}

/* Each disk repeats operations of the same length, out of step with the others. The followers are
 * idle, so they pause for their probes, and their reports arrive late. */
static void equally_slow_disks_stay_fit_for_an_hour(void **state)
{
	static const uint32_t lengths_ms[] = {100, 300, 800, 2100, 5000, 30000};

	(void)state;
	for (size_t k = 0; k < sizeof lengths_ms / sizeof *lengths_ms; k++) {
		struct fitness_disk disks[3] = {0};
		uint32_t told[3] = {QUICK, QUICK, QUICK}, length_ms = lengths_ms[k];
		for (uint32_t now_ms = 0; now_ms < 3600000; now_ms += 100) {
			for (uint32_t i = 0; i < 3; i++) {
				uint32_t start_ms = 400 * i, period_ms = length_ms + (i ? 800 : 0);
				uint32_t age_ms = now_ms < start_ms
							  ? 0
							  : (now_ms - start_ms) % period_ms + 100;
				assert_int_equal(
					after(&disks[i], 1, age_ms > length_ms ? 0 : age_ms,
					      others(told[(i + 1) % 3], told[(i + 2) % 3])),
					FITNESS_FIT);
				if (now_ms % 300 == 0)
					told[i] = fitness_disk_report(&disks[i]);
			}
		}
	}
}

static void load_that_follows_the_leader_moves_it_once(void **state)
{
	struct fitness_disk first = {0}, second = {0};

	(void)state;
	assert_int_equal(after(&first, 5 * SECOND, 900, others(QUICK, QUICK)), FITNESS_SLOW);
	fitness_disk_gave_way(&first);
	after(&first, 590 * SECOND, 0, others(900, QUICK));
	struct fitness_view v = others(fitness_disk_report(&first), QUICK);
	assert_int_equal(after(&second, 10 * SECOND, 900, v), FITNESS_FIT);
	assert_int_equal(after(&second, 1, 2000, v), FITNESS_HUNG);
	after(&first, 10 * SECOND, 0, others(900, QUICK));
	assert_int_equal(fitness_disk_report(&first), QUICK);
}

static void a_disk_that_was_slow_by_itself_is_trusted_once_it_recovers(void **state)
{
	struct fitness_disk d = {0};

	(void)state;
	after(&d, 5 * SECOND, 900, others(QUICK, QUICK));
	fitness_disk_gave_way(&d);
	after(&d, 6 * SECOND, 900, others(QUICK, QUICK));
	after(&d, 5 * SECOND, 0, others(QUICK, QUICK));
	assert_int_equal(fitness_disk_report(&d), QUICK);
}

static void the_best_rank_takes_over(void **state)
{
	struct fitness_view v = others(QUICK, QUICK);

	(void)state;
	v.others[1].match = 7;
	assert_int_equal(fitness_best(&v, 0, 0)->id, 3);
	assert_int_equal(fitness_best(&v, 2, 0)->id, 2);
	assert_int_equal(fitness_best(&v, 3, 3)->id, 2);
	v.others[0].rank = FITNESS_SLOW;
	v.others[1].rank = FITNESS_DAMAGED;
	assert_int_equal(fitness_best(&v, 3, 2)->id, 2);
	v.others[0].rank = v.others[1].rank = FITNESS_ABSENT;
	assert_null(fitness_best(&v, 2, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_disk_is_hung_only_if_a_majority_works),
		cmocka_unit_test(a_disk_is_slow_only_if_it_stays_so),
		cmocka_unit_test(equally_slow_disks_stay_fit_for_an_hour),
		cmocka_unit_test(load_that_follows_the_leader_moves_it_once),
		cmocka_unit_test(a_disk_that_was_slow_by_itself_is_trusted_once_it_recovers),
		cmocka_unit_test(the_best_rank_takes_over),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The choice of rates in stages, against model servers whose limit is known. */
#include "console/testing/load/result/stages.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define STAGE_MS 10000

/* A single queue: p99 is ln 100 / (capacity - rate) seconds. */
struct server {
	double capacity;
	double hiccups; /* share of the stages that stall, whatever their rate; never two in a row
			 */
	bool stalled;
	unsigned short random[3];
};

static struct stages_plan plan;
static struct result_stages stages;
static struct err e;

static struct result_stage serve(struct server *s, double rate)
{
	bool keeps_up = rate > 0 && rate < s->capacity;
	double p99_s = keeps_up ? fmin(log(100) / (s->capacity - rate), 10) : 10;
	struct result_stage stage = {.rate = rate, .duration_ms = STAGE_MS};

	s->stalled = !s->stalled && erand48(s->random) < s->hiccups;
	stage.counts.ops = (uint64_t)((keeps_up ? rate : s->capacity) * STAGE_MS / 1000);
	stage.latency_us[METRIC_P99] = (uint64_t)((s->stalled ? 10 : p99_s) * 1e6);
	return stage;
}

static void run(struct server *s, const char *rates, const char *bound)
{
	double rate;

	if (stages_plan_read(&plan, rates, bound, &e))
		fail_msg("%s", e.text);
	stages = (struct result_stages){0};
	while (stages_next(&plan, &stages, &rate))
		stages.items[stages.n++] = serve(s, rate);
}

static const char *conclusion(void)
{
	static char text[512];

	stages_conclusion(&stages, text, sizeof text);
	return text;
}

static void the_limit_is_found_in_spite_of_hiccups(void **state)
{
	(void)state;
	for (unsigned short seed = 1; seed <= 2000; seed++) {
		struct server s = {.random = {seed, seed, seed}, .hiccups = seed % 2 ? 0.2 : 0};
		s.capacity = 250 * pow(4000, erand48(s.random));
		double limit = s.capacity - log(100) / 0.020;
		run(&s, NULL, "p99<20ms");
		/* Two hiccups at one rate can only make the result too low. */
		bool unlucky = false;
		for (size_t i = 0; i < stages.n; i++) {
			for (size_t k = 0; k < i; k++)
				unlucky |= stages.items[i].rate == stages.items[k].rate &&
					   stages.items[i].rate < limit &&
					   stages.items[i].verdict != STAGE_KEPT &&
					   stages.items[k].verdict != STAGE_KEPT;
		}
		if (!stages.finished || stages.limit > limit * 1.001 ||
		    (!unlucky && stages.limit < limit * (1 - STAGES_PRECISION)) ||
		    (!s.hiccups && stages.n > 24))
			fail_msg("seed %u: %g after %zu stages, not %g", seed, stages.limit,
				 stages.n, limit);
	}
}

static void a_bound_that_no_rate_keeps_is_reported(void **state)
{
	(void)state;
	run(&(struct server){.capacity = 1000}, NULL, "p99<1ms");
	assert_true(stages.finished && stages.limit == 0);
	assert_non_null(strstr(conclusion(), "No rate kept p99<1ms, down to 15."));
	run(&(struct server){.capacity = 0}, NULL, "p99<1ms");
	assert_true(stages.finished && stages.n == 1);
}

static void listed_rates_run_in_their_order(void **state)
{
	static const double rates[] = {500, 1000, 1500, 2000, 100};

	(void)state;
	run(&(struct server){.capacity = 1200}, "500:1.5k:500, 2k ,100", NULL);
	assert_int_equal(stages.n, 5);
	for (size_t i = 0; i < 5; i++) {
		assert_true(stages.items[i].rate == rates[i]);
		assert_int_equal(stages.items[i].verdict,
				 rates[i] > 1200 ? STAGE_BEHIND : STAGE_UNJUDGED);
	}
	assert_string_equal(conclusion(), "");
}

static void with_a_bound_they_end_at_the_first_failure(void **state)
{
	(void)state;
	run(&(struct server){.capacity = 1100}, "500:5000:500", "p99<20ms,errors<=0");
	assert_string_equal(conclusion(),
			    "Limit: 500.0/s keeps p99<20ms,errors<=0; 1,000/s does not.");
	assert_int_equal(stages.n, 4);
	run(&(struct server){.capacity = 9000}, "500,1000", "p99<20ms");
	assert_string_equal(conclusion(),
			    "Highest stage: 1,000/s keeps p99<20ms. The limit may be higher.");
}

static void wrong_flags_are_explained(void **state)
{
	static const char *const cases[][3] = {
		{"", NULL, "such as 1000,2000"},
		{"100,", NULL, "such as"},
		{"1,000", NULL, "above 0"},
		{"100:50:10", NULL, "FROM:TO:STEP"},
		{"100:200", NULL, "FROM:TO:STEP"},
		{"1e3", NULL, "such as"},
		{"-5", NULL, "above 0"},
		{"1:1000000000:0.001", NULL, "more than 50"},
		{NULL, "p99>20ms", "upper bounds"},
		{NULL, "ops/s<5", "upper bounds"},
		{NULL, "read:p99<5ms", "all operations"},
		{NULL, "p99<20", "with a unit"},
		{NULL, "errors<0", "never be kept"},
		{"200,100", "p99<1s", "must increase"},
		{NULL, "", "is not a limit"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_int_equal(stages_plan_read(&plan, cases[i][0], cases[i][1], &e),
				 ERR_INVALID);
		if (!strstr(e.text, cases[i][2]))
			fail_msg("case %zu: %s", i, e.text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_limit_is_found_in_spite_of_hiccups),
		cmocka_unit_test(a_bound_that_no_rate_keeps_is_reported),
		cmocka_unit_test(listed_rates_run_in_their_order),
		cmocka_unit_test(with_a_bound_they_end_at_the_first_failure),
		cmocka_unit_test(wrong_flags_are_explained),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

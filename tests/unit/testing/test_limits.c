#include "console/testing/load/result/limits.h"

#include "console/testing/load/report/compare.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

/* Batches of 1 to 100 ms; reads of 1 ms; 10 errors in 210 requests. */
static void make_test(struct aggregate *a)
{
	*a = (struct aggregate){0};
	a->populate.present = a->mixed.present = true;
	a->populate.duration_ms = 2000;
	a->mixed.duration_ms = 1000;
	a->populate.counts = (struct result_counts){.rows = 5000, .ops = 100, .errors = 10};
	a->mixed.counts = (struct result_counts){.ops = 100, .reads = 100};
	for (uint64_t ms = 1; ms <= 100; ms++) {
		hist_add(&a->populate.latency, ms * 1000);
		hist_add(&a->mixed.latency, 1000);
	}
}

static struct aggregate test;

static bool crossed(const char *text)
{
	struct limits l = {0};
	struct err e = {0};
	char measured[200];

	if (limits_add(&l, text, &e))
		fail_msg("%s: %s", text, e.text);
	assert_int_equal(limit_crossed(&l.items[0], &test, measured, sizeof measured),
			 limits_crossed(&l, &test));
	assert_true(measured[0]);
	return limits_crossed(&l, &test) > 0;
}

static void a_limit_is_crossed_beyond_its_value_only(void **state)
{
	(void)state;
	make_test(&test);
	assert_true(crossed("p99>90ms"));
	assert_false(crossed("p99>110ms"));
	assert_true(crossed("p50 > 20ms"));
	assert_true(crossed("max>=0.1s"));
	assert_false(crossed("max>100ms"));
	assert_true(crossed("mean>50000us"));
	assert_true(crossed("rows/s<2501"));
	assert_false(crossed("rows/s<2500"));
	assert_true(crossed("rows/s<=2500"));
	assert_true(crossed("ops/s<60"));
	assert_true(crossed("errors>9"));
	assert_false(crossed("errors>10"));
	assert_true(crossed("errors>4.7%"));
	assert_false(crossed("errors>4.8%"));
}

static void a_limit_may_be_about_one_phase(void **state)
{
	(void)state;
	make_test(&test);
	assert_false(crossed("mixed:p99>2ms"));
	assert_true(crossed("populate:p99>2ms"));
	assert_false(crossed("mixed:errors>0"));
	assert_false(crossed("mixed: ops/s < 100"));
}

static void what_was_not_measured_is_not_passed(void **state)
{
	(void)state;
	make_test(&test);
	test.mixed.present = false;
	assert_true(crossed("mixed:p99>1s"));
	assert_false(crossed("p99>1s"));
	test.populate.latency.count = 0;
	assert_true(crossed("p99>1s"));
}

static void what_is_no_limit_is_refused_with_what_is_right(void **state)
{
	static const struct {
		const char *text, *said;
	} wrong[] = {
		{"p98>20ms", "unknown metric 'p98'; use one of p50, p90"},
		{"p99>20", "a duration with a unit"},
		{"p99>20 minutes", "a duration with a unit"},
		{"p99", "is not a limit"},
		{"p99=20ms", "is not a limit"},
		{">20ms", "is not a limit"},
		{"", "is not a limit"},
		{"p99>", "expected a number"},
		{"p99>-5ms", "expected a number"},
		{"errors>0x10", "expected a number"},
		{"errors>inf", "expected a number"},
		{"rows/s<5%", "a plain number"},
		{"errors>5ms", "a percentage, such as 1%"},
		{"p99>1s,errors>1%", "give each its own --fail-if"},
	};
	struct limits l = {0};

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		struct err e = {0};
		assert_int_equal(limits_add(&l, wrong[i].text, &e), ERR_INVALID);
		if (!strstr(e.text, wrong[i].said))
			fail_msg("%s gives: %s", wrong[i].text, e.text);
	}
	assert_int_equal(l.n, 0);

	struct limits misspelled = {0};
	struct err why = {0};
	assert_int_equal(limits_add(&misspelled, "verify:p99>20ms", NULL), 0);
	assert_int_equal(limits_check_operations(&misspelled, NULL, 0, &why), ERR_INVALID);
	assert_non_null(strstr(why.text, "'verify' is not a phase"));

	for (int i = 0; i < LIMITS_MAX; i++)
		assert_int_equal(limits_add(&l, "errors>0", NULL), 0);
	assert_int_equal(limits_add(&l, "errors>0", NULL), ERR_LIMIT);
}

static size_t worse(const struct aggregate *a, const struct aggregate *b, const char *tolerance)
{
	struct comparison c = {.names = {"a", "b"}, .tests = {a, b}};
	FILE *nowhere = fopen("/dev/null", "w");

	assert_int_equal(tolerance_parse(tolerance, &c.tolerance, NULL), 0);
	size_t n = compare_print(nowhere, &c, OUTPUT_TABLE);
	fclose(nowhere);
	return n;
}

static void a_comparison_allows_for_the_tolerance(void **state)
{
	static struct aggregate other;
	double share;

	(void)state;
	make_test(&test);
	make_test(&other);
	assert_int_equal(worse(&test, &other, "0"), 0);
	other.populate.duration_ms = 2100; /* rows/s and ops/s are 4.8 % less */
	assert_int_equal(worse(&test, &other, "10%"), 0);
	assert_int_equal(worse(&test, &other, "4%"), 2);
	assert_int_equal(worse(&other, &test, "0%"), 0);
	other.mixed.counts.errors = 1; /* there was none */
	assert_int_equal(worse(&test, &other, "10%"), 1);
	other.mixed.present = false; /* p50, p90, p99, mean, errors and ops/s */
	assert_int_equal(worse(&test, &other, "10%"), 6);
	assert_int_equal(tolerance_parse("ten", &share, NULL), ERR_INVALID);
	assert_int_equal(tolerance_parse("10", &share, NULL), ERR_INVALID);
	assert_int_equal(tolerance_parse("-5%", &share, NULL), ERR_INVALID);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_limit_is_crossed_beyond_its_value_only),
		cmocka_unit_test(a_limit_may_be_about_one_phase),
		cmocka_unit_test(what_was_not_measured_is_not_passed),
		cmocka_unit_test(what_is_no_limit_is_refused_with_what_is_right),
		cmocka_unit_test(a_comparison_allows_for_the_tolerance),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

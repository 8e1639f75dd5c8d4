/* Numbers, dates, texts and JSON by MySQL's rules: facts that MariaDB 10.11 gave, and properties.
 * More facts are in tests/data/mysql_answers.sql. */
#include "common/mysql/decimal.h"
#include "common/mysql/interval.h"
#include "common/mysql/json_compare.h"
#include "common/mysql/json_path.h"
#include "common/mysql/letters.h"
#include "common/mysql/moment_format.h"
#include "common/mysql/number.h"
#include "common/mysql/pattern.h"
#include "common/mysql/text.h"
#include "common/mysql/zone.h"
#include "common/prng.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static struct prng random_numbers(void)
{
	const char *given = getenv("SEED");
	uint64_t seed = given ? strtoull(given, NULL, 10) : default_seed();

	print_message("SEED=%llu\n", (unsigned long long)seed);
	return (struct prng){seed};
}

static struct decimal decimal(const char *text)
{
	struct decimal d;

	assert_int_equal(decimal_read(slice_str(text), &d), strlen(text));
	return d;
}

static void decimals_are_exact(void **state)
{
	static const struct {
		const char *a, *sign, *b, *result;
	} facts[] = {
		{"1.10", "+", "2.20", "3.30"},
		{"0.1", "-", "0.3", "-0.2"},
		{"1.5", "*", "-1.50", "-2.250"},
		{"99999999999999999999999999999999999999", "+", "1",
		 "100000000000000000000000000000000000000"},
		{"123456789012345678901234567890.5", "*", "2", "246913578024691357802469135781.0"},
		{"1", "/", "3", "0.3333"},
		{"2", "/", "3", "0.6667"},
		{"-7.5", "%", "2", "-1.5"},
		{"123456789012345678901234567890", "%", "1000000007", "197434842"},
	};
	char text[DECIMAL_TEXT_MAX];

	(void)state;
	for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
		struct decimal a = decimal(facts[i].a), b = decimal(facts[i].b), r;
		char sign = *facts[i].sign;
		assert_true(sign == '+'	  ? decimal_add(&a, &b, &r)
			    : sign == '-' ? decimal_subtract(&a, &b, &r)
			    : sign == '*' ? decimal_multiply(&a, &b, &r)
			    : sign == '/' ? decimal_divide(&a, &b, 4, DECIMAL_ROUND, &r)
					  : decimal_divide_whole(&a, &b, NULL, &r));
		decimal_text(&r, text);
		assert_string_equal(text, facts[i].result);
	}
}

static void division_and_rest_make_the_number_again(void **state)
{
	struct prng p = random_numbers();

	(void)state;
	for (int i = 0; i < 2000; i++) {
		char a_text[80], b_text[80];
		snprintf(a_text, sizeof a_text, "%lld%09lld.%03d", (long long)(prng_next(&p) >> 3),
			 (long long)(prng_next(&p) % 1000000000), (int)(prng_next(&p) % 1000));
		snprintf(b_text, sizeof b_text, "%lld.%02d",
			 (long long)(prng_next(&p) >> (prng_next(&p) % 60 + 2)),
			 (int)(prng_next(&p) % 99 + 1));
		struct decimal a = decimal(a_text), b = decimal(b_text), whole, rest, again;
		assert_true(decimal_divide_whole(&a, &b, &whole, &rest));
		assert_true(decimal_compare(&rest, &b) < 0);
		assert_true(decimal_multiply(&whole, &b, &again));
		assert_true(decimal_add(&again, &rest, &again));
		assert_int_equal(decimal_compare(&again, &a), 0);
	}
}

static void a_real_is_the_decimal_that_was_written(void **state)
{
	struct prng p = random_numbers();
	char text[DECIMAL_TEXT_MAX];

	(void)state;
	for (int i = 0; i < 2000; i++) {
		char written[40];
		int digits = (int)(prng_next(&p) % 9) + 1;
		snprintf(written, sizeof written, "%lld.%0*d1", (long long)(prng_next(&p) % 10000),
			 digits, (int)(prng_next(&p) % 10));
		struct decimal d;
		assert_true(decimal_of_double(strtod(written, NULL), &d));
		decimal_text(&d, text);
		assert_string_equal(text, written);
	}
}

static void numbers_have_mysql_s_texts(void **state)
{
	static const struct {
		double v;
		const char *text;
	} facts[] = {{1, "1"},
		     {0.1, "0.1"},
		     {1e14, "100000000000000"},
		     {1e15, "1e15"},
		     {1e-15, "0.000000000000001"},
		     {1.5e-16, "1.5e-16"},
		     {-2.5, "-2.5"},
		     {1e100, "1e100"},
		     {0.1 + 0.2, "0.30000000000000004"}};
	char text[NUMBER_TEXT_MAX];

	(void)state;
	for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
		number_text(facts[i].v, text);
		assert_string_equal(text, facts[i].text);
		assert_true(number_of_text(slice_str(text)) == facts[i].v);
	}
	assert_true(number_of_text(slice_str(" 12abc")) == 12);
	assert_true(number_of_text(slice_str("abc")) == 0);
	assert_int_equal(number_read_int(slice_str("-5.9")), -5);
}

static void long_numbers_round_like_the_c_library(void **state)
{
	/* Each has 1,000 zeros between its parts. 9007199254740993 is halfway between two doubles.
	 */
	static const char *const parts[][2] = {{"9007199254740993.", ""},
					       {"9007199254740993.", "1"},
					       {"-9007199254740993", "1e-1001"},
					       {"+", "12.5"},
					       {"0.", "25E+1001"},
					       {"1", "e-1000"},
					       {"-.", ""},
					       {"1", "e-99999999999999999999"},
					       {"0.", "1e-99999999999999999999"}};
	char text[1100];

	(void)state;
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		snprintf(text, sizeof text, "%s%01000d%s", parts[i][0], 0, parts[i][1]);
		assert_true(number_of_text(slice_str(text)) == strtod(text, NULL));
	}
	snprintf(text, sizeof text, "1%01000de99999999999999999999", 0);
	assert_false(number_is_finite(slice_str(text)));
}

static void days_and_dates_are_the_same(void **state)
{
	struct moment last = moment_of_days(366);

	(void)state;
	for (int64_t day = 367; day <= 3652424; day += 1 + day % 13) {
		struct moment m = moment_of_days(day);
		assert_int_equal(moment_days(&m), day);
		assert_true(moment_number(&m) > moment_number(&last));
		last = m;
	}
	assert_int_equal(last.year, 9999);
}

static void dates_are_read_leniently(void **state)
{
	static const struct {
		const char *text, *date;
	} facts[] = {
		{"2024-1-5", "2024-01-05"},
		{"24.1.5 10:11", "2024-01-05 10:11:00"},
		{"20240105T101112.5", "2024-01-05 10:11:12.5"},
		{"700101", "1970-01-01"},
		{"2024-00-00", "2024-00-00"},
		{"2024-02-30", NULL},
		{"2024-01-05 25:00:00", NULL},
		{"2024-01", NULL},
		{"", NULL},
		{"x", NULL},
	};
	char text[MOMENT_TEXT_MAX];

	(void)state;
	for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
		struct moment m;
		assert_int_equal(moment_read(slice_str(facts[i].text), &m), facts[i].date != NULL);
		if (!facts[i].date)
			continue;
		moment_text(&m, text);
		assert_string_equal(text, facts[i].date);
	}
}

static void weeks_follow_their_mode(void **state)
{
	static const int weeks[] = {0, 1, 53, 1, 1, 1, 1, 1}; /* of 2024-01-01 */
	struct moment m;
	int year;

	(void)state;
	assert_true(moment_read(slice_str("2024-01-01"), &m));
	for (unsigned mode = 0; mode < 8; mode++)
		assert_int_equal(moment_week(&m, mode, false, &year), weeks[mode]);
}

static void what_is_formatted_can_be_read(void **state)
{
	struct prng p = random_numbers();
	struct slice format = slice_str("%W %D %M %Y, %h:%i:%s.%f %p");
	struct buf b;

	(void)state;
	for (int i = 0; i < 500; i++) {
		struct moment m = moment_of_us((int64_t)(prng_next(&p) % (3286ll * 366 * 86400)) *
						       MOMENT_SECOND_US +
					       700000ll * MOMENT_DAY_US + i),
			      again;
		buf_init(&b, 200);
		assert_true(moment_format(&m, format, &b));
		assert_true(moment_scan(buf_slice(&b), format, &again));
		assert_int_equal(moment_us(&again), moment_us(&m));
		buf_done(&b);
	}
}

static void intervals_keep_within_months(void **state)
{
	struct moment m, sum;
	struct interval by;
	char text[MOMENT_TEXT_MAX];

	(void)state;
	assert_true(moment_read(slice_str("2024-01-31"), &m));
	assert_true(interval_read(slice_str("1-1"), "YEAR_MONTH", &by));
	assert_true(interval_add(&m, &by, &sum));
	moment_text(&sum, text);
	assert_string_equal(text, "2025-02-28");
	assert_true(interval_read(slice_str("-1 1:1"), "DAY_MINUTE", &by));
	assert_true(interval_add(&m, &by, &sum));
	moment_text(&sum, text);
	assert_string_equal(text, "2024-01-29 22:59:00");
	assert_false(interval_read(slice_str("1"), "FORTNIGHT", &by));
	assert_true(interval_read(slice_str("9000"), "YEAR", &by));
	assert_false(interval_add(&m, &by, &sum));
}

static void zones_know_summer_time(void **state)
{
	struct zone *z = zone_find(slice_str("+05:30"));

	(void)state;
	assert_non_null(z);
	assert_int_equal(zone_offset(z, 0), 19800);
	zone_free(z);
	assert_null(zone_find(slice_str("../../etc/passwd")));
	assert_null(zone_find(slice_str("Nowhere/Land")));
	z = zone_find(slice_str("Europe/Berlin"));
	if (!z) {
		print_message("there is no zoneinfo on this machine\n");
		return;
	}
	for (int year = 0; year < 60; year += 5) { /* also beyond the file's last switch */
		int64_t january = 1704067200 + year * 31557600ll, july = january + 15778800;
		assert_int_equal(zone_offset(z, january), 3600);
		assert_int_equal(zone_offset(z, july), 7200);
		assert_int_equal(zone_to_utc(z, july + 7200), july);
	}
	zone_free(z);
}

static void letters_have_two_cases(void **state)
{
	struct buf b;

	(void)state;
	buf_init(&b, 100);
	letters_upper(slice_str("h\xc3\xa9llo \xd0\xbf \xc3\x9f"), &b);
	assert_string_equal(buf_str(&b), "H\xc3\x89LLO \xd0\x9f \xc3\x9f");
	buf_done(&b);
	assert_int_equal(letters_compare(slice_str("\xc3\x89t\xc3\xa9 "), slice_str("ete")), 0);
	assert_true(letters_compare(slice_str("a"), slice_str("B")) < 0);
}

static void patterns_match_like_mysql_s(void **state)
{
	static const struct {
		const char *text, *pattern;
		int matches;
	} facts[] = {
		{"abc", "a%", 1},      {"abc", "a_c", 1},   {"abc", "%b", 0},
		{"a%c", "a\\%c", 1},   {"abc", "a\\%c", 0}, {"abcabc", "%c", 1},
		{"\xc3\xa9", "_", 1},  {"", "%", 1},	    {"", "_", 0},
		{"aaab", "%a%a%b", 1}, {"abc", "abc\\", 0},
	};

	(void)state;
	for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++)
		assert_int_equal(text_like(slice_str(facts[i].text), slice_str(facts[i].pattern),
					   '\\', WEIGHTS_CODE_POINTS),
				 facts[i].matches);
	assert_int_equal(
		text_like(slice_str("\xc3\x89T\xc3\x89"), slice_str("e%"), '\\', WEIGHTS_NONE), 1);
}

static void a_search_that_takes_too_long_ends(void **state)
{
	struct pattern *p;
	struct err e;
	size_t begin, end;

	(void)state;
	assert_int_equal(pattern_new(&p, slice_str("(a+)+$"), false, &e), 0);
	assert_int_equal(pattern_search(p,
					slice_str("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab"),
					0, &begin, &end),
			 ERR_LIMIT);
	pattern_free(p);
	assert_int_equal(pattern_new(&p, slice_str("("), false, &e), ERR_INVALID);
}

static const char *written(const struct json_node *node)
{
	static struct buf b;

	buf_done(&b);
	buf_init(&b, 1 << 16);
	json_node_put(node, JSON_LOOSE, 0, &b);
	return buf_str(&b);
}

static void json_keeps_what_was_written(void **state)
{
	static const char *const wrong[] = {"",	       "[1,]", "{a:1}", "01",	 "\"a",	  "[1] 2",
					    "{\"a\"}", "tru",  "-",	"[1 2]", "\"\t\""};
	struct json_tree t;
	struct json_path path;

	(void)state;
	json_tree_init(&t, 1 << 20);
	struct json_node *root =
		json_tree_read(&t, slice_str("{\"a\":[1.50,{\"b\":\"\\u00e9\"}],\"c\":null}"));
	assert_non_null(root);
	assert_string_equal(written(root), "{\"a\": [1.50, {\"b\": \"\\u00e9\"}], \"c\": null}");
	assert_true(json_path_read(slice_str("$.a[last].b"), &path));
	assert_string_equal(written(json_path_first(&path, path.n, root)), "\"\\u00e9\"");
	json_node_remove(json_node_member(root, slice_str("a")));
	assert_string_equal(written(root), "{\"c\": null}");
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_null(json_tree_read(&t, slice_str(wrong[i])));
	assert_false(json_path_read(slice_str("$.a x"), &path));
	json_tree_done(&t);
}

static void deep_json_is_refused(void **state)
{
	struct json_tree t;
	char text[2 * JSON_TREE_DEPTH_MAX + 4];

	(void)state;
	memset(text, '[', JSON_TREE_DEPTH_MAX + 1);
	memset(text + JSON_TREE_DEPTH_MAX + 1, ']', JSON_TREE_DEPTH_MAX + 1);
	json_tree_init(&t, 1 << 20);
	assert_null(json_tree_read(&t, slice_of(text, 2 * JSON_TREE_DEPTH_MAX + 2)));
	assert_non_null(json_tree_read(&t, slice_of(text + 1, 2 * JSON_TREE_DEPTH_MAX)));
	json_tree_done(&t);
}

/* Numbers in their order. */
static const char *const sorted[] = {
	"-18446744073709551616",
	"-1234567890.12",
	"-12.51",
	"-12.5",
	"-0.1",
	"-0.01",
	"0",
	"0.01",
	"0.1",
	"1",
	"9.99",
	"10",
	"12.5",
	"12.501",
	"100",
	"18446744073709551615",
};

/* As SQLite compares texts and blobs. */
static int order_of(const void *a, size_t a_n, const void *b, size_t b_n)
{
	int order = memcmp(a, b, a_n < b_n ? a_n : b_n);

	return order ? order : (a_n > b_n) - (a_n < b_n);
}

static void keys_of_numbers_sort_as_the_numbers_do(void **state)
{
	char text[2][DECIMAL_KEY_MAX];
	uint8_t order[2][NUMBER_ORDER_MAX];
	size_t n[2], m[2];
	struct decimal d, back;

	(void)state;
	for (size_t i = 0; i < sizeof sorted / sizeof sorted[0]; i++) {
		size_t at = i % 2, before = 1 - at;
		struct slice s = slice_str(sorted[i]);
		assert_int_equal(decimal_read(s, &d), s.n);
		n[at] = decimal_key(&d, 20, 2, text[at]);
		assert_int_equal(decimal_read_key(slice_of(text[at], n[at]), &back), n[at]);
		assert_int_equal(decimal_compare(&d, &back), 0);
		m[at] = number_order(s, order[at]);
		if (i == 0)
			continue;
		assert_true(order_of(text[before], n[before], text[at], n[at]) < 0);
		assert_true(order_of(order[before], m[before], order[at], m[at]) < 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(decimals_are_exact),
		cmocka_unit_test(division_and_rest_make_the_number_again),
		cmocka_unit_test(a_real_is_the_decimal_that_was_written),
		cmocka_unit_test(numbers_have_mysql_s_texts),
		cmocka_unit_test(long_numbers_round_like_the_c_library),
		cmocka_unit_test(days_and_dates_are_the_same),
		cmocka_unit_test(dates_are_read_leniently),
		cmocka_unit_test(weeks_follow_their_mode),
		cmocka_unit_test(what_is_formatted_can_be_read),
		cmocka_unit_test(intervals_keep_within_months),
		cmocka_unit_test(zones_know_summer_time),
		cmocka_unit_test(letters_have_two_cases),
		cmocka_unit_test(patterns_match_like_mysql_s),
		cmocka_unit_test(a_search_that_takes_too_long_ends),
		cmocka_unit_test(json_keeps_what_was_written),
		cmocka_unit_test(keys_of_numbers_sort_as_the_numbers_do),
		cmocka_unit_test(deep_json_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Reading the text of a namespace's options, as earlier and later releases print it. */
#include "common/proto/namespace_options.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void texts_of_releases_are_read_and_printed_alike(void **state)
{
	static const struct {
		const char *text;
		uint8_t of[NAMESPACE_OPTIONS];
	} cases[] = {
		/* 0.3.0 */
		{"", {0}},
		{"USER_SHARDS = 4", {[OPTION_USER_SHARDS] = 4}},
		{"USER_SHARDS = 32, FEED_ROWS = 'FULL'",
		 {[OPTION_USER_SHARDS] = 32, [OPTION_FEED_ROWS] = FEED_ROWS_FULL}},
		{"FEED_ROWS = 'FULL', CONFLICTS = 'MERGE'",
		 {[OPTION_FEED_ROWS] = FEED_ROWS_FULL, [OPTION_CONFLICTS] = CONFLICTS_MERGE}},
		/* 0.4.0 */
		{"ACCESS = 'LOADING'", {[OPTION_ACCESS] = ACCESS_LOADING}},
		{"CONFLICTS = 'MERGE', ACCESS = 'READ_ONLY'",
		 {[OPTION_CONFLICTS] = CONFLICTS_MERGE, [OPTION_ACCESS] = ACCESS_READ_ONLY}},
		/* 0.5.0 */
		{"UNDO = 'OFF', ACCESS = 'READ_ONLY'",
		 {[OPTION_UNDO] = UNDO_OFF, [OPTION_ACCESS] = ACCESS_READ_ONLY}},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		struct namespace_options o = namespace_options_read(cases[i].text);
		assert_memory_equal(o.of, cases[i].of, sizeof o.of);
		assert_string_equal(o.unknown, "");
		assert_string_equal(namespace_options_text(&o).text, cases[i].text);
	}
}

static void any_order_is_read_and_access_is_printed_last(void **state)
{
	struct namespace_options o =
		namespace_options_read("ACCESS = 'READ_ONLY', COLOUR = 'RED', USER_SHARDS = 2");

	(void)state;
	assert_string_equal(namespace_options_text(&o).text,
			    "COLOUR = 'RED', USER_SHARDS = 2, ACCESS = 'READ_ONLY'");
	o.of[OPTION_ACCESS] = ACCESS_READ_WRITE;
	assert_string_equal(namespace_options_text(&o).text, "COLOUR = 'RED', USER_SHARDS = 2");
}

static void options_of_a_later_release_are_kept_and_not_mistaken(void **state)
{
	static const char *const later[] = {
		"MAX_USER_SHARDS = 8",		 "NOTE = 'a, USER_SHARDS = 8'",
		"PLACES = (1, USER_SHARDS = 8)", "ACCESS = 'ARCHIVED'",
		"USER_SHARDS = 8 BY HOST",	 "COMPRESSED",
	};
	char text[128];

	(void)state;
	for (size_t i = 0; i < sizeof later / sizeof *later; i++) {
		snprintf(text, sizeof text, "%s, FEED_ROWS = 'FULL'", later[i]);
		struct namespace_options o = namespace_options_read(text);
		assert_int_equal(o.given, 1u << OPTION_FEED_ROWS);
		assert_int_equal(o.of[OPTION_USER_SHARDS], 0);
		assert_string_equal(o.unknown, later[i]);
		assert_string_equal(namespace_options_text(&o).text, text);
	}
}

static void damaged_or_overlong_text_is_not_taken_for_no_options(void **state)
{
	static const char *const damaged[] = {"'", "(", "USER_SHARDS =", "A = 'b"};
	char text[400];

	(void)state;
	for (size_t i = 0; i < sizeof damaged / sizeof *damaged; i++) {
		struct namespace_options o = namespace_options_read(damaged[i]);
		assert_int_equal(o.given, 0);
		assert_string_equal(o.unknown, damaged[i]);
	}
	snprintf(text, sizeof text, "A = %0300d, B = 1, USER_SHARDS = 3", 1);
	struct namespace_options o = namespace_options_read(text);
	assert_int_equal(o.of[OPTION_USER_SHARDS], 3);
	assert_string_equal(o.unknown + sizeof o.unknown - 5, "0...");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(texts_of_releases_are_read_and_printed_alike),
		cmocka_unit_test(any_order_is_read_and_access_is_printed_last),
		cmocka_unit_test(options_of_a_later_release_are_kept_and_not_mistaken),
		cmocka_unit_test(damaged_or_overlong_text_is_not_taken_for_no_options),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What is made of a replica's filters for people. */
#include "console/data/backup/filters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static bool filters(const char *status, char *ret_text, size_t size)
{
	json_t *root = json_loads(status, 0, NULL);
	bool is_filtered = filters_of(root, ret_text, size);

	json_decref(root);
	return is_filtered;
}

static void filters_are_told_as_agent_ini_says_them(void **state)
{
	char text[FILTERS_TEXT_MAX];

	(void)state;
	assert_true(filters("{\"replication\":{\"filtered\":true,\"filters\":"
			    "{\"namespaces\":[\"main\",\"Shop\"],\"tables\":null}}}",
			    text, sizeof text));
	assert_string_equal(text, "namespaces = main, Shop");
	assert_true(filters("{\"replication\":{\"filtered\":true,\"filters\":"
			    "{\"namespaces\":[\"a\"],\"tables\":[\"t\",\"u\"]}}}",
			    text, sizeof text));
	assert_string_equal(text, "namespaces = a; tables = t, u");
}

static void one_without_filters_has_none(void **state)
{
	static const char *const none[] = {
		"{\"replication\":{\"filtered\":false,\"filters\":"
		"{\"namespaces\":null,\"tables\":null}}}",
		"{\"replication\":null}",
		"{}",
		"[]",
		"no JSON",
	};
	char text[FILTERS_TEXT_MAX];

	(void)state;
	for (size_t i = 0; i < sizeof none / sizeof *none; i++)
		assert_false(filters(none[i], text, sizeof text));
}

/* An agent that does not tell which, or tells nonsense, has filters all the same. */
static void filters_that_cannot_be_told_are_filters(void **state)
{
	char text[FILTERS_TEXT_MAX] = "x";

	(void)state;
	assert_true(filters("{\"replication\":{\"filtered\":true}}", text, sizeof text));
	assert_string_equal(text, "");
	assert_true(filters("{\"replication\":{\"filtered\":true,\"filters\":"
			    "{\"namespaces\":[7,\"b\"],\"tables\":\"t\"}}}",
			    text, sizeof text));
	assert_string_equal(text, "namespaces = ?, b");
}

static void long_lists_are_cut_to_size(void **state)
{
	char text[20];

	(void)state;
	for (size_t size = 1; size <= sizeof text; size++) {
		memset(text, 'x', sizeof text);
		assert_true(filters("{\"replication\":{\"filtered\":true,\"filters\":"
				    "{\"namespaces\":[\"one\",\"two\",\"three\"],\"tables\":[]}}}",
				    text, size));
		assert_int_equal(strlen(text), size - 1);
		assert_memory_equal(text, "namespaces = one, two, ", size - 1);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(filters_are_told_as_agent_ini_says_them),
		cmocka_unit_test(one_without_filters_has_none),
		cmocka_unit_test(filters_that_cannot_be_told_are_filters),
		cmocka_unit_test(long_lists_are_cut_to_size),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

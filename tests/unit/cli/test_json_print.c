#include "console/text/json_print.h"

#include "common/prng.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void numbers_and_strings_are_printed_as_they_were_written(void **state)
{
	static const char text[] =
		"[344.6,-0.1,0.30000000000000004,2.0,1.1e-17,9223372036854775807,"
		"{\"\\\\\":\"\\\"344.60000000000002\",\"1.10\":19.99},true]";
	json_t *json = json_loads(text, 0, NULL);
	char *printed = json_print(json, JSON_COMPACT);

	(void)state;
	assert_string_equal(printed, text);
	assert_null(json_print(NULL, JSON_ENCODE_ANY));
	free(printed);
	json_decref(json);
}

static void every_number_keeps_its_value(void **state)
{
	struct prng random = {1};

	(void)state;
	for (int i = 0; i < 10000; i++) {
		double digits = (double)(int64_t)prng_next(&random);
		json_t *json = json_pack("[f]", ldexp(digits, i % 400 - 250));
		char *printed = json_print(json, 0);
		json_t *again = json_loads(printed, 0, NULL);
		assert_true(json_equal(json, again));
		free(printed);
		json_decref(json);
		json_decref(again);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_and_strings_are_printed_as_they_were_written),
		cmocka_unit_test(every_number_keeps_its_value),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

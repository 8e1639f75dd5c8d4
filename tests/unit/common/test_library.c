/* Libraries that are loaded when they are needed. */
#include "common/library.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct {
	double (*cube_root)(double);
} math;

static const struct library_symbol symbols[] = {{"cbrt", &math.cube_root}, {0}};

static void functions_of_a_library_can_be_called(void **state)
{
	struct library l = {"the mathematics", "libm.so.6", "libc6", symbols, .loaded = false};
	struct err e = {0};

	(void)state;
	assert_int_equal(library_load(&l, &e), 0);
	assert_true(math.cube_root(27) > 2.999 && math.cube_root(27) < 3.001);
	assert_int_equal(library_load(&l, &e), 0);
}

static void a_missing_library_is_named_with_its_package(void **state)
{
	struct library l = {"Nobody's library", "libnobody.so.7", "libnobody7", symbols,
			    .loaded = false};
	struct err e = {0};

	(void)state;
	assert_int_equal(library_load(&l, &e), ERR_NOT_FOUND);
	assert_string_equal(e.text, "Nobody's library (libnobody.so.7) is not installed; "
				    "try apt-get install libnobody7");
}

static void a_missing_function_is_named(void **state)
{
	static double (*none)(void);
	const struct library_symbol wrong[] = {{"drover_has_no_such_function", &none}, {0}};
	struct library l = {"the mathematics", "libm.so.6", "libc6", wrong, .loaded = false};
	struct err e = {0};

	(void)state;
	assert_int_equal(library_load(&l, &e), ERR_UNSUPPORTED);
	assert_non_null(strstr(e.text, "drover_has_no_such_function"));
	assert_null(none);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(functions_of_a_library_can_be_called),
		cmocka_unit_test(a_missing_library_is_named_with_its_package),
		cmocka_unit_test(a_missing_function_is_named),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

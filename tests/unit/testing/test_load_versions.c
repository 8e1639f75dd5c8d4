#include "console/testing/load/versions.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <cmocka.h>

static char path[64];
static struct versions *v;
static struct err e;

static struct versions *keep(const char *title, uint64_t keys)
{
	struct versions *kept;
	struct versions_plan p = {
		.path = path, .title = title, .keys = keys, .shared = 2, .callers = 3};

	assert_int_equal(versions_keep(&kept, &p, &e), 0);
	return kept;
}

static int set_up(void **state)
{
	(void)state;
	snprintf(path, sizeof path, "/tmp/test_versions_XXXXXX");
	assert_int_equal(close(mkstemp(path)), 0);
	v = keep("users", 1000);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	versions_free(v);
	unlink(path);
	return 0;
}

static void assert_span(struct versions_span span, uint32_t least, uint32_t most)
{
	assert_int_equal(span.least, least);
	assert_int_equal(span.most, most);
}

static void an_owned_key_holds_its_last_write(void **state)
{
	(void)state;
	assert_span(versions_span(v, 7), 0, 0);
	assert_int_equal(versions_begin(v, 7), 1);
	assert_span(versions_span(v, 7), 0, 1);
	versions_end(v, 7, 1, VERSIONS_DONE);
	assert_span(versions_span(v, 7), 1, 1);
	assert_int_equal(versions_begin(v, 7), 2);
	versions_end(v, 7, 2, VERSIONS_NOT_DONE);
	assert_span(versions_span(v, 7), 1, 1);
}

static void after_a_loss_a_key_is_left_alone(void **state)
{
	(void)state;
	versions_end(v, 1, versions_begin(v, 1), VERSIONS_UNKNOWN);
	assert_span(versions_span(v, 1), 0, 1);
	assert_int_equal(versions_begin(v, 1), 0);
	versions_end(v, 2, versions_begin(v, 2), VERSIONS_DONE_AFTER_LOSS);
	assert_span(versions_span(v, 2), 1, 1);
	assert_int_equal(versions_begin(v, 2), 0);
}

/* As after SIGKILL: the file is opened again without any end. */
static void a_file_outlives_its_process(void **state)
{
	struct versions *other;

	(void)state;
	versions_end(v, 5, versions_begin(v, 5), VERSIONS_DONE);
	versions_begin(v, 6);
	versions_begin_shared(v, 1, 0);
	other = keep("users", 1000);
	assert_span(versions_span(other, 5), 1, 1);
	assert_span(versions_span(other, 6), 0, 1);
	assert_int_equal(versions_begin(other, 5), 2);
	assert_int_equal(versions_begin(other, 6), 0);
	/* The write that was under way may come after all later ones. */
	for (int i = 0; i < 3; i++) {
		versions_begin_shared(other, 1, 0);
		versions_end_shared(other, 0, VERSIONS_DONE);
	}
	assert_span(versions_span_shared(other, 1), 1, 4);
	versions_free(other);
	assert_int_equal(versions_read(&other, path, &e), 0);
	assert_string_equal(versions_title(other), "users");
	assert_int_equal(versions_keys(other), 1000);
	versions_free(other);
	struct versions_plan p = {
		.path = path, .title = "orders", .keys = 1000, .shared = 2, .callers = 3};
	assert_int_equal(versions_keep(&other, &p, &e), ERR_EXISTS);
}

static void keys_beyond_the_mapped_ones_are_in_the_same_file(void **state)
{
	const uint64_t first = VERSIONS_MAPPED - 2000, end = VERSIONS_MAPPED + 2000;
	struct versions *read;

	(void)state;
	versions_free(v);
	assert_int_equal(truncate(path, 0), 0);
	v = keep("users", end);
	for (uint64_t key = first; key < end; key++) {
		versions_end(v, key, versions_begin(v, key), VERSIONS_DONE);
		assert_int_equal(versions_begin(v, key), 2);
	}
	versions_clear(v, first + 1, end - first - 3);
	assert_int_equal(versions_read(&read, path, &e), 0);
	for (uint64_t key = first; key < end; key++) {
		bool kept = key == first || key >= end - 2;
		assert_span(versions_span(read, key), kept, 2 * kept);
	}
	versions_free(read);
}

static void a_shared_key_holds_one_of_those_that_overlapped(void **state)
{
	(void)state;
	assert_int_equal(versions_begin_shared(v, 0, 0), 1);
	versions_end_shared(v, 0, VERSIONS_DONE);
	assert_span(versions_span_shared(v, 0), 1, 1);
	assert_int_equal(versions_begin_shared(v, 0, 0), 2);
	assert_int_equal(versions_begin_shared(v, 0, 1), 3);
	versions_end_shared(v, 1, VERSIONS_DONE);
	assert_int_equal(versions_begin_shared(v, 0, 1), 4);
	versions_end_shared(v, 1, VERSIONS_DONE);
	versions_end_shared(v, 0, VERSIONS_DONE); /* 2 ended last: it may have come last */
	assert_span(versions_span_shared(v, 0), 2, 4);
	assert_int_equal(versions_begin_shared(v, 0, 2), 5);
	versions_end_shared(v, 2, VERSIONS_DONE);
	assert_span(versions_span_shared(v, 0), 5, 5);
	versions_begin_shared(v, 0, 2);
	versions_end_shared(v, 2, VERSIONS_DONE_AFTER_LOSS);
	for (int i = 0; i < 4; i++) {
		versions_begin_shared(v, 0, 2);
		versions_end_shared(v, 2, VERSIONS_DONE);
	}
	assert_span(versions_span_shared(v, 0), 6, 10);
	assert_span(versions_span_shared(v, 1), 0, 0);
}

static void other_files_are_refused(void **state)
{
	FILE *f = fopen(path, "w");
	struct versions *other;

	(void)state;
	for (int i = 0; i < 9000; i++)
		fputc('x', f);
	fclose(f);
	assert_int_equal(versions_read(&other, path, &e), ERR_INVALID);
	assert_int_equal(truncate(path, 3), 0);
	assert_int_equal(versions_read(&other, path, &e), ERR_INVALID);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(an_owned_key_holds_its_last_write, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(after_a_loss_a_key_is_left_alone, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_file_outlives_its_process, set_up, tear_down),
		cmocka_unit_test_setup_teardown(keys_beyond_the_mapped_ones_are_in_the_same_file,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_shared_key_holds_one_of_those_that_overlapped,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(other_files_are_refused, set_up, tear_down),
	};

	return cmocka_run_group_tests_name("versions", tests, NULL, NULL);
}

/* Small operations on files. */
#include "common/file.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

static void write_text(const char *path, const char *text)
{
	FILE *f = fopen(path, "we");

	assert_non_null(f);
	fputs(text, f);
	assert_int_equal(fclose(f), 0);
}

static void a_text_is_cut_to_its_array(void **state)
{
	char text[4];

	(void)state;
	write_text("f", "hello");
	assert_int_equal(file_read_text("f", text, sizeof text), 3);
	assert_string_equal(text, "hel");
	assert_int_equal(unlink("f"), 0);
	assert_int_equal(file_read_text("f", text, sizeof text), -1);
	assert_int_equal(errno, ENOENT);
	assert_string_equal(text, "");
}

static void a_file_that_does_not_fit_fails_the_buffer(void **state)
{
	struct buf b;

	(void)state;
	write_text("f", "hello");
	buf_init(&b, 5);
	assert_int_equal(file_read("f", &b), 0);
	assert_true(buf_ok(&b) && slice_eq(buf_slice(&b), slice_str("hello")));
	assert_int_equal(file_read("f", &b), 0);
	assert_false(buf_ok(&b));
	buf_clear(&b);
	assert_int_equal(file_read(".", &b), EISDIR);
	assert_int_equal(unlink("f"), 0);
	assert_int_equal(file_read("f", &b), ENOENT);
	buf_done(&b);
}

static void a_directory_is_created_with_its_parents(void **state)
{
	struct stat st;

	(void)state;
	assert_int_equal(file_has_entries("a"), -1);
	assert_int_equal(file_make_directory("a//b", 0700), 0);
	assert_int_equal(file_make_directory("a/b/", 0700), 0);
	assert_int_equal(stat("a/b", &st), 0);
	assert_int_equal(st.st_mode & 0777, 0700);
	assert_int_equal(file_has_entries("a"), 1);
	assert_int_equal(file_make_parents("a/b/c", 0700), 0);
	assert_int_equal(file_has_entries("a/b"), 0);
	assert_false(file_exists_in("a", "f"));
	write_text("a/f", "");
	assert_true(file_exists_in("a", "f"));
	assert_int_equal(file_make_directory("a/f/g/h", 0700), ENOTDIR);
	assert_int_equal(unlink("a/f") || rmdir("a/b") || rmdir("a"), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_text_is_cut_to_its_array),
		cmocka_unit_test(a_file_that_does_not_fit_fails_the_buffer),
		cmocka_unit_test(a_directory_is_created_with_its_parents),
	};
	char dir[] = "/tmp/drover-file-XXXXXX";

	if (!mkdtemp(dir) || chdir(dir) != 0)
		return 1;
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	rmdir(dir);
	return failed;
}

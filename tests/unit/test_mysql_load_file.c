/* The files of LOAD DATA, row by row. */
#include "agent/mysql/session/load_file.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

/* The rows as "a|b;", with ~ for NULL. The text comes in portions of `portion` bytes. */
static const char *rows(const struct load_format *format, const char *text, size_t portion)
{
	static struct buf out;
	struct load_file *f = calloc(1, sizeof *f);
	size_t n = strlen(text), at = 0;

	buf_done(&out);
	buf_init(&out, 4096);
	load_file_init(f, format, 4096);
	while (at < n || !f->whole) {
		size_t part = n - at < portion ? n - at : portion;
		f->whole = part == 0;
		load_file_add(f, slice_of(text + at, part));
		at += part;
		while (load_file_next(f) == 1) {
			for (uint32_t i = 0; i < f->fields_n; i++)
				buf_printf(&out, "%s%.*s", i ? "|" : "",
					   f->fields[i].is_null ? 1 : (int)f->fields[i].n,
					   f->fields[i].is_null ? "~"
								: (const char *)f->letters.data +
									  f->fields[i].at);
			buf_append(&out, ";", 1);
		}
	}
	load_file_done(f);
	free(f);
	return buf_str(&out);
}

static void files_are_read_as_mysql_does(void **state)
{
	struct load_format plain = {.field = "\t", .line = "\n", .escaped = '\\'},
			   csv = {.field = ",", .line = "\r\n", .enclosed = '"', .escaped = '\\'},
			   marked = {.field = "||", .line = "\n", .start = "xx"},
			   excel = {.field = ",", .line = "\n", .enclosed = '"', .escaped = '"'};

	(void)state;
	for (size_t portion = 1; portion < 100; portion += 7) {
		assert_string_equal(rows(&plain, "1\ta\\tb\n2\t\\N\n3\t", portion),
				    "1|a\tb;2|~;3;");
		assert_string_equal(rows(&plain, "", portion), "");
		assert_string_equal(
			rows(&csv, "1,\"a \"\"b\"\", c\"\r\nNULL,\"NULL\"\r\n", portion),
			"1|a \"b\", c;~|NULL;");
		assert_string_equal(rows(&marked, "xx1||2\nno\nabcxx3||\\N", portion),
				    "1|2;3|\\N;");
		assert_string_equal(rows(&excel, "1,\"a\"\"b\"\n\"c\",2\n\"open", portion),
				    "1|a\"b;c|2;\"open;");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(files_are_read_as_mysql_does),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The files of LOAD DATA, row by row. */
#include "agent/mysql/session/load_file.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

/* The rows as "a|b;", with ~ for NULL and + for a truncated line. The text comes in portions of
 * `portion` bytes. */
static const char *rows_of(const struct load_format *format, uint32_t columns_n, uint64_t skip,
			   const char *text, size_t portion)
{
	static struct buf out;
	struct load_file *f = calloc(1, sizeof *f);
	size_t n = strlen(text), at = 0;

	buf_done(&out);
	buf_init(&out, 4096);
	load_file_init(f, format, 4096);
	f->expected_n = columns_n;
	f->skip = skip;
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
			buf_printf(&out, f->truncated ? "+;" : ";");
		}
	}
	load_file_done(f);
	free(f);
	return buf_str(&out);
}

static const char *rows(const struct load_format *format, const char *text, size_t portion)
{
	return rows_of(format, 0, 0, text, portion);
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

/* The results are those of MySQL 8.4. */
static void overlapping_delimiters_are_resolved_as_in_mysql(void **state)
{
	static const struct {
		struct load_format format;
		uint32_t columns_n, skip;
		const char *text, *rows;
	} cases[] = {
		{{.field = "|", .line = "|\n"},
		 2,
		 0,
		 "1|one|\n2|two|\n3|three|\n4|four|\n",
		 "1|one;2|two;3|three;4|four;"},
		{{.field = ",,", .line = ","}, 2, 0, "a,,b,", "a;;b;"},
		{{.field = ",", .line = ","},
		 2,
		 1,
		 "1,a,2,b,3,c,4,d,5,e,6",
		 "1|a;2|b;3|c;4|d;5|e;6;"},
		{{.field = ",", .line = ""}, 2, 1, "1,a,2,b,3,c,4,d,5,e,6", "2|b;3|c;4|d;5|e;6;"},
		{{.field = ",", .line = "\n"}, 2, 0, "1,a,\n2,b,more than two\n", "1|a;2|b+;"},
		{{.field = ",", .line = "\n", .enclosed = '"'},
		 1,
		 0,
		 "1,\"skipped\nline\"\n2\n",
		 "1+;line\";2;"},
		{{.field = ",", .line = "\n", .enclosed = '"'},
		 1,
		 1,
		 "\"a heading in\ntwo lines\"\n1\n",
		 "two lines\";1;"},
		{{.field = ",", .line = "\n", .escaped = '\\'},
		 1,
		 1,
		 "a heading in\\\ntwo lines\n1\n",
		 "1;"},
		{{.field = "\\t", .line = "\n", .escaped = '\\'}, 2, 0, "a\\tb\n", "a\tb;"},
		{{.field = "\",", .line = "\n", .enclosed = '"'}, 2, 0, "\"a\"\",b\"\n", "a\",b;"},
		{{.field = "|", .line = "\n", .escaped = '\\', .pairs = LOAD_PAIRS_SJIS},
		 2,
		 0,
		 "\x95\\|\x83|\n\xb1|a\n",
		 "\x95\\|\x83|;\xb1|a;"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		for (size_t portion = 1; portion < 40; portion++)
			assert_string_equal(rows_of(&cases[i].format, cases[i].columns_n,
						    cases[i].skip, cases[i].text, portion),
					    cases[i].rows);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(files_are_read_as_mysql_does),
		cmocka_unit_test(overlapping_delimiters_are_resolved_as_in_mysql),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Texts as people save them: byte order marks, encodings by name, what is refused. */
#include "common/encoding.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

static char text[256];

/* What becomes of the bytes; NULL: refused, with the reason in *e. */
static const char *read_as(const char *bytes, size_t n, const char *encoding, struct err *e)
{
	struct buf b;

	buf_init(&b, 1 << 20);
	buf_append(&b, bytes, n);
	int rc = encoding_to_utf8(&b, encoding, "f", e);
	if (rc) {
		assert_int_equal(b.len, n);
		assert_memory_equal(b.data, bytes, n);
	} else {
		snprintf(text, sizeof text, "%s", buf_str(&b));
	}
	buf_done(&b);
	return rc ? NULL : text;
}
#define READ(bytes, encoding, e) read_as(bytes, sizeof(bytes) - 1, encoding, e)

static void a_mark_names_the_encoding_and_goes(void **state)
{
	struct err e;

	(void)state;
	assert_string_equal(READ("", NULL, &e), "");
	assert_string_equal(READ("é", NULL, &e), "é");
	assert_string_equal(READ("\xef\xbb\xbf"
				 "é",
				 NULL, &e),
			    "é");
	assert_string_equal(READ("\xff\xfe"
				 "a\0\xac\x20",
				 NULL, &e),
			    "a€");
	assert_string_equal(READ("\xfe\xff\0a\x20\xac", NULL, &e), "a€");
	assert_string_equal(READ("\xff\xfe\0\0a\0\0\0", NULL, &e), "a");
	/* What the file says of itself is nearer to the truth than an option. */
	assert_string_equal(READ("\xef\xbb\xbf"
				 "é",
				 "windows-1252", &e),
			    "é");
}

static void other_encodings_are_named(void **state)
{
	struct err e;

	(void)state;
	assert_string_equal(READ("\x80\xe9", "Windows-1252", &e), "€é");
	assert_string_equal(READ("a\0b\0", "UTF-16LE", &e), "ab");
	assert_null(READ("a", "klingon", &e));
	assert_non_null(strstr(e.text, "unknown encoding 'klingon'"));
	assert_null(READ("ab\x81", "windows-1252", &e));
	assert_non_null(strstr(e.text, "byte 3 (0x81) is not windows-1252"));
}

static void what_is_no_utf8_is_refused_with_line_and_byte(void **state)
{
	struct err e;

	(void)state;
	assert_null(READ("a\nb\n\xe9t\xe9", NULL, &e));
	assert_non_null(strstr(e.text, "f:3: byte 5 (0xE9) is not UTF-8"));
	assert_non_null(strstr(e.text, "--encoding windows-1252"));
	assert_null(READ("a\r\xe9", NULL, &e));
	assert_non_null(strstr(e.text, "f:2: byte 3"));
	assert_null(READ("ab\nc\0", NULL, &e));
	assert_non_null(strstr(e.text, "f:2: byte 5 is a NUL"));
	assert_null(READ("S\0E\0", NULL, &e));
	assert_non_null(strstr(e.text, "--encoding UTF-16LE"));
	assert_null(READ("\xff\xfe"
			 "a\0\0\xd8",
			 NULL, &e));
	assert_non_null(strstr(e.text, "is not UTF-16LE"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_mark_names_the_encoding_and_goes),
		cmocka_unit_test(other_encodings_are_named),
		cmocka_unit_test(what_is_no_utf8_is_refused_with_line_and_byte),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

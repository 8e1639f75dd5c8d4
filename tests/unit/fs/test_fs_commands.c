/* How `drover fs` reads paths, and how it shows names and rows. */
#include "console/fs/commands/fs_place.h"
#include "console/fs/commands/fs_rows.h"
#include "console/text/file_name.h"
#include "tests/unit/kits/printed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

static void check_place(const char *text, const char *volume, const char *path, bool directory)
{
	struct fs_place p;
	struct err e = {0};

	assert_int_equal(place_parse(text, &p, &e), 0);
	assert_string_equal(p.volume, volume);
	assert_string_equal(p.path, path);
	assert_int_equal(p.directory, directory);
}

static void a_path_names_a_file_system_and_a_file(void **state)
{
	(void)state;
	check_place("docs:/a/b", "docs", "a/b", false);
	check_place("docs:a", "docs", "a", false);
	check_place("docs:", "docs", "", false);
	check_place("docs:///", "docs", "", true);
	check_place("d-1_x:/a//b///", "d-1_x", "a/b", true);
	check_place("docs:/./a/./b/..", "docs", "a", false);
	check_place("docs:/../../a", "docs", "a", false);
	check_place("docs:/a b/\xff:\n", "docs", "a b/\xff:\n", false);
	check_place("docs:/.../..a", "docs", ".../..a", false);
}

static void what_is_no_path_is_refused(void **state)
{
	static const char *const wrong[] = {"", ":", "docs", "/docs:/a", "1:/a", "a b:/c", "ä:/b"};
	char text[FS_PATH_MAX + 100] = "docs:/";
	struct fs_place p;
	struct err e = {0};

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_int_equal(place_parse(wrong[i], &p, &e), ERR_INVALID);
	memset(text + 6, 'a', FS_NAME_MAX);
	assert_int_equal(place_parse(text, &p, &e), 0);
	text[6 + FS_NAME_MAX] = 'a';
	assert_int_equal(place_parse(text, &p, &e), ERR_INVALID);
	for (size_t i = 6; i < sizeof text - 1; i++)
		text[i] = i % 100 ? 'a' : '/';
	assert_int_equal(place_parse(text, &p, &e), ERR_INVALID);
}

static void a_whole_file_system_may_be_named_with_its_colon(void **state)
{
	char name[SQL_NAMESPACE_MAX];

	(void)state;
	assert_int_equal(place_volume("docs", name, NULL), 0);
	assert_string_equal(name, "docs");
	assert_int_equal(place_volume("docs:/", name, NULL), 0);
	assert_string_equal(name, "docs");
	assert_int_equal(place_volume("docs:/a", name, NULL), ERR_INVALID);
	assert_int_equal(place_volume("", name, NULL), ERR_INVALID);
	assert_int_equal(place_volume("a.b", name, NULL), ERR_INVALID);
}

static void check_relative(const char *link, const char *to, const char *wanted)
{
	struct fs_place a, b;
	struct buf text;

	assert_int_equal(place_parse(link, &a, NULL), 0);
	assert_int_equal(place_parse(to, &b, NULL), 0);
	buf_init(&text, 1000);
	place_relative(&text, &a, &b);
	assert_string_equal(buf_str(&text), wanted);
	buf_done(&text);
}

static void a_symbolic_link_leads_there_from_its_own_directory(void **state)
{
	(void)state;
	check_relative("d:/link", "d:/a/b", "a/b");
	check_relative("d:/a/link", "d:/a/b", "b");
	check_relative("d:/a/b/link", "d:/a/c", "../c");
	check_relative("d:/a/b/link", "d:/ab/c", "../../ab/c");
	check_relative("d:/ab/link", "d:/a", "../a");
	check_relative("d:/a/link", "d:/a", ".");
	check_relative("d:/a/b/link", "d:/", "../..");
	check_relative("d:/link", "d:/", ".");
}

static void check_name(const char *name, const char *as_needed, const char *quoted)
{
	struct buf text;

	buf_init(&text, 1000);
	file_name_put(&text, slice_str(name), FILE_NAME_AS_NEEDED);
	assert_string_equal(buf_str(&text), as_needed);
	buf_clear(&text);
	file_name_put(&text, slice_str(name), FILE_NAME_QUOTED);
	assert_string_equal(buf_str(&text), quoted);
	buf_done(&text);
}

static void unusual_names_are_quoted_as_ls_does(void **state)
{
	(void)state;
	check_name("report.pdf", "report.pdf", "'report.pdf'");
	check_name("Grüße", "Grüße", "'Grüße'");
	check_name("a b", "'a b'", "'a b'");
	check_name("it's", "\"it's\"", "\"it's\"");
	check_name("it's $5", "'it'\\''s $5'", "'it'\\''s $5'");
	check_name("two\nlines", "'two'$'\\n''lines'", "'two'$'\\n''lines'");
	check_name("\033[31m", "''$'\\033''[31m'", "''$'\\033''[31m'");
	check_name("\xff", "''$'\\377'", "''$'\\377'");
	check_name("", "''", "''");
	check_name("~a", "'~a'", "'~a'");
}

static const struct column columns[] = {
	{"name", "NAME", ALIGN_LEFT},
	{"size_bytes", "SIZE", ALIGN_RIGHT},
	{"nodes", "NODES", ALIGN_LEFT},
};

static void print_rows(struct printed *p, enum output form, const char *name)
{
	struct cli cli = {.output = form};
	struct fs_rows rows;

	printed_begin(p);
	fs_rows_begin(&rows, &cli, columns, 3);
	json_t *row = json_pack("{s:i,s:[s,s]}", "size_bytes", 1536, "nodes", "n1", "n3");
	fs_row_name(row, "name", slice_str(name));
	fs_rows_add(&rows, row);
	fs_rows_add(&rows, json_pack("{s:s}", "name", "b"));
	fs_rows_end(&rows, false);
	printed_end(p);
}

static void rows_are_a_table_tsv_or_json(void **state)
{
	struct printed p;

	(void)state;
	print_rows(&p, OUTPUT_TABLE, "a");
	assert_string_equal(p.out, "NAME  SIZE  NODES\na     1.5K  n1, n3\nb        -  -\n");
	print_rows(&p, OUTPUT_TSV, "a");
	assert_string_equal(p.out, "name\tsize_bytes\tnodes\na\t1536\tn1, n3\nb\t\t\n");
	print_rows(&p, OUTPUT_JSON, "a");
	assert_string_equal(p.out,
			    "[{\"size_bytes\":1536,\"nodes\":[\"n1\",\"n3\"],\"name\":\"a\"},\n"
			    "{\"name\":\"b\"}]\n");
}

static void names_that_are_no_text_survive_in_every_form(void **state)
{
	struct printed p;

	(void)state;
	print_rows(&p, OUTPUT_TABLE, "a\xff\033");
	assert_non_null(strstr(p.out, "a\\xff\\x1b"));
	print_rows(&p, OUTPUT_TSV, "a\xff\t");
	assert_non_null(strstr(p.out, "a\xff\\t\t1536"));
	print_rows(&p, OUTPUT_JSON, "a\xff");
	assert_non_null(strstr(p.out, "\"name\":\"a\xef\xbf\xbd\",\"name_hex\":\"61ff\""));
}

static void nothing_is_an_empty_list_and_a_failure_is_no_list(void **state)
{
	struct cli cli = {.output = OUTPUT_JSON};
	struct fs_rows rows;
	struct printed p;

	(void)state;
	for (int failed = 0; failed < 2; failed++) {
		printed_begin(&p);
		fs_rows_begin(&rows, &cli, columns, 3);
		fs_rows_end(&rows, failed);
		printed_end(&p);
		assert_string_equal(p.out, failed ? "" : "[]\n");
	}
}

static void sizes_are_short(void **state)
{
	static const struct {
		uint64_t bytes;
		const char *text;
	} sizes[] = {{0, "0"},		 {1023, "1023"},	  {1024, "1.0K"},
		     {10 << 20, "10M"},	 {(1 << 20) - 1, "1.0M"}, {3ull << 40, "3.0T"},
		     {UINT64_MAX, "16E"}};
	char text[16];

	(void)state;
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		fs_size_text(sizes[i].bytes, text, sizeof text);
		assert_string_equal(text, sizes[i].text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_path_names_a_file_system_and_a_file),
		cmocka_unit_test(what_is_no_path_is_refused),
		cmocka_unit_test(a_whole_file_system_may_be_named_with_its_colon),
		cmocka_unit_test(a_symbolic_link_leads_there_from_its_own_directory),
		cmocka_unit_test(unusual_names_are_quoted_as_ls_does),
		cmocka_unit_test(rows_are_a_table_tsv_or_json),
		cmocka_unit_test(names_that_are_no_text_survive_in_every_form),
		cmocka_unit_test(nothing_is_an_empty_list_and_a_failure_is_no_list),
		cmocka_unit_test(sizes_are_short),
	};

	return cmocka_run_group_tests_name("fs commands", tests, NULL, NULL);
}

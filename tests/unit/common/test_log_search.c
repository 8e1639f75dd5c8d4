/* Searches generated logs, in a file and a compressed older one, and compares with a plain scan. */
#include "common/clock.h"
#include "common/json.h"
#include "common/log.h"
#include "common/log_search.h"
#include "common/prng.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include <cmocka.h>

#define LINES 6000

static struct prng dice;
static struct {
	char text[320];
	enum log_level level;
} lines[LINES];

static void write_lines(const char *path, const char *mode, int from, int to)
{
	gzFile f = gzopen(path, mode);
	char time[CLOCK_TEXT_BYTES] = "";

	for (int i = from; i < to; i++) {
		bool crash = i > from && prng_chance(&dice, 10);
		if (!crash)
			clock_format(UINT64_C(1769853600000000) + (uint64_t)i * 100000, time);
		lines[i].level = crash ? LOG_ERROR : prng_below(&dice, 4);
		snprintf(lines[i].text, sizeof lines[i].text, "%s %-5s %s w%u %0*d", time,
			 log_level_name(lines[i].level), crash ? "crash" : "store",
			 prng_below(&dice, 4), (int)prng_below(&dice, 250), i);
		gzprintf(f, "%s\n", crash ? strstr(lines[i].text, " w") + 1 : lines[i].text);
	}

	assert_int_equal(gzclose(f), Z_OK);
}

static void compare(const char *path, enum log_level level, const char *word, int first, int last,
		    size_t limit)
{
	json_t *query = json_pack("{s:s,s:[s],s:s#,s:s#,s:i}", "level", log_level_name(level),
				  "words", word, "since", lines[first].text, 19, "until",
				  lines[last].text, 19, "limit", (int)limit);
	json_t *result = log_search_files(query, path), *found = json_object_get(result, "lines");
	size_t n = 0;

	for (int i = LINES; i-- > 0 && n < limit;) {
		const char *text = lines[i].text;
		if (lines[i].level < level || !strcasestr(text, word) ||
		    strncmp(text, lines[first].text, 19) < 0 ||
		    strncmp(text, lines[last].text, 19) > 0)
			continue;
		assert_true(n < json_array_size(found));
		assert_string_equal(json_string_value(json_array_get(found, n++)), text);
	}

	assert_int_equal(json_array_size(found), n);
	assert_true(n == limit || json_is_true(json_object_get(result, "complete")));
	json_decref(result);
	json_decref(query);
}

static void a_search_finds_what_a_plain_scan_finds(void **state)
{
	char directory[] = "/tmp/drover-search-XXXXXX", path[64], older[80];

	(void)state;
	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof path, "%s/droverd.log", directory);
	snprintf(older, sizeof older, "%s.2.gz", path);
	assert_null(log_search_files(NULL, path));
	write_lines(older, "w", 0, LINES / 6);
	write_lines(path, "wT", LINES / 6, LINES);
	compare(path, LOG_DEBUG, "w", 0, LINES - 1, LOG_SEARCH_LINES_MAX);
	for (int i = 0; i < 20; i++) {
		uint32_t first = prng_below(&dice, LINES),
			 last = prng_between(&dice, first, LINES - 1);
		compare(path, (enum log_level)(i % 4), "W2", (int)first, (int)last,
			prng_between(&dice, 1, 400));
	}

	unlink(older);
	unlink(path);
	rmdir(directory);
}

static void only_whole_record_lines_are_taken(void **state)
{
	json_t *records = json_object(), *wanted = json_pack("{s:{s:i}}", "a line", "n", 1);

	(void)state;
	log_search_add_record(records, slice_str(""));
	log_search_add_record(records, slice_str("no record"));
	log_search_add_record(records, slice_str("torn\t{\"n\":another line\t{\"n\":2}"));
	log_search_add_record(records, slice_str("a line\t{\"n\":1}"));
	assert_true(json_equal(records, wanted));
	json_decref(records);
	json_decref(wanted);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_search_finds_what_a_plain_scan_finds),
		cmocka_unit_test(only_whole_record_lines_are_taken),
	};

	dice.state = getenv("SEED") ? strtoull(getenv("SEED"), NULL, 10) : default_seed();
	printf("# SEED=%llu\n", (unsigned long long)dice.state);
	return cmocka_run_group_tests(tests, NULL, NULL);
}

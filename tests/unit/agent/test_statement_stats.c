/* Normalization of generated statements, and statistics against plain sums. */
#include "agent/request/base/statement_stats.h"
#include "common/json.h"
#include "common/prng.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define MYSQL 0 /* its default modes */
#define PICK(list) ((list)[prng_below(&dice, sizeof(list) / sizeof((list)[0]))])

static struct prng dice;

static const char *normalized(const char *sql, unsigned syntax)
{
	static char text[NORMALIZE_BYTES_MAX + 1];

	text[normalize(slice_str(sql), syntax, text)] = 0;
	return text;
}

static void put_literal(struct buf *b)
{
	static const char *const literals[] = {"7",	"-7",	     "1.5e-3", ".5",	 "0x1F",
					       "''",	"'a''b;'",   "'\\''",  "'\\\\'", "\"--\"",
					       "x'00'", "_utf8'/*'", "?"};

	buf_put_text(b, PICK(literals));
}

/* Writes a statement whose normal form is `form`. */
static void instantiate(const char *form, struct buf *b)
{
	static const char *const blanks[] = {" ", "\n\t", " /* it's */ ", " -- \"\n", " # '\n"};

	for (const char *at = form; *at; at++) {
		if (*at == ' ') {
			buf_put_text(b, PICK(blanks));
		} else if (*at == '?') {
			put_literal(b);
		} else if (strncmp(at, "...", 3) == 0) {
			put_literal(b);
			for (uint32_t n = prng_below(&dice, 900); n > 0; n--) {
				buf_put_text(b, form[0] == 'I' && prng_chance(&dice, 20) ? "), ("
											 : ", ");
				put_literal(b);
			}

			at += 2;
		} else {
			buf_append(b, at, 1);
		}
	}
}

static void all_executions_of_a_statement_have_one_text(void **state)
{
	static const char *const forms[] = {
		"SELECT c1, `a'2` FROM t1 WHERE x = ? AND y IN (...) AND f(?, z) > ?",
		"INSERT INTO t (a, b) VALUES (...) ON DUPLICATE KEY UPDATE a = VALUES(a) + ?",
		"UPDATE user SET `password` = ? WHERE k IN (SELECT k FROM u WHERE v IN (...))",
		"SELECT a FROM t WHERE b BETWEEN ? AND ?"};
	struct buf b;

	(void)state;
	buf_init(&b, 1u << 20);
	for (int i = 0; i < 1000; i++) {
		const char *form = PICK(forms);
		buf_clear(&b);
		instantiate(form, &b);
		assert_string_equal(normalized(buf_str(&b), MYSQL), form);
	}

	buf_done(&b);
}

static void passwords_and_unfinished_strings_are_removed(void **state)
{
	static const char *const texts[] = {"CREATE USER a PASSWORD \"hush\"",
					    "ALTER USER a IDENTIFIED BY hush",
					    "SET PASSWORD = `hush`",
					    "SELECT 'hush",
					    "SELECT 1 /* hush",
					    "SELECT 1; hush"};

	(void)state;
	for (size_t i = 0; i < 2 * sizeof texts / sizeof texts[0]; i++)
		assert_null(
			strstr(normalized(texts[i / 2], i % 2 ? MYSQL : NORMALIZE_SQLITE), "hush"));
	assert_string_equal(normalized("SELECT \"a b\", 'x\\', :v, k-1", NORMALIZE_SQLITE),
			    "SELECT \"a b\", ?, ?, k-?");
}

static void a_value_may_consist_of_several_tokens(void **state)
{
	(void)state;
	assert_string_equal(normalized("SELECT 1_000, -1.5, a -.5, x'00', ?12", NORMALIZE_SQLITE),
			    "SELECT ?, ?, a -?, ?, ?");
	assert_string_equal(normalized("GRANT ALL ON *.* TO u@10.0.0.1, 'v'@'%', @a", MYSQL),
			    "GRANT ALL ON *.* TO u@?, ?@?, @a");
	assert_string_equal(normalized("SELECT /*!999999 x'zz', */ N'a' <=> ?1", MYSQL),
			    "SELECT ?, ? <=> ?");
}

static void any_text_stays_within_the_limit(void **state)
{
	static const char *const parts[] = {"(",       "(",  ")", ")",	  " in ",
					    " values", ",",  "1", "'",	  "\\",
					    "/*",      "*/", "[", "\xff", "a_rather_long_name "};
	struct buf b;

	(void)state;
	buf_init(&b, 1u << 20);
	for (int i = 0; i < 2000; i++) {
		buf_clear(&b);
		for (uint32_t n = prng_below(&dice, 2000); n > 0; n--)
			buf_put_text(&b, PICK(parts));
		unsigned modes = i % 2 ? NORMALIZE_SQLITE : prng_below(&dice, 8);
		assert_true(strlen(normalized(buf_str(&b), modes)) <= NORMALIZE_BYTES_MAX);
	}

	buf_done(&b);
}

static void sums_survive_eviction_and_merging(void **state)
{
	struct statement_stats *nodes[] = {statement_stats_new(), statement_stats_new()};
	struct execution x = {
		.protocol = "mysql", .account = "ann", .namespace = slice_str("main")};
	json_t *reports = json_array();
	uint64_t rows = 0, calls = 0;
	bool found = false;
	char text[32];

	(void)state;
	for (unsigned i = 0; i < 20000; i++) {
		snprintf(text, sizeof text, "SELECT c%u", i % 2 ? i : 0);
		x.text = slice_str(text);
		x.took_us = i % 2 ? 1 : i;
		rows += x.rows = prng_below(&dice, 9);
		statement_stats_add(PICK(nodes), &x);
	}

	for (int i = 0; i < 2; i++) {
		json_t *report = statement_stats_report(nodes[i]);
		assert_in_range(json_array_size(report), 2, STATEMENT_STATS_MAX + 1);
		json_array_extend(reports, report);
		json_decref(report);
		statement_stats_free(nodes[i]);
	}

	json_t *merged = statement_stats_merge(reports), *row;
	for (size_t i = 0; (row = json_array_get(merged, i)); i++) {
		rows -= json_field_count(row, "rows");
		calls += json_field_count(row, "calls");
		if (strcmp(json_field_text(row, "statement"), "SELECT c0") != 0)
			continue;
		found = json_field_count(row, "calls") == 10000;
		assert_in_range(json_field_real(row, "p99_ms") * 1000, 19798, 20000);
	}

	assert_true(found);
	assert_int_equal(rows, 0);
	assert_int_equal(calls, 20000);
	json_decref(merged);
	json_decref(reports);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_executions_of_a_statement_have_one_text),
		cmocka_unit_test(passwords_and_unfinished_strings_are_removed),
		cmocka_unit_test(a_value_may_consist_of_several_tokens),
		cmocka_unit_test(any_text_stays_within_the_limit),
		cmocka_unit_test(sums_survive_eviction_and_merging),
	};

	dice.state = getenv("SEED") ? strtoull(getenv("SEED"), NULL, 10) : default_seed();
	printf("# SEED=%llu\n", (unsigned long long)dice.state);
	return cmocka_run_group_tests(tests, NULL, NULL);
}

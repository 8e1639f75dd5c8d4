/* Texts that a collation takes for equal have one order and one number, which SQLite counts, too.
 */
#include "common/mysql/spelling.h"
#include "common/prng.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Spellings that are equal in LETTERS_GENERAL and LETTERS_UNICODE. */
static const char *const same[][4] = {
	{"a", "A", "ä", "À"}, {"e", "E", "é", "Ê"}, {"m", "M", "m", "M"}, {"p", "P", "p", "P"},
	{"т", "Т", "т", "Т"}, {"и", "И", "и", "И"}, {"е", "Е", "ё", "Ё"}, {"ν", "Ν", "ν", "Ν"},
	{"_", "_", "_", "_"}, {" ", " ", " ", " "}, {"o", "ö", "Õ", "O"}, {"v", "V", "V", "v"},
};
#define SAME_N (sizeof same / sizeof same[0])

static int64_t counted(sqlite3_stmt *stmt, struct slice text)
{
	sqlite3_bind_text(stmt, 1, text.n ? (const char *)text.p : "", (int)text.n, SQLITE_STATIC);
	assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
	int64_t n = sqlite3_column_int64(stmt, 0);
	sqlite3_reset(stmt);
	return n;
}

static void equal_texts_have_one_number(void **state)
{
	const char *given = getenv("SEED");
	struct prng random = {given ? strtoull(given, NULL, 10) : default_seed()};
	sqlite3 *db;

	(void)state;
	print_message("SEED=%llu\n", (unsigned long long)random.state);
	assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
	for (int order = LETTERS_GENERAL; order <= LETTERS_UNICODE; order++) {
		sqlite3_stmt *stmt;
		struct buf sql, a, b;
		buf_init(&sql, 1 << 16);
		buf_init(&a, 4096);
		buf_init(&b, 4096);
		buf_printf(&sql, "SELECT ");
		spelling_put_number((enum letters_order)order, "?1", &sql);
		assert_int_equal(
			sqlite3_prepare_v2(db, (const char *)sql.data, (int)sql.len, &stmt, NULL),
			SQLITE_OK);
		for (int i = 0; i < 2000; i++) {
			buf_clear(&a);
			buf_clear(&b);
			for (uint64_t n = prng_below(&random, 12); n > 0; n--) {
				const char *const *letter = same[prng_below(&random, SAME_N)];
				buf_printf(&a, "%s", letter[prng_below(&random, 4)]);
				buf_printf(&b, "%s", letter[prng_below(&random, 4)]);
			}
			buf_printf(&b, "%s", i % 3 ? "" : "  ");
			assert_int_equal(letters_compare_by((enum letters_order)order,
							    buf_slice(&a), buf_slice(&b)),
					 0);
			int64_t number = spelling_number((enum letters_order)order, buf_slice(&a));
			assert_int_equal(number,
					 spelling_number((enum letters_order)order, buf_slice(&b)));
			assert_int_equal(number, counted(stmt, buf_slice(&a)));
			assert_int_equal(number, counted(stmt, buf_slice(&b)));
		}
		sqlite3_finalize(stmt);
		buf_done(&sql);
		buf_done(&a);
		buf_done(&b);
	}
	sqlite3_close(db);
}

/* What MariaDB 10.11 answers. */
static void collations_differ(void **state)
{
	static const struct {
		enum letters_order order;
		const char *a, *b;
		int sign;
	} facts[] = {
		{LETTERS_UNICODE, "straße", "STRASSE", 0},
		{LETTERS_GENERAL, "ß", "s", 0},
		{LETTERS_UNICODE, "œuf", "OEUF", 0},
		{LETTERS_UNICODE, "й", "и", 1},
		{LETTERS_GENERAL, "b_c", "bd", 1},
		{LETTERS_UNICODE, "b_c", "bd", -1},
		{LETTERS_SWEDISH, "ä", "a", 1},
		{LETTERS_SWEDISH, "é", "E", 0},
		{LETTERS_SWEDISH, "Ü", "y", 0},
		{LETTERS_GENERAL, "ü", "U ", 0},
		{LETTERS_GENERAL, "a", "a!", -1},
		{LETTERS_UNICODE, "a\x01", "a", 0},
		{LETTERS_GENERAL, "a\x01", "a", -1},
		{LETTERS_GENERAL, "😀", "😁", 0},
		{LETTERS_GENERAL | LETTERS_NO_PAD, "ü", "U", 0},
		{LETTERS_GENERAL | LETTERS_NO_PAD, "ü", "U ", -1},
		{LETTERS_UNICODE | LETTERS_NO_PAD, "ü ", "U", 1},
	};

	(void)state;
	for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
		struct slice a = slice_str(facts[i].a), b = slice_str(facts[i].b);
		assert_int_equal(letters_compare_by(facts[i].order, a, b), facts[i].sign);
		assert_int_equal(letters_compare_by(facts[i].order, b, a), -facts[i].sign);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(equal_texts_have_one_number),
		cmocka_unit_test(collations_differ),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

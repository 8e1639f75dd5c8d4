#include "common/mysql/sqlite_collations.h"

#include "common/mysql/decimal.h"
#include "common/mysql/letters.h"
#include "common/mysql/moment.h"
#include "common/mysql/text.h"
#include "common/mysql/weights.h"

#include <string.h>

static int compare_letters(void *order, int a_n, const void *a, int b_n, const void *b)
{
	return letters_compare_by((enum letters_order)(uintptr_t)order, slice_of(a, (size_t)a_n),
				  slice_of(b, (size_t)b_n));
}

static int compare_bytes(void *unused, int a_n, const void *a, int b_n, const void *b)
{
	(void)unused;
	return text_compare(slice_of(a, (size_t)a_n), slice_of(b, (size_t)b_n));
}

static int compare_times(void *unused, int a_n, const void *a, int b_n, const void *b)
{
	(void)unused;
	return moment_compare_times(slice_of(a, (size_t)a_n), slice_of(b, (size_t)b_n));
}

static int compare_weights(void *w, int a_n, const void *a, int b_n, const void *b)
{
	return weights_compare((enum weights)(uintptr_t)w, slice_of(a, (size_t)a_n),
			       slice_of(b, (size_t)b_n));
}

/* Returns 0 for a number. Other strings are the bounds that decimal_key writes, or dates and times:
 * SQLite passes a collation on to the expressions around it. */
static int read_decimal(const char *p, int n, struct decimal *ret)
{
	size_t size = (size_t)n;
	bool moment = n >= 8 && ((n >= 10 && p[4] == '-') || memchr(p, ':', size));

	return !moment && decimal_read_key(slice_of(p, size), ret) ? 0 : n && *p == ',' ? -1 : 1;
}

static int compare_decimals(void *unused, int a_n, const void *a, int b_n, const void *b)
{
	struct decimal x, y;
	int x_side = read_decimal(a, a_n, &x), y_side = read_decimal(b, b_n, &y);

	if (x_side && x_side == y_side)
		return compare_bytes(unused, a_n, a, b_n, b);
	return x_side || y_side ? x_side - y_side : decimal_compare(&x, &y);
}

int sqlite_collations_register(sqlite3 *db, struct err *e)
{
	int rc = sqlite3_create_collation(db, "my_bin", SQLITE_UTF8, NULL, compare_bytes);

	if (rc == SQLITE_OK)
		rc = sqlite3_create_collation(db, "my_times", SQLITE_UTF8, NULL, compare_times);
	for (unsigned i = 0; i < 2 * LETTERS_NO_PAD && rc == SQLITE_OK; i++) {
		if (letters_collation(i))
			rc = sqlite3_create_collation(db, letters_collation(i), SQLITE_UTF8,
						      (void *)(uintptr_t)i, compare_letters);
	}
	if (rc == SQLITE_OK)
		rc = sqlite3_create_collation(db, "my2_decimal", SQLITE_UTF8, NULL,
					      compare_decimals);
	for (unsigned w = 0; w < WEIGHTS_END && rc == SQLITE_OK; w++)
		if (weights_name(w))
			rc = sqlite3_create_collation(db, weights_name(w), SQLITE_UTF8,
						      (void *)(uintptr_t)w, compare_weights);
	return rc == SQLITE_OK ? 0 : err_set(e, ERR_NOMEM, "no memory for collations");
}

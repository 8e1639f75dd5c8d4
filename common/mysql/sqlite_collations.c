#include "common/mysql/sqlite_collations.h"

#include "common/mysql/letters.h"
#include "common/mysql/moment.h"
#include "common/mysql/text.h"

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
	return rc == SQLITE_OK ? 0 : err_set(e, ERR_NOMEM, "no memory for collations");
}

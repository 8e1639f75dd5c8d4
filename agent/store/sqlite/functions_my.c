/* Registers the functions of MySQL, and the order of its texts: functions.h. */
#include "agent/store/sqlite/functions.h"
#include "agent/store/sqlite/many.h"
#include "agent/store/sqlite/warned.h"
#include "common/mysql/letters.h"
#include "common/mysql/text.h"

static int compare(void *order, int a_n, const void *a, int b_n, const void *b)
{
	return letters_compare_by((enum letters_order)(uintptr_t)order, slice_of(a, (size_t)a_n),
				  slice_of(b, (size_t)b_n));
}

static int compare_bytes(void *unused, int a_n, const void *a, int b_n, const void *b)
{
	(void)unused;
	return text_compare(slice_of(a, (size_t)a_n), slice_of(b, (size_t)b_n));
}

/* SQLite 3.40 puts a Bloom filter before the indexes that it makes for a join. It takes texts of
 * other lengths for different, and so misses 'the' for 'thé'. Newer versions have mended that. */
#define BLOOM_FILTER 0x00080000

int functions_register_my(sqlite3 *db, struct err *e)
{
	static int (*const registers[])(sqlite3 * db, struct err * e) = {
		functions_register_number,
		functions_register_math,
		functions_register_text,
		functions_register_list,
		functions_register_pattern,
		functions_register_hash,
		functions_register_moment,
		functions_register_calendar,
		functions_register_json,
		functions_register_json_change,
		functions_register_aggregate,
		functions_register_group,
		functions_register_store,
		functions_register_keep,
		functions_register_variable,
		functions_register_match,
		functions_register_json_table,
		functions_register_numbering,
		functions_register_spelling,
		functions_register_warned,
		functions_register_cast,
		functions_register_walk,
		functions_register_percentile,
		functions_register_identifier,
		functions_register_sformat,
		functions_register_lock,
		many_register,
	};

	for (size_t i = 0; i < sizeof registers / sizeof registers[0]; i++) {
		int rc = registers[i](db, e);
		if (rc)
			return rc;
	}
	for (unsigned i = 0; i < 2 * LETTERS_NO_PAD; i++)
		if (letters_collation(i) &&
		    sqlite3_create_collation_v2(db, letters_collation(i), SQLITE_UTF8,
						(void *)(uintptr_t)i, compare, NULL))
			return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	if (sqlite3_create_collation_v2(db, "my_bin", SQLITE_UTF8, NULL, compare_bytes, NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, db, BLOOM_FILTER);
	return 0;
}

#include "agent/store/functions/optimizations.h"

/* SQLite evaluates each constant only once, and for that compares it with all earlier ones. That
 * takes minutes for a long statement. */
#define FACTOR_OUT_CONSTANTS 0x00000008
/* With statistics, it may step through an index for IN instead of searching. Before 3.41.2 that can
 * give wrong rows. */
#define SEEK_SCAN 0x00020000
/* SQLite 3.40 puts a Bloom filter before the indexes that it makes for a join. It treats strings of
 * different lengths as unequal, and so misses 'the' for 'thé'. Newer versions have fixed that. */
#define BLOOM_FILTER 0x00080000
/* Only some builds have sqlite_stat4, which ANALYZE would create on those nodes alone. */
#define STAT4 0x00000800

void optimizations_set(sqlite3 *db, bool is_long)
{
	sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, db,
			     STAT4 | SEEK_SCAN | BLOOM_FILTER |
				     (is_long ? FACTOR_OUT_CONSTANTS : 0));
}

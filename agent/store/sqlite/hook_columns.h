/* How SQLite's preupdate hook numbers the columns of a table with VIRTUAL generated columns.
 *
 * It counts either all declared columns or only the stored ones. Which of the two depends on the
 * library's version, on whether the table has rowids, and on the row that is asked for. The manual
 * does not say, so each case is tried once, in memory.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_HOOK_COLUMNS_H
#define DROVER_AGENT_STORE_SQLITE_HOOK_COLUMNS_H

#include "common/err.h"

#include <stdint.h>

enum hook_image {
	HOOK_OLD,      /* sqlite3_preupdate_old */
	HOOK_INSERTED, /* sqlite3_preupdate_new of an INSERT */
	HOOK_UPDATED,  /* sqlite3_preupdate_new of an UPDATE */
	HOOK_IMAGES
};

/* ERR_UNSUPPORTED: the library numbers them in a third way, so rows cannot be captured. */
int hook_columns_check(struct err *e);

/* The hook's number for a stored column, given its positions among the declared columns and among
 * the stored ones. */
uint16_t hook_columns_number(enum hook_image image, bool has_rowid, uint16_t declared,
			     uint16_t stored);
/* The image that sqlite3_preupdate_new returns during SQLITE_INSERT or SQLITE_UPDATE. */
enum hook_image hook_columns_new_image(int op);

#endif

/* Takes the old values that the log lacks from the continuous backup.
 *
 * On first use, it restores the namespace in the scratch directory, as it was just before the
 * transaction. Tables and columns have the names that they had then, as in the log.
 *
 * Errors: ERR_REFUSED if no backup covers the transaction.
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_OLD_ROWS_H
#define DROVER_CONSOLE_DATA_UNDO_OLD_ROWS_H

#include "common/proto/change.h"

#include <sqlite3.h>

struct undo;

/* Zeroed at first, except for `u`. */
struct old_rows {
	struct undo *u;
	sqlite3 *db;
	sqlite3_stmt *find;
	struct buf definition; /* of the table that `find` reads */
	struct value *values;
};

/* Sets l->before to the row that the change names. It is valid until the next call. */
int old_rows_complete(struct old_rows *o, struct change_line *l, struct err *e);
/* Passes each row of the table that `l` truncates to take(), as if it had been deleted. */
int old_rows_each(struct old_rows *o, const struct change_line *l, const char *table,
		  change_take_line *take, void *ctx, struct err *e);
void old_rows_done(struct old_rows *o);

#endif

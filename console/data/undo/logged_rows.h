/* Reads the changes in the log into the cells of a table as it is defined now (tables.h).
 *
 * A row is followed by its key in the log. So a table that the transaction has changed must still
 * identify its rows by the same columns, or by the same rowids.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_LOGGED_ROWS_H
#define DROVER_CONSOLE_DATA_UNDO_LOGGED_ROWS_H

#include "console/data/undo/tables.h"

enum undo_reading {
	UNDO_READ_OLD = 1,    /* use a record's old values, though they are not the whole row */
	UNDO_READ_VALUES = 2, /* convert all columns; otherwise only those of keys are reliable */
	/* The change belongs to the transaction that is being undone. A deleted row gets values for
	 * the columns that were added, and `unfit`, `is_new`, `dropped` and `content` are set. */
	UNDO_READ_ORIGINAL = 4,
};

/* `walk` follows the table through its schema changes, from the change `l` to its current
 * definition `t`. ERR_REFUSED: the table's key has changed. */
int logged_rows_read(struct undo_table *t, const struct change_line *l, struct undo_walk walk,
		     unsigned reading, struct err *e);

#endif

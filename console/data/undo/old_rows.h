/* Takes the old values that the log lacks from the continuous backup.
 *
 * It restores the namespace in the scratch directory, as it was just before the transaction. Then
 * it completes `old` of the plan's rows, and adds the rows of truncated tables.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_OLD_ROWS_H
#define DROVER_CONSOLE_DATA_UNDO_OLD_ROWS_H

#include "console/data/undo/undo.h"

/* ERR_REFUSED: no backup covers the transaction. */
int old_rows_read(struct undo *u, struct err *e);

#endif

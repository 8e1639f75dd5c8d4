/* Prints the plan of an undo, and its outcome.
 *
 * People get counts and the first rows. JSON and TSV list every row that is not undone.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_SHOW_H
#define DROVER_CONSOLE_DATA_UNDO_SHOW_H

#include "console/data/undo/undo.h"

int undo_show_plan(struct undo *u, FILE *f, struct err *e);
/* Warns on stderr if another table has taken a changed table's name, as after a rebuild, and
 * about the columns that deleted rows lack. */
void undo_show_warnings(const struct undo *u);
/* On stdout, in the command's format. */
int undo_show_outcome(struct undo *u, struct err *e);
/* After a refusal because of a schema change: the commands that restore the data, on stderr. */
void undo_show_restore(const struct undo *u);

#endif

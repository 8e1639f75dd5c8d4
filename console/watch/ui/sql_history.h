/* The history of the SQL prompt. It uses the same file as the shell's prompt
 * (console/data/sql/prompt.h).
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_SQL_HISTORY_H
#define DROVER_CONSOLE_WATCH_UI_SQL_HISTORY_H

#include "console/watch/ui/edit.h"

/* Adds the lines of the file, if there is one. */
void sql_history_load(struct edit_history *h);
/* Appends a line to the current file, to which other programs may have written. */
void sql_history_keep(const char *line);

#endif

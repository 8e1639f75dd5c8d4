/* Turns the lines typed at the console's SQL prompt into scripts, each of which a separate `drover
 * sql` runs.
 *
 * The rules are the same as in the shell, because its reader (console/data/sql/shell.h) reads the
 * lines: statements end with a semicolon, BEGIN collects until COMMIT, backslash commands work.
 * Requests are written to the script instead of being sent, because an answer may take long.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_SQL_LINE_H
#define DROVER_CONSOLE_WATCH_UI_SQL_LINE_H

#include "console/data/sql/shell.h"

struct sql_line {
	struct shell shell; /* holds namespace, level and node */
	struct buf script;  /* the script to run now; empty: nothing to run */
	char *said;	    /* notes and errors about the last line; NULL: none */
};

void sql_line_init(struct sql_line *l);
void sql_line_done(struct sql_line *l);

/* Replaces `script` and `said`. */
enum shell_state sql_line_take(struct sql_line *l, const char *line);

#endif

/* The interactive SQL prompt. It uses libedit, and keeps a history between sessions in
 * $XDG_STATE_HOME/drover/history (or ~/.local/state/drover/history), readable only by its owner.
 *
 * ^C discards the line and the incomplete statement before it; while a request is in progress, it
 * stops waiting for the answer. ^D on an empty line leaves.
 */
#ifndef DROVER_CONSOLE_DATA_SQL_PROMPT_H
#define DROVER_CONSOLE_DATA_SQL_PROMPT_H

#include "console/data/sql/shell.h"

#define PROMPT_HISTORY_MAX 2000 /* lines */

/* Runs until \q or ^D. */
int prompt_run(struct shell *s, struct err *e);

/* For the shell's executor: whether ^C was pressed since the last line was read. */
bool prompt_interrupted(void);

/* Returns the path of the history and makes its directories; false: the user has no home directory.
 */
bool prompt_history_path(char *ret_path, size_t size);

#endif

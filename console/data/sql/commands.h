/* The commands other than SQL that the SQL prompt and scripts understand: leaving, help, lists of
 * tables and namespaces, with the names of drover, sqlite3, psql and mysql. One table holds them
 * all; `help` prints it.
 *
 * A command stands where a statement would begin, on a line of its own or before a semicolon. This
 * hides no SQL, because no statement begins with one of these words: a table may be called help,
 * and a line "exit" inside a statement is part of that statement.
 *
 * Threads: the shell's.
 */
#ifndef DROVER_CONSOLE_DATA_SQL_COMMANDS_H
#define DROVER_CONSOLE_DATA_SQL_COMMANDS_H

#include "console/data/sql/shell.h"

/* Returns the length of the command at the beginning of `text`; 0: there is SQL. If the command
 * asks the cluster, its statement is put into *sql. Otherwise it has been carried out, and *sql is
 * empty. e->code: 0, or why it failed, which has not been printed yet. */
size_t command_take(struct shell *s, struct slice text, struct buf *sql, struct err *e);

/* Whether the line looks like a request for help or an attempt to leave. */
bool command_is_plea(const char *line);

#endif

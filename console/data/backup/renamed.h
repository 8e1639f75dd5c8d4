/* Routines and events keep their text in a restore. If it names the database that the backup was
 * made of, a copy under another name reads and writes that database instead of its own.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_RENAMED_H
#define DROVER_CONSOLE_DATA_BACKUP_RENAMED_H

#include "common/err.h"

#include <sqlite3.h>

/* Prints a warning to standard error for each such object in the backup `db` of `source`. */
int renamed_warn(sqlite3 *db, const char *source, const char *copy, struct err *e);

#endif

/* Runs SQLite's consistency checks on a file.
 *
 * They evaluate indexes, generated columns and CHECKs. If those call drover's SQL functions, an
 * agent runs the check instead (local_agent.h); ERR_NOT_FOUND: this machine has none. The handle
 * must have no uncommitted changes.
 *
 * Threads: those of the database handle.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_INTEGRITY_H
#define DROVER_CONSOLE_DATA_BACKUP_INTEGRITY_H

#include "console/data/backup/db.h"

/* pragma: "integrity_check" or "quick_check". ERR_CORRUPT: the message is `what` followed by
 * SQLite's finding. Values that violate a CHECK or their column's type are not damage, since SQL
 * can produce them, but count towards SQLite's limit of 100 findings. Pages are checked before
 * rows. Wrong entries in indexes that depend on SQLite's version (common/sqlite/sql_derived.h) are
 * not damage either: another version may have built them, and every restore rebuilds them. */
int integrity_check(sqlite3 *db, const char *pragma, const char *what, struct err *e);

/* ERR_REFUSED: a row refers to one that does not exist, or a foreign key to columns that are not
 * unique. */
int integrity_check_references(sqlite3 *db, struct err *e);

#endif

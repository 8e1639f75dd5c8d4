/* Turns a namespace's file as the cluster keeps it into a plain SQLite file.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_FINISH_H
#define DROVER_CONSOLE_DATA_BACKUP_FINISH_H

#include "console/data/backup/stamp.h"

/* Drops drover's own tables, leaves WAL mode and writes the stamp. With `check`, SQLite then checks
 * the whole file; ERR_CORRUPT: it is damaged. The file must exist; an empty one becomes an empty
 * database. */
int finish_file(const char *path, const struct stamp *stamp, bool check, struct err *e);
/* Syncs the file, renames it and syncs its directory, so that the new name survives a crash. */
int finish_rename(const char *from, const char *to, struct err *e);

#endif

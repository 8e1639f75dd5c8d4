/* Group 0's tables, and their part in a backup directory: the SQLite file cluster.meta, with the
 * tables `namespaces` (those of the backup), `users`, `grants` and `secrets` (only the settings).
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_META_H
#define DROVER_CONSOLE_DATA_BACKUP_META_H

#include "console/cli/command.h"
#include "console/data/backup/db.h"

#include <jansson.h>

#define META_FILE "cluster.meta"
#define META_IS_SETTING "name GLOB 'setting:*'"

/* Copies the cluster's tables into memory, so that its other secrets reach no disk. ERR_AUTH: only
 * admins may. */
int meta_fetch(struct cli *cli, sqlite3 **ret_db, struct err *e);
/* Writes a new file from a writable handle of group 0's tables. `namespaces`: as in
 * console/data/feed/namespaces.h. */
int meta_save(sqlite3 *db, const json_t *namespaces, const char *path, struct err *e);

#endif

/* Restores the users, grants and settings of a backup's cluster.meta (console/data/backup/meta.h).
 *
 * Users are restored if the cluster has none of its own, or with --users; settings likewise, with
 * --settings. Those that only the cluster has are kept. The user who runs the command keeps key and
 * role, and so is never locked out. What is skipped is reported on stderr.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_RESTORE_RESTORE_META_H
#define DROVER_CONSOLE_DATA_RESTORE_RESTORE_META_H

#include "console/data/backup/meta.h"

/* Checks that every row can be decoded. Needs no cluster. */
int restore_meta_check(sqlite3 *meta, struct err *e);
/* The backup's namespaces must exist. A dry run only reports. `force` implies both flags. */
int restore_meta(struct cli *cli, sqlite3 *meta, bool force, struct err *e);

#endif

/* What a restore must do if the backup is of a file system (agent/store/fs/fsdb.h).
 *
 * Mounts outlive a restore. They must find their sessions ended, or they would save old writes over
 * the restored files. They also remember inode and session numbers of the replaced file system, so
 * none of these may be assigned again.
 *
 * The view fs_volume turns a namespace into a file system. It is created last, after the rows have
 * been verified, in the same transaction that ends the sessions and advances the counters. A
 * restore that fails earlier leaves nothing that a mount could use.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_RESTORE_FILES_H
#define DROVER_CONSOLE_DATA_BACKUP_RESTORE_FILES_H

#include "console/data/backup/layout.h"
#include "console/data/backup/sender.h"

struct files_counters {
	int64_t next_inode, last_session;
};

/* Whether this is the view that marks a file system. */
bool restore_files_is_marker(const struct layout_object *o);
/* Whether the file has that view. */
int restore_files_detect(sqlite3 *db, bool *ret_files, struct err *e);
/* Reads the counters of the file system that is about to be replaced; 0 if there is none. */
int restore_files_counters(struct client *c, const char *namespace,
			   struct files_counters *ret_counters, struct err *e);
/* Makes the restored tables a file system. `first_sql` runs in the same transaction, while SQL may
 * still write. */
int restore_files_publish(struct sender *s, const struct files_counters *replaced,
			  const char *first_sql, struct err *e);

#endif

/* Limits the growth of a file system: by its quota (EDQUOT), and when the nodes' disks are so full
 * that only removals may use what is left (ENOSPC). Also FS_CONFIGURE and FS_PURGE.
 *
 * Usage is a function of the rows, so no verb has to count anything:
 *
 *   fs_inode, fs_dentry   512 bytes each, and the target of a symbolic link
 *   fs_inline             its data
 *   fs_xattr              64 bytes, name and value
 *   fs_piece              64 bytes
 *   fs_chunk              one copy as it is on disk, while it is in use or in the trash
 *
 * While a limit applies, each operation runs in a savepoint and its changed rows are summed. It is
 * rolled back only if it raises the usage, so removing, renaming and truncating always work. The
 * new chunks of an operation that exceeded the quota are given up, since a mount would otherwise
 * keep them on disk until it ends.
 *
 * FSDB_USED is valid only while FSDB_QUOTA is not 0. FS_CONFIGURE and FS_PURGE recount it.
 *
 * Threads and errors as in fsdb.h.
 */
#ifndef DROVER_AGENT_STORE_FS_QUOTA_H
#define DROVER_AGENT_STORE_FS_QUOTA_H

#include "agent/store/fs/fsdb.h"
#include "agent/store/rows/capture.h"

typedef int quota_verb(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

/* Runs an operation that writes, within the limits. */
int quota_run(struct fsdb_work *w, struct capture *k, quota_verb *verb, const struct fs_op *op,
	      struct fs_reply *reply);
/* Stores the usage; call it at the end of a request. */
int quota_finish(struct fsdb_work *w);

int quota_configure(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int quota_purge(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

/* Whether the disks are too full for more metadata. Any thread; one value for the process. */
void quota_set_disks_full(bool full);
/* Whether an operation has consulted that value since the last call. */
bool quota_was_asked(void);

#endif

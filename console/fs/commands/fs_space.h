/* drover fs df, set and purge, and what other `fs` commands need of them.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_SPACE_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_SPACE_H

#include "console/fs/commands/fs_run.h"

/* Fills an FS_CONFIGURE with those of --trash and --quota that were given. */
int fs_space_settings(struct cli *cli, struct fs_op *ret_op, struct err *e);

/* Returns the result of a request with FS_CONFIGURE or FS_PURGE, and explains a refusal by nodes of
 * an older version. */
int fs_space_explain(int rc, struct err *e);

/* What the file system in use takes on the nodes' disks. */
struct fs_space {
	struct fs_info info;
	struct content_space nodes;
	uint64_t trash_bytes; /* all copies, expired or not */
};
int fs_space_measure(struct fs_run *r, struct fs_space *ret_space, struct err *e);

/* Sends CHUNK_RECLAIM to all nodes and waits for them. Prints a line for each node that failed, and
 * returns their number. */
unsigned fs_space_reclaim(struct fs_run *r, uint64_t volume, bool deletes);

#endif

/* Finds the files that use certain chunks. This walks the whole file system, since chunks do not
 * record which files use them. Threads: one. */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_NAMES_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_NAMES_H

#include "console/fs/commands/fs_run.h"

/* Called for each piece of each file. Returns true to have the file's names reported. */
typedef bool fs_names_wanted(void *ctx, const struct fs_piece *piece);
/* Called once for each name of such a file, after all its pieces. */
typedef void fs_names_found(void *ctx, struct slice path);

int fs_names_each(struct fs_run *r, fs_names_wanted *wanted, fs_names_found *found, void *ctx,
		  struct err *e);

#endif

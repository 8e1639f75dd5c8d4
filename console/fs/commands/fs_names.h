/* Finds the files that have a piece in one of some chunks: walks through the whole file system,
 * since chunks do not know their files. Threads: one. */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_NAMES_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_NAMES_H

#include "console/fs/commands/fs_run.h"

/* Called for each piece of each file; true: tell this file's name. */
typedef bool fs_names_wanted(void *ctx, const struct fs_piece *piece);
/* Called once for each name of such a file, after all its pieces. */
typedef void fs_names_found(void *ctx, struct slice path);

int fs_names_each(struct fs_run *r, fs_names_wanted *wanted, fs_names_found *found, void *ctx,
		  struct err *e);

#endif

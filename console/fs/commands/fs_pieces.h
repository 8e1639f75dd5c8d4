/* Visits all pieces of a file in order, however many requests their list takes.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_PIECES_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_PIECES_H

#include "console/fs/commands/fs_run.h"
#include "console/fs/file_map.h"

/* *ret_attr is set before the first piece. */
int fs_pieces_each(struct fs_run *r, uint64_t ino, struct fs_attr *ret_attr, fs_piece_taken *take,
		   void *ctx, struct err *e);

#endif

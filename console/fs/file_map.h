/* Visits the pieces of a file in order, however many FS_MAP requests its map takes.
 *
 * All pages of the map must have the same generation, so the pieces are those of one version of the
 * file. Threads: one, which may wait for the cluster.
 */
#ifndef DROVER_CONSOLE_FS_FILE_MAP_H
#define DROVER_CONSOLE_FS_FILE_MAP_H

#include "console/fs/volume.h"

/* For a file that is stored in the metadata, `piece` is NULL and `inside` has its bytes. Anything
 * but 0 ends the visit. It may send requests. */
typedef int fs_piece_taken(void *ctx, const struct fs_piece *piece, struct slice inside,
			   struct err *e);

/* `page`: the reply to FS_MAP from offset 0. ERR_CONFLICT: the file was changed meanwhile;
 * ERR_NOT_FOUND: it was removed. *ret_request_failed (may be NULL) is set if the error is that of a
 * request, not of this file. */
int file_map_each(struct volume *v, struct fs_reply page, fs_piece_taken *take, void *ctx,
		  bool *ret_request_failed, struct err *e);

#endif

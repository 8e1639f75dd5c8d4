/* Visits the pieces of a file in order, however many FS_MAP requests its map takes.
 *
 * All pages of the map must have the same generation, so the pieces are those of one version of the
 * file. Compaction moves bytes to other chunks without changing the generation.
 *
 * Threads: one, which may wait for the cluster.
 */
#ifndef DROVER_CONSOLE_FS_FILE_MAP_H
#define DROVER_CONSOLE_FS_FILE_MAP_H

#include "console/fs/content.h"

/* For a file that is stored in the metadata, `piece` is NULL and `inside` has its bytes. Anything
 * but 0 ends the visit. It may send requests. */
typedef int fs_piece_taken(void *ctx, const struct fs_piece *piece, struct slice inside,
			   struct err *e);

/* `page`: the reply to FS_MAP from offset 0. ERR_CONFLICT: the file was changed meanwhile;
 * ERR_NOT_FOUND: it was removed. *ret_request_failed (may be NULL) is set if the error is that of a
 * request, not of this file. */
int file_map_each(struct volume *v, struct fs_reply page, fs_piece_taken *take, void *ctx,
		  bool *ret_request_failed, struct err *e);

/* For a piece whose load has failed with ERR_NOT_FOUND in *e: reads its bytes from the chunks that
 * compaction has moved them to. Returns the same error if they were not moved, so the chunk is
 * lost, and those of file_map_each if `file` is no longer the current version. */
int file_map_reload(struct volume *v, struct fs_content *c, const struct fs_attr *file,
		    const struct fs_piece *piece, uint8_t *to, struct err *e);

#endif

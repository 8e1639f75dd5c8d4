/* Contents of files: which bytes are where.
 *
 * A file with FS_INLINE is wholly in fs_inline, with exactly its size, and without a row if it is
 * empty. Any other file consists of pieces and holes. When it outgrows FS_INLINE_MAX without being
 * rewritten, its bytes stay in fs_inline, as a piece whose session id is 0, which marks it as not
 * being in a chunk.
 *
 * No chunk is ever rewritten: removing data only trims the pieces. Functions change *i, and the
 * caller stores it (fsdb_inode_set).
 *
 * Threads and errors as in fsdb.h. */
#ifndef DROVER_AGENT_STORE_FS_BODY_H
#define DROVER_AGENT_STORE_FS_BODY_H

#include "agent/store/fs/inode.h"

#define BODY_PIECES_MAX 16384 /* pieces per request */

/* FS_MAP, FS_WRITE, FS_PATCH, FS_APPEND, FS_PUNCH, FS_GROW. */
int body_map(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int body_write(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int body_patch(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int body_append(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int body_punch(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int body_grow(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

/* For FS_WITH_MAP: adds the file's whole map to the reply, unless it has many pieces. */
int body_map_small(struct fsdb_work *w, const struct stored_inode *i, struct fs_reply *reply);
/* Truncates or extends a file. EFBIG. */
int body_resize(struct fsdb_work *w, struct stored_inode *i, uint64_t size);
/* Deletes the contents, up to pieces_max pieces. *ret_all: nothing is left. */
int body_drop(struct fsdb_work *w, struct stored_inode *i, unsigned pieces_max, bool *ret_all);

#endif

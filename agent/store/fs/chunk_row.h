/* Rows of fs_chunk: which chunks are in use, where they are stored, and which may be deleted.
 *
 * To name a chunk is to make a piece of a file refer to it. To give it up is to abandon it unused.
 *
 * A chunk may be deleted when no piece can refer to it any more:
 *   - it has been without pieces for trash_hours. Meanwhile it may be named again, afterwards not
 *     (chunk_row_may_name), and a minute lies between the two, since clocks differ;
 *   - or it was never named, and its session has ended, so that it never will be. After a restore
 *     this waits for trash_hours too, since the state that was replaced may have used the chunk;
 *   - or it was given up. Its row, with length 0, then stays at least until its session has ended,
 *     so that nothing names it and every node learns of it.
 * FS_PURGE ends these waits.
 *
 * Threads and errors as in fsdb.h.
 */
#ifndef DROVER_AGENT_STORE_FS_CHUNK_ROW_H
#define DROVER_AGENT_STORE_FS_CHUNK_ROW_H

#include "agent/store/fs/fsdb.h"

/* fs_chunk.copies: "1 3 -2" are good copies on nodes 1 and 3, and a damaged one on node 2. */
struct chunk_copies {
	uint32_t n;
	struct {
		uint32_t node;
		enum fs_copy_state state;
	} of[FS_COPIES_MAX];
};
void chunk_copies_read(struct slice text, struct chunk_copies *ret_copies);

/* Whether the session may put this piece into a file. EINVAL: a new chunk is another session's or
 * has no copy, or a known one has a different length or checksum; ENODATA: the chunk may be deleted
 * already; EHOSTDOWN: a new chunk whose copies are all on nodes that are leaving or removed
 * (holders.h). */
int chunk_row_may_name(struct fsdb_work *w, uint64_t session, const struct fs_piece *p);
/* Increments the reference count of a piece's chunk. */
int chunk_row_name(struct fsdb_work *w, const struct fs_piece *p);

/* Abandons chunks (a list of ids) that exceeded the quota; using them fails with EDQUOT. */
int chunk_row_refuse(struct fsdb_work *w, struct slice ids);
/* Once an hour, deletes the rows of abandoned chunks that are no longer needed. */
int chunk_row_sweep(struct fsdb_work *w);
/* Chunks that were unused at this time can no longer be referenced. */
int chunk_row_expired_ns(struct fsdb_work *w, int64_t *ret_ns);

/* FS_CHUNKS, FS_CHUNKS_KNOWN, FS_GIVE_UP, FS_COPY, FS_FORGET. */
int chunk_row_list(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int chunk_row_known(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int chunk_row_give_up(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int chunk_row_copy(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int chunk_row_forget(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

#endif

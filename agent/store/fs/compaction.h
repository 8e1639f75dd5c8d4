/* The metadata side of compaction: finds pieces that are worth copying into one new chunk, and
 * makes the file refer to that chunk. agent/chunks/compact.h copies the bytes.
 *
 * A file's pieces are divided, in order, into groups that fit in a chunk. A group is rewritten if
 * that saves enough pieces or chunks for its size, or frees enough overwritten bytes. The
 * thresholds are higher for a file that is still being written. A piece that makes up more than
 * half of its group is left out unless its chunk is wasteful, so appended bytes are copied only
 * when their piece at least doubles in size.
 *
 * Invariants: contents, holes, times and generation do not change. Pieces of session 0, whose bytes
 * can change in place, are never moved. Any other piece names immutable bytes, so it may be
 * replaced whenever its row is still the same, whatever else has happened to the file.
 *
 * Threads and errors as in fsdb.h.
 */
#ifndef DROVER_AGENT_STORE_FS_COMPACTION_H
#define DROVER_AGENT_STORE_FS_COMPACTION_H

#include "agent/store/fs/fsdb.h"

/* FS_FRAGMENTS, FS_COMPACT. */
int compaction_find(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int compaction_replace(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

#endif

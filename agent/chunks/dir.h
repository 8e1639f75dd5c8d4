/* The chunks of files (common/proto/chunk.h) on a node's disk.
 *
 *   chunks/new/<name>            being written, or complete and not yet moved
 *   chunks/<volume>/<xx>/<name>  complete
 *   chunks/trash/<hour>/<name>   removed, and kept for a day
 *   chunks/checked-<xx>          the part that was checked last; empty
 *
 * A name is "<session>-<number>", in new/ and trash/ with the prefix "<volume>-", all in hex. xx,
 * the part, is a hash of session and number, so that no directory becomes large. A file has the
 * chunk's id and checksums, then its bytes (chunk_file.h), and is never changed.
 *
 * Recovery: a chunk is written to new/, its file is synced, then new/ itself, and only then is it
 * renamed to its final path. So a file there is complete. The rename is not synced: a crash leaves
 * the file under either name. After a crash, files in new/ may be incomplete, which their checksums
 * show: chunk_dir_open renames the complete ones and removes the others. Only chunks of the last
 * seconds before a crash can be there, because the kernel writes renames back by itself. So a chunk
 * costs one write of the file system's journal instead of two.
 *
 * The bytes begin to be written before the file is synced, so that the sync of the log, which waits
 * for the same journal, is not held up by them.
 *
 * Removed chunks stay in the trash for a day of the agent's running time, so a wrong wall clock
 * cannot shorten that. A request for such a chunk moves it back, so that a restored backup finds
 * its chunks. reclaim.h says when they are deleted sooner.
 *
 * Threads: any. Calls that write the same chunk wait for each other.
 */
#ifndef DROVER_AGENT_CHUNKS_DIR_H
#define DROVER_AGENT_CHUNKS_DIR_H

#include "common/proto/chunk.h"
#include "common/disk.h"

#define CHUNK_DIR_PARTS 256
#define CHUNK_TRASH_HOURS 24

struct chunk_dir;

struct chunk_dir_options {
	const char *dir; /* made if it does not exist; its parent must */
	const struct disk *disk;
	uint64_t reserve_bytes; /* disk space that chunks must leave free */
};

int chunk_dir_open(struct chunk_dir **ret_dir, const struct chunk_dir_options *o, struct err *e);
void chunk_dir_close(struct chunk_dir *f); /* NULL is fine */

/* Keeps the chunk of a CHUNK_PUT; when this returns 0, it is on the disk. It is fine if it was
 * there already; a damaged copy is replaced. ERR_DISK_FULL: nothing was written. ERR_CORRUPT: the
 * data do not match their checksums. ERR_EXISTS: other bytes have this id. */
int chunk_dir_put(struct chunk_dir *f, const struct chunk_request *r, struct err *e);

/* Finds the blocks that overlap this byte range, up to the chunk's end. Nothing is read into
 * ret_part->data, which has only their length: the blocks are in *ret_file at CHUNK_HEAD_BYTES +
 * ret_part->offset, and are not verified. The caller closes the file. ERR_NOT_FOUND; ERR_CORRUPT:
 * the file's head is damaged, or the file has another size. */
int chunk_dir_find(struct chunk_dir *f, const struct chunk_id *id, uint32_t offset, uint32_t length,
		   struct chunk_part *ret_part, struct disk_file **ret_file, struct err *e);

/* Reads the whole copy. ERR_CORRUPT: it is damaged, or is not the chunk with this length and sum.
 */
int chunk_dir_verify(struct chunk_dir *f, const struct chunk_id *id, uint32_t length, uint32_t sum,
		     struct err *e);

void chunk_dir_space(struct chunk_dir *f, struct chunk_space *ret_space);
uint64_t chunk_dir_trash_bytes(struct chunk_dir *f);

/* The files of one volume, in whole pages. */
struct chunk_usage {
	uint64_t volume;
	uint64_t bytes, trash_bytes;
	uint64_t limit_bytes; /* limit for `bytes`, which the caller enforces; 0: none */
};
struct chunk_usage chunk_dir_usage(struct chunk_dir *f, uint64_t volume);
void chunk_dir_limit(struct chunk_dir *f, uint64_t volume, uint64_t limit_bytes);
/* Whether little more than the reserve is free. */
bool chunk_dir_is_short(struct chunk_dir *f);

/* --- for looking after the directory; only one thread may count, remove and empty the trash --- */

/* The volumes that have had chunks here, at most `max`. */
int chunk_dir_volumes(struct chunk_dir *f, uint64_t *ret_volumes, size_t max, size_t *ret_n,
		      struct err *e);
/* A volume's chunks in one part; the caller frees *ret_ids. ERR_CORRUPT: the directory is
 * unreadable. */
int chunk_dir_list(struct chunk_dir *f, uint64_t volume, unsigned part, struct chunk_id **ret_ids,
		   size_t *ret_n, struct err *e);
/* Adds one part's chunks, and with part 0 the trash, to the totals of chunk_dir_space(). Call it
 * once for each part after opening. */
int chunk_dir_count(struct chunk_dir *f, unsigned part, struct err *e);
/* Checks whether the chunk's file exists, restoring it from the trash if it is there. After an
 * error *ret_has is not set. ERR_CORRUPT: the file cannot be opened. */
int chunk_dir_has(struct chunk_dir *f, const struct chunk_id *id, bool *ret_has, struct err *e);
/* Reads and checks a copy that is there. ERR_CORRUPT, ERR_NOT_FOUND. *ret_length: of the chunk. */
int chunk_dir_check(struct chunk_dir *f, const struct chunk_id *id, uint32_t *ret_length,
		    struct err *e);
/* Moves a chunk to the trash. */
int chunk_dir_remove(struct chunk_dir *f, const struct chunk_id *id, struct err *e);
/* Keeps chunks in the trash that were removed in the last `lag_ms` or are removed later, because
 * the backup may need them. 0 ends that. */
void chunk_dir_hold(struct chunk_dir *f, uint64_t lag_ms);
/* Deletes a volume's chunks in the trash now. ERR_LOCKED: some are held. Volume 0, for a disk that
 * is short of space, deletes all, even those. */
int chunk_dir_purge(struct chunk_dir *f, uint64_t volume, struct err *e);
/* Deletes what has been in the trash for a day. Call it now and then with the monotonic time.
 * *ret_more: it has not finished. */
int chunk_dir_empty_trash(struct chunk_dir *f, uint64_t now_ms, bool *ret_more, struct err *e);

/* Read and save the scrub's position, so that it continues with the next part after a restart. */
int chunk_dir_next_part(struct chunk_dir *f, unsigned *ret_part, struct err *e);
int chunk_dir_checked(struct chunk_dir *f, unsigned part, struct err *e);

#endif

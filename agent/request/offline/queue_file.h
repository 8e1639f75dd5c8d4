/* The file in which a replica keeps one namespace's queued transactions: offline/ns-ID.queue in its
 * data directory. Snapshots and log compaction never touch it. For its format see
 * common/proto/queue_frames.h.
 *
 * Only the last frame can be torn, and it was never acknowledged. An invalid frame before a valid
 * one, or before the offset in the seal, is damage, and the node does not start. The seal is a
 * record at the end of the file that says how far the frames were synced. It has no sync of its
 * own, so after a power failure it may not cover the last frame until the file is loaded.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_QUEUE_FILE_H
#define DROVER_AGENT_REQUEST_OFFLINE_QUEUE_FILE_H

#include "common/config/conf.h"
#include "common/disk.h"
#include "common/proto/queue_frames.h"

struct queue_file {
	const struct disk *disk;
	const char *data; /* the node's data directory; borrowed */
	uint64_t ns, queue;
	uint64_t origin; /* of the cluster in which it was written; 0: unknown */
	uint32_t node;
	bool seals; /* FEATURE_MERGE_FORMAT_3 */
	char name[SQL_NAMESPACE_MAX];
	struct disk_file *file; /* NULL: it does not exist yet */
	uint64_t end, size;	/* of the frames, and of the zeros after them */
};

/* Calls found() for each queue's namespace. */
int queue_files_list(const struct disk *disk, const char *data,
		     int (*found)(void *ctx, uint64_t ns, struct err *e), void *ctx, struct err *e);

/* Reads the file of f->ns, and appends its transactions to *ret_queue. If it has none, it is
 * removed. ERR_CORRUPT. */
int queue_file_load(struct queue_file *f, struct buf *ret_queue, struct err *e);
/* Creates the file if necessary. When this returns 0, the transactions are durable. After
 * ERR_DISK_FULL they are not in the file; after other errors that is unknown. */
int queue_file_append(struct queue_file *f, struct slice transactions, struct err *e);
/* Moves the file to this path in its directory, durably, and closes it. */
int queue_file_retire(struct queue_file *f, const char *to, struct err *e);
/* Gives the file to another namespace. ERR_EXISTS: that has one. */
int queue_file_move(struct queue_file *f, uint64_t ns, struct err *e);
int queue_file_remove(struct queue_file *f, struct err *e);
void queue_file_close(struct queue_file *f);

#endif

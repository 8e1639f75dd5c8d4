/* The file in which a replica keeps one namespace's queued transactions: offline/ns-ID.queue in its
 * data directory. Snapshots and log compaction never touch it.
 *
 * It is a series of frames, followed by zeros: a u32 length, the u32 CRC32C of the body starting
 * from the frame's offset, and the body. The first body is a u8 version (1), the u64 id of the
 * queue and the namespace's name as a byte string. Each further one has the transactions of one
 * sync (common/proto/queued.h).
 *
 * Only the last frame can be torn, and it was never acknowledged. An invalid frame before a valid
 * one is damage, and the node does not start.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_QUEUE_FILE_H
#define DROVER_AGENT_REQUEST_OFFLINE_QUEUE_FILE_H

#include "common/config/conf.h"
#include "common/disk.h"
#include "common/proto/sql.h"

struct queue_file {
	const struct disk *disk;
	const char *data; /* the node's data directory; borrowed */
	uint64_t ns, queue;
	char name[SQL_NAMESPACE_MAX];
	struct disk_file *file; /* NULL: it does not exist yet */
	uint64_t end, size;	/* of the frames, and of the zeros after them */
};

/* Calls found() for each queue's namespace, or with 0 for a file of queue_file_export(). */
int queue_files_list(const struct disk *disk, const char *data,
		     int (*found)(void *ctx, uint64_t ns, struct err *e), void *ctx, struct err *e);

/* Reads the file of f->ns, and appends its transactions to *ret_queue. If it has none, it is
 * removed. ERR_CORRUPT. */
int queue_file_load(struct queue_file *f, struct buf *ret_queue, struct err *e);
/* Creates the file if necessary. When this returns 0, the transactions are durable. After
 * ERR_DISK_FULL they are not in the file; after other errors that is unknown. */
int queue_file_append(struct queue_file *f, struct slice transactions, struct err *e);
/* Writes the queue as JSON lines to offline/NAME-ID.dropped.jsonl, durably. */
int queue_file_export(const struct queue_file *f, struct slice queue, struct err *e);
int queue_file_remove(struct queue_file *f, struct err *e);
void queue_file_close(struct queue_file *f);

#endif

/* The format of the file in which a replica keeps a queue of offline writes.
 *
 * It is a series of frames, followed by zeros: a u32 length, the u32 CRC32C of the body starting
 * from the frame's offset, and the body. The first body is a u8 version (1), the u64 id of the
 * queue, and the namespace's name as a byte string. Varints follow, which versions that lack them
 * ignore: the node's id (0.4.0), and the namespace's id and the cluster's origin (0.5.0). Each
 * further body has the transactions of one sync (queued.h).
 *
 * From feature level 5 on, the last bytes of the file may be a seal: a frame whose body is a zero
 * byte and the u64 offset up to which the frames were synced. It is written after that sync, so a
 * crash cannot have torn anything before the offset.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_QUEUE_FRAMES_H
#define DROVER_COMMON_PROTO_QUEUE_FRAMES_H

#include "common/proto/sql.h"

#define QUEUE_FRAME_HEAD_BYTES 8
#define QUEUE_HEAD_BYTES_MAX (QUEUE_FRAME_HEAD_BYTES + 1 + 8 + SQL_NAMESPACE_MAX + 2 + 2 * 10)
#define QUEUE_SEAL_BYTES (QUEUE_FRAME_HEAD_BYTES + 1 + 8)

/* The two files of a queue that is set aside (agent/request/offline/set_aside.h), by its name. */
#define QUEUE_ASIDE_PREFIX "aside-"
#define QUEUE_SUFFIX ".queue"
#define QUEUE_LINES_SUFFIX ".dropped.jsonl"
#define QUEUE_NAME_MAX (SQL_NAMESPACE_MAX + 32)

struct queue_head {
	uint64_t queue;
	struct slice namespace;
	/* 0: unknown */
	uint32_t node;
	uint64_t ns, origin; /* where it was written; see incarnation.h */
};

void queue_frame_put(struct buf *b, uint64_t offset, struct slice body);
void queue_frame_put_head(struct buf *b, const struct queue_head *head);
/* false: it is from a later version. */
bool queue_frame_get_head(struct slice body, struct queue_head *ret_head);

/* The body of the frame at this offset; empty if there is no valid one. */
struct slice queue_frame_at(struct slice file, size_t offset);
/* The offset of the first valid frame with transactions after this offset; 0: there is none. */
size_t queue_frame_after(struct slice file, size_t offset);
/* Appends the seal for a file of this size. */
void queue_frame_put_seal(struct buf *b, uint64_t file_size, uint64_t synced);
/* The offset in the file's seal; 0: it has none. */
uint64_t queue_frames_sealed(struct slice file);
/* The length of the file without its seal and the zeros at its end. */
size_t queue_frames_len(struct slice file);

#endif

/* The contents of files: stores bytes as chunks on the cluster's nodes, and reads them.
 *
 * A chunk goes to as many nodes at once as the file system has copies, distinct ones, chosen by
 * free space, and first of all to one on this machine. If a node does not take it, another one gets
 * it. Only after all copies are on disks may FS_WRITE name the chunk, i.e. make a file refer to it.
 * Chunks that were stored and will not be named go to content_give_up, or they stay until the
 * session ends.
 *
 * A read asks one node that has a copy; when it does not answer within CONTENT_PATIENCE_MS, or its
 * copy is damaged or gone, the next one too. Every byte is checked against its checksum here, and a
 * damaged copy is reported to the cluster, which replaces it.
 *
 * Threads: any. `done` as in volume.h: it is never called from inside a content_start function.
 */
#ifndef DROVER_CONSOLE_FS_CONTENT_H
#define DROVER_CONSOLE_FS_CONTENT_H

#include "console/fs/volume.h"

#define CONTENT_PATIENCE_MS 1000

struct fs_content;

int content_new(struct fs_content **ret_content, struct volume *v, struct err *e);
void content_free(struct fs_content *c); /* waits for what is pending; before its volume */

/* *piece: length, session, number, chunk_length, sum and nodes are set, offsets are 0. */
typedef void content_stored(void *ctx, int status, const struct fs_piece *piece,
			    const struct err *why);
/* Stores at most CHUNK_BYTES_MAX bytes as one chunk of `session`. Keeps a reference to the blob
 * until `done`. ERR_DISK_FULL: too few nodes have room. */
int content_start_store(struct fs_content *c, uint64_t session, struct blob *bytes,
			content_stored *done, void *ctx, struct err *e);

/* `bytes` are those that were asked for; link_keep (common/link.h) keeps them after the call. */
typedef void content_loaded(void *ctx, int status, struct slice bytes, const struct err *why);
/* Reads n bytes of the piece, from its byte `from` on. */
int content_start_load(struct fs_content *c, const struct fs_piece *piece, uint64_t from,
		       uint32_t n, content_loaded *done, void *ctx, struct err *e);

/* The blocking form. */
int content_load(struct fs_content *c, const struct fs_piece *piece, uint64_t from, uint32_t n,
		 void *to, struct err *e);

/* Nothing will name these chunks. Returns at once; the cluster is told soon. */
void content_give_up(struct fs_content *c, const struct fs_piece *piece);

/* Total and free space for file contents, given that each chunk needs `copies` distinct nodes
 * (distribution_room). */
struct content_space {
	uint64_t total_bytes, free_bytes;
	/* This file system's chunk files on `reported_n` of the `nodes_n` nodes; of them, those
	 * that have left the metadata and are in the nodes' own trash. */
	uint64_t disk_bytes, trash_bytes;
	unsigned nodes_n, reported_n;
};
int content_space(struct fs_content *c, struct content_space *ret_space, struct err *e);
/* Reduces total_bytes and free_bytes to what the quota allows. */
void content_space_within_quota(struct content_space *space, const struct fs_info *info);

#endif

/* Has chunks copied from node to node, and records it in the metadata.
 *
 * Threads: one for each asker.
 */
#ifndef DROVER_AGENT_CHUNKS_COPY_H
#define DROVER_AGENT_CHUNKS_COPY_H

#include "agent/chunks/cluster.h"

/* A batch of copy tasks that takes about a second. */
struct chunk_copy_batch {
	struct chunk_task tasks[CHUNK_TASKS_MAX];
	size_t n;
	uint64_t bytes;
	/* Move instead of copy: the request that records the new copies also marks the source
	 * copies as bad, if enough others are good, so that their nodes drop them (tidy.h). */
	bool moves;
};

/* Whether the batch can take another task: it is limited to about a second at this rate. */
bool copy_has_place(const struct chunk_copy_batch *b, uint64_t bytes_per_s);
void copy_add(struct chunk_copy_batch *b, uint64_t volume, const struct fs_chunk *c, uint32_t from,
	      uint32_t to);
/* Runs the tasks and records the new copies, sleeping to keep to the rate. *ret_done: how many
 * tasks succeeded. Only a failure to update the metadata is returned as an error. */
int copy_do(const char *namespace, struct chunk_copy_batch *b, struct chunk_asker *a,
	    uint64_t bytes_per_s, size_t *ret_done, struct err *e);

/* Records `copies` (encoded fs_copy) in the metadata, and clears the buffer. */
int copy_record(const char *namespace, struct chunk_asker *a, struct buf *copies, uint32_t flags,
		struct err *e);

#endif

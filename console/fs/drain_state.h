/* What drain.c (the steps) and drain_batch.c (requests to the nodes) share. */
#ifndef DROVER_CONSOLE_FS_DRAIN_STATE_H
#define DROVER_CONSOLE_FS_DRAIN_STATE_H

#include "console/fs/drain.h"
#include "console/fs/distribution.h"
#include "console/fs/volume.h"

#define DRAIN_BATCH 16	     /* chunks that are verified and copied at the same time */
#define DRAIN_LEAVING 0	     /* the index of the node that is drained */
#define DRAIN_LEASE_MS 45000 /* longer than a request about a chunk may take */

struct drain {
	struct drain_options o;
	struct drain_result result;
	/* The voters and learners. Sets of them have one bit for each index. */
	unsigned nodes_n;
	uint32_t ids[DISTRIBUTION_NODES_MAX];
	struct distribution_node nodes[DISTRIBUTION_NODES_MAX];
	uint64_t announce_to; /* the nodes that hold a lease */
	uint64_t leaving;     /* those that have said that they are being removed */
	uint64_t renewed_ms;
	bool verifies; /* false: copies that the metadata call good are trusted */
	bool doubts;   /* some copy could be neither verified nor recorded as bad */
	struct prng random;
};

struct drain_id {
	uint64_t session, number;
};

/* Finds out which nodes answer and how much space they have. */
void drain_probe(struct drain *d);
/* The other nodes that answer and are not being removed. */
uint64_t drain_staying(const struct drain *d);
/* Sends CHUNK_DRAIN to those of d->announce_to that answer. */
void drain_announce(struct drain *d, uint32_t lease_ms);
/* Verifies and copies up to DRAIN_BATCH chunks, records that, and adds to d->result. */
int drain_batch(struct drain *d, struct volume *v, struct drain_volume *result,
		const struct fs_chunk *chunks, size_t n, struct err *e);
/* FS_COPY with these encoded fs_copy. */
int drain_record(struct volume *v, const struct buf *copies, uint32_t flags, struct err *e);

#endif

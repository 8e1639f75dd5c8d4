/* Has the nodes verify their copies of a file system's chunks: every node reads its own, at the
 * same time as the others.
 *
 * What is found is recorded in the metadata before fs_verify returns, so that `missing` and `lost`
 * equal those of FS_INFO. If the user may only read, the nodes record it themselves a little later.
 *
 * Threads: one; it starts one for each node. */
#ifndef DROVER_CONSOLE_FS_COMMANDS_FS_VERIFY_H
#define DROVER_CONSOLE_FS_COMMANDS_FS_VERIFY_H

#include "console/fs/commands/fs_run.h"

struct fs_verified {
	uint64_t chunks, copies, bytes; /* copies, bytes: of good copies, without `spare` */
	uint64_t spare;			/* surplus good copies, which will be dropped */
	uint64_t missing;		/* chunks with too few good copies, after the repairs */
	uint64_t damaged;		/* copies that are damaged, or not where they should be */
	uint64_t lost;			/* chunks with no good copy, and none that may be good */
	uint64_t stranded;  /* lost chunks with a copy on a node that has been down too long */
	uint64_t unchecked; /* copies on nodes that do not answer */
	uint64_t repaired;  /* damaged copies that were replaced by good ones */
	struct err why;	    /* why a damaged copy could not be repaired; code 0: no such error */
	struct buf bad;	    /* ids of chunks with a damaged copy or none: fs_bad_chunk */
};

struct fs_bad_chunk {
	uint64_t session, number;
	bool lost;
	uint32_t repaired; /* of the damaged copies */
	uint32_t nodes_n;
	uint32_t nodes[FS_COPIES_MAX]; /* whose copy is bad */
};

void fs_verified_init(struct fs_verified *v);
void fs_verified_done(struct fs_verified *v);

/* `repair`: have a node whose copy is bad fetch a good one. `on_progress` is called after each
 * part; NULL is fine. */
int fs_verify(struct fs_run *r, bool repair,
	      void (*on_progress)(void *ctx, const struct fs_verified *v), void *ctx,
	      struct fs_verified *v, struct err *e);

/* NULL: this chunk is good. */
const struct fs_bad_chunk *fs_verified_find(const struct fs_verified *v, uint64_t session,
					    uint64_t number);

#endif

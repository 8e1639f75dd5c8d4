/* The current mapping from volumes to the namespaces that use them (their owners).
 *
 * A volume may have several owners: a restored backup has the same volume number as the original.
 * All of them must agree to any decision about its chunks. A volume counts as having no owner only
 * if every namespace has responded.
 *
 * Threads: one for each struct.
 */
#ifndef DROVER_AGENT_CHUNKS_OWNERS_H
#define DROVER_AGENT_CHUNKS_OWNERS_H

#include "agent/chunks/cluster.h"

struct chunk_owner {
	char name[SQL_NAMESPACE_MAX];
	uint64_t volume;
	uint32_t copies;
	/* The file system's settings. If trash_hours is 0, chunk_owners_update also reads its
	 * counts, such as `gone`, the chunks that await deletion. */
	struct fs_info info;
};

struct chunk_owners {
	struct chunk_owner *list;
	size_t n;
	bool all; /* every namespace responded, so the list is complete */
};

/* Asks every namespace for its volume. List the volumes on the disk before this call, or one that
 * is created in between would seem to have no owner. */
int chunk_owners_find(struct chunk_owners *o, struct chunk_asker *a, struct err *e);
/* Reads the settings of the listed owners again, without looking for others. ERR_STALE: one has
 * another volume now. */
int chunk_owners_update(struct chunk_owners *o, struct chunk_asker *a, struct err *e);
void chunk_owners_done(struct chunk_owners *o);

/* The next namespace with this volume after *at, which begins as 0; NULL: no more. */
const struct chunk_owner *chunk_owners_next(const struct chunk_owners *o, uint64_t volume,
					    size_t *at);

/* Tells all namespaces of the volume about this node's copies: encoded fs_copy. `forgotten`: ids of
 * chunks that nobody needs; may be empty. */
int chunk_owners_tell(const struct chunk_owners *o, struct chunk_asker *a, uint64_t volume,
		      struct slice copies, struct slice forgotten, struct err *e);

#endif

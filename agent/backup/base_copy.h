/* Makes a base copy: a local snapshot of every group, which is then uploaded with its chunks.
 *
 * The upload reads hard links to the snapshots, so however slow it is, it holds neither the log nor
 * a database's WAL. It holds disk space, and gives up when that runs short. A failed request is
 * repeated for ten minutes, so that an outage does not discard hours of work. It fails as soon
 * as base_check.h refuses the data.
 *
 * Threads: base_copy_run on one. Another may read `volumes` and all but the chunk counts of `base`
 * once `captured` is true.
 */
#ifndef DROVER_AGENT_BACKUP_BASE_COPY_H
#define DROVER_AGENT_BACKUP_BASE_COPY_H

#include "agent/backup/base_check.h"
#include "agent/backup/chunk_upload.h"

struct base_copy {
	/* Set by the caller, with the rest zero. */
	struct chunk_upload contents;
	const char *dir; /* for the links; empty */
	const atomic_bool *stop;

	struct base_check check;
	atomic_bool captured;
	struct inventory_base base;
	struct inventory_volumes volumes;
	atomic_uint_fast64_t progress_ms; /* monotonic time of the last success */
};

int base_copy_run(struct base_copy *c, struct err *e);
/* Removes the links, also those of an earlier process. */
void base_copy_clean(const char *dir);

#endif

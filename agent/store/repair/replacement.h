/* Replaces a damaged copy of a namespace by one from another node, while the others go on.
 *
 * 1. store_repair_begin() keeps the log from the store's applied index on. The new file must have
 *    all of the namespace's entries up to there.
 * 2. The caller writes and syncs that file, and waits until the store has applied every entry that
 *    the file has: no file may be ahead of the log.
 * 3. store_repair_finish() puts it in place as compaction does, so a crash leaves the old file or
 *    the new one. The store's applied index steps back to the durable one, as after a restart.
 *
 * If a snapshot replaces the store meanwhile, or the namespace is dropped, step 3 fails with
 * ERR_STALE. A file that was not installed is removed by store_repair_end() or the next start.
 */
#ifndef DROVER_AGENT_STORE_REPAIR_REPLACEMENT_H
#define DROVER_AGENT_STORE_REPAIR_REPLACEMENT_H

#include "agent/store/base/options.h"

#define REPLACEMENT_PATH_MAX 4200

struct replacement {
	uint64_t ns;
	uint64_t min_index;
	char path[REPLACEMENT_PATH_MAX]; /* where the caller writes the new file */
	/* Set by the caller: */
	uint64_t index;	      /* the newest entry that the file may have */
	bool is_empty;	      /* it has no bytes, since the namespace has no entries up to there */
	const char *keep_dir; /* gets the old file and its WAL; NULL: they are deleted */
};

/* Any thread. */
int store_repair_begin(struct store *s, uint64_t ns, struct replacement *ret_replacement,
		       struct err *e);
/* Store's thread, with nothing speculative. ERR_BUSY: try again. ERR_IO: the process must end. */
int store_repair_finish(struct store *s, const struct replacement *r, struct err *e);
/* Any thread; call it after any successful store_repair_begin(). */
void store_repair_end(struct store *s, const struct replacement *r);

#endif

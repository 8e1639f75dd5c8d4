/* The list of merge conflicts: a rejected offline transaction, or a row of the cluster that one has
 * overwritten.
 *
 * A conflict has one line for each changed row, with three versions as JSON: the one that the
 * replica saw (base), the one that it wrote (offline), and the cluster's. Its first line also holds
 * the changes that a retry makes. Conflicts stay until they are retried with success or discarded,
 * and their ids are never used again.
 *
 * Bounds: a conflict must fit into a log entry. Beyond an eighth of that, only the line of the
 * cause is still stored, and readers derive the others from the changes. Likewise, only the first
 * rows that a transaction overwrites are conflicts of their own; the rest share one.
 *
 * Threads: the store's. */
#ifndef DROVER_AGENT_STORE_MERGE_CONFLICTS_H
#define DROVER_AGENT_STORE_MERGE_CONFLICTS_H

#include "agent/store/merge/resolve.h"

/* Stored in place of a version that is too large. If it replaces the offline version of a rejected
 * transaction, that JSON was longer than CONFLICTS_JSON_BYTES_MIN. */
#define CONFLICTS_TOO_LARGE "\"too large to show\""
#define CONFLICTS_JSON_BYTES_MIN 4096

/* Lists the resolver's transaction, after it was rolled back. */
int conflicts_add(struct resolver *m, const char *detail, int64_t *ret_id, struct err *e);
/* Lists `current`, which is about to be deleted or to become `after`. s->params is the row that a
 * retry restores. */
int conflicts_add_overwritten(struct resolver *m, const struct target *s, const char *column,
			      bool deletes, struct err *e);
/* Call it at the end of each transaction. Returns `code` or a new error. */
int conflicts_end_overwritten(struct resolver *m, int code, struct err *e);

/* `user` is the conflict's owner, or an SQL NULL for an admin, who may handle all conflicts.
 * ERR_SQL: that user has no such conflict, or it must not be retried. */
int conflicts_read(struct namespace *ns, int64_t id, struct value user, struct buf *ret_changes,
		   struct err *e);
/* id 0 removes all of the user's conflicts, and it is then no error if there are none. */
int conflicts_remove(struct namespace *ns, int64_t id, struct value user, int64_t *ret_n,
		     struct err *e);

#endif

/* The list of merge conflicts: a rejected offline transaction, or a row of the cluster that one has
 * overwritten.
 *
 * A conflict has one line for each changed row, with three versions as JSON: the one that the
 * replica saw (base), the one that it wrote (offline), and the cluster's. Its first line also holds
 * the changes that a retry makes. Conflicts stay until they are retried with success or discarded,
 * and their ids are never used again.
 *
 * Bounds: a conflict must fit into a log entry. Beyond an eighth of that, further rows get no line,
 * but are still retried.
 *
 * Threads: the store's. */
#ifndef DROVER_AGENT_STORE_MERGE_CONFLICTS_H
#define DROVER_AGENT_STORE_MERGE_CONFLICTS_H

#include "agent/store/merge/resolve.h"

/* Lists the resolver's transaction, after it was rolled back. */
int conflicts_add(struct resolver *m, const char *detail, int64_t *ret_id, struct err *e);
/* Lists `current`, which is about to be deleted or to become `after`. s->params is the row that a
 * retry restores. */
int conflicts_add_overwritten(struct resolver *m, const struct target *s, const char *column,
			      bool deletes, struct err *e);

/* `user` as in merge.h. ERR_SQL: that user has no such conflict. */
int conflicts_read(struct namespace *ns, int64_t id, struct value user, struct buf *ret_changes,
		   struct err *e);
/* id 0: all, and then there may be none. */
int conflicts_remove(struct namespace *ns, int64_t id, struct value user, int64_t *ret_n,
		     struct err *e);

#endif

/* RETRY CONFLICT: makes the changes of a conflict now, and removes it from the list.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_CONFLICT_RETRY_H
#define DROVER_AGENT_STORE_MERGE_CONFLICT_RETRY_H

#include "agent/store/run/run.h"

/* The conflict must be `user`'s; an SQL NULL, for an admin, matches any. `corrections` are the
 * encoded SET clauses (corrections.h). ERR_SQL: nothing has changed, and the conflict stays. */
int conflict_retry(struct run *run, int64_t id, struct value user, struct slice corrections,
		   int64_t *ret_n, struct err *e);

#endif

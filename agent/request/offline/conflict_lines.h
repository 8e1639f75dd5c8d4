/* Reads the lines of one namespace's conflicts, in the order of their ids and line numbers.
 *
 * Every row in a conflict's changes has a line. The stored lines (agent/store/merge/conflicts.h)
 * only add what the changes do not say, and CONFLICT_CUT names what is missing without them.
 *
 * It holds one conflict's changes and one page of stored lines. Each page is a read of its own: a
 * conflict that is added or resolved meanwhile appears with all its lines, or not at all.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_CONFLICT_LINES_H
#define DROVER_AGENT_REQUEST_OFFLINE_CONFLICT_LINES_H

#include "agent/request/base/service.h"

/* Those of system.conflicts. */
enum conflict_column {
	CONFLICT_NAMESPACE,
	CONFLICT_ID,
	CONFLICT_TIME,
	CONFLICT_NODE,
	CONFLICT_USER,
	CONFLICT_LOSER,
	CONFLICT_REASON,
	CONFLICT_DETAIL,
	CONFLICT_TABLE,
	CONFLICT_OPERATION,
	CONFLICT_BASE,
	CONFLICT_OFFLINE,
	CONFLICT_CLUSTER,
	CONFLICT_LINE,
	CONFLICT_CUT,
};

struct conflict_lines;

/* For the conflicts with these ids that `who` may see. NULL: no memory. */
struct conflict_lines *conflict_lines_new(const struct system_asker *who,
					  const struct namespace_list_row *ns, int64_t first_id,
					  int64_t last_id);
void conflict_lines_free(struct conflict_lines *l);

/* Returns 1, or 0 at the end. */
int conflict_lines_next(struct conflict_lines *l, struct err *e);
/* The value is valid until the next call. false: no memory. */
bool conflict_lines_get(struct conflict_lines *l, enum conflict_column column,
			struct value *ret_value);

#endif

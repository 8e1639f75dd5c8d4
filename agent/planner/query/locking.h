/* FOR UPDATE, FOR SHARE and their options.
 *
 * A locking clause at any depth applies to the whole statement, in the strongest mode given; the
 * store finds the rows (agent/store/transaction/claims.h). SKIP LOCKED is a condition on rowids.
 * For a table without them the query waits instead, with a warning.
 */
#ifndef DROVER_AGENT_PLANNER_QUERY_LOCKING_H
#define DROVER_AGENT_PLANNER_QUERY_LOCKING_H

#include "agent/planner/expr/scope.h"

/* Call for each query. Returns a comment that has to precede it, or "". */
const char *locking_note(struct emit *m, const struct ast *x);

/* Whether a SELECT needs the condition that the second function returns. */
bool locking_skips(const struct emit *m, const struct ast *x);
const struct term *locking_unlocked(struct emit *m, const struct ast *x, const struct scope *scope);

#endif

/* What stored functions have returned to the statement that calls them.
 *
 * A function with more than one RETURN in its body is called before the statement runs (calls.h
 * works similarly): the planner finds a call without a result and leaves it to the session, and the
 * statement is planned again with its value, until it has all. Each is identified by its offset in
 * the text. Bounds: RESULTS_MAX of a statement.
 *
 * A call in a branch of a statement without rows is deferred: the statement runs without its value,
 * and if it takes that branch, fails with the SQLSTATE RESULTS_NEEDED. The error's number is the
 * call's position in plan.deferred, from 1. */
#ifndef DROVER_AGENT_PLANNER_ROUTINE_RESULTS_H
#define DROVER_AGENT_PLANNER_ROUTINE_RESULTS_H

#include "common/mysql/parse/tree.h"
#include "common/mysql/type.h"
#include "common/proto/value.h"

#define RESULTS_MAX 64
#define RESULTS_DEFERRED_MAX 4096
#define RESULTS_NEEDED "00000" /* success, which SIGNAL cannot raise */

struct returned {
	uint32_t at;
	struct my_type type;
	struct value value; /* as a column of the type has it */
};

struct results {
	struct returned *all; /* in `memory`, as are their texts */
	uint32_t n;
	/* The offset of a deferred call whose value is needed after all; 0: none. */
	uint32_t needed;
	struct ast_memory memory;
};

/* The text is copied. false: there are too many, or there is no memory. */
bool results_keep(struct results *to, uint32_t at, const struct my_type *type, struct value v);

/* The expressions of PREPARE and EXECUTE are evaluated beforehand in the same way, all at once.
 * Their values come first, and have this constant as their `at`. NULL: they have none yet. */
#define RESULTS_EVALUATED UINT32_MAX
const struct returned *results_evaluated(const struct results *all);

/* The `at` of the result with the cluster's transactions and lock waits (show/schema_locks.c). */
#define RESULTS_LOCKS (UINT32_MAX - 1)

/* The same for the states of events (ddl/event.h). */
#define RESULTS_EVENTS (UINT32_MAX - 16)

/* The same for this node's sessions. The session writes the query itself. */
#define RESULTS_PROCESSES (UINT32_MAX - 8)

/* The same for the sizes of tables (show/schema_sizes.c). */
#define RESULTS_SIZES (UINT32_MAX - 2)

#endif

/* Finds the common type of the alternatives in IF(x, a, b), COALESCE(a, b) and CASE. */
#ifndef DROVER_AGENT_PLANNER_EXPR_ALIKE_H
#define DROVER_AGENT_PLANNER_EXPR_ALIKE_H

#include "agent/planner/expr/expression.h"

/* Begins as {0}. Each value is added when it has been written, from `at` on; alike_end then
 * converts those that are of another type than all have together, and tells that one. */
struct alike {
	struct alike_part *first, *last;
	bool has_value; /* one of them is never NULL */
	bool compares;	/* GREATEST, LEAST */
	struct typed all;
};

void alike_add(struct emit *m, struct alike *a, size_t at, struct typed t);
struct typed alike_end(struct emit *m, struct alike *a);

#endif

/* Finds the common type of the alternatives in IF(x, a, b), COALESCE(a, b) and CASE. */
#ifndef DROVER_AGENT_PLANNER_EXPR_ALIKE_H
#define DROVER_AGENT_PLANNER_EXPR_ALIKE_H

#include "agent/planner/expr/resolve.h"

/* Begins as {0}. */
struct alike {
	bool chooses; /* IF and CASE: as a number, the result is that of the chosen 0x10 or JSON
			 value */
	struct alike_part *first, *last;
	bool has_value; /* one of them is never NULL */
	bool compares;	/* GREATEST, LEAST */
	struct typed all;
};

/* Adds a value: after a comma, after WHEN test THEN, after ELSE, or after any term. */
void alike_add(struct emit *m, struct alike *a, struct typed t);
void alike_when(struct emit *m, struct alike *a, struct typed test, struct typed t);
void alike_else(struct emit *m, struct alike *a, struct typed t);
void alike_after(struct emit *m, struct alike *a, const struct term *before, struct typed t);
/* Returns the common type. Its term has all that was added, with the values converted. */
struct typed alike_end(struct emit *m, const struct alike *a);

#endif

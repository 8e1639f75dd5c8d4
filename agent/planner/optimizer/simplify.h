/* Simplifies the condition of a WHERE or an ON before it is resolved. There NULL is as good as
 * false, also within AND and OR.
 *
 * A plan that depends on a parameter's value records its class (context/param.h), and is used again
 * only for values of that class.
 */
#ifndef DROVER_AGENT_PLANNER_OPTIMIZER_SIMPLIFY_H
#define DROVER_AGENT_PLANNER_OPTIMIZER_SIMPLIFY_H

#include "agent/planner/emit.h"

/* Replaces the child of `clause`, which may be NULL. Its scope must be the current one. What is
 * removed is resolved here, so that its errors are reported. */
void simplify_condition(struct emit *m, struct ast *clause);

#endif

/* Calls of stored functions.
 *
 * One whose body is a single RETURN is inlined wherever it is called. The session calls others
 * before the statement runs (routine/results.h). Where they would be called for each row of a
 * table, they become a program (routine/compile.h). If that is not possible, as below feature level
 * 4, those that only read and branch become an expression. */
#ifndef DROVER_AGENT_PLANNER_EXPR_FUNCTION_H
#define DROVER_AGENT_PLANNER_EXPR_FUNCTION_H

#include "agent/planner/expr/resolve.h"

/* What the body returns, if it does nothing else; or NULL. */
const struct ast *function_value(const struct ast *create);
/* Has it a query in it? */
bool function_reads(const struct ast *x);
/* Does it call RAND(), UUID() or the like? */
bool function_is_random(const struct ast *x);
/* Is an aggregate or a window's function of the caller's query among the arguments? */
bool function_gets_groups(const struct ast *call);
/* The call's value as an expression in the client's statement, with the arguments in it. NULL: the
 * body does more than read and branch (loops, writes), or its end may be reached, or it reads and
 * has aggregate or window arguments. */
struct ast *function_expression(struct emit *m, const struct ast *call, const struct ast *create,
				const struct definition *d);

/* Resolves the call of a stored function. false: there is none of that name. */
bool function_call(struct emit *m, const struct ast *x, struct typed *ret);

#endif

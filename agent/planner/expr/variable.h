/* User and system variables in expressions: @a, @@a and @a := x. */
#ifndef DROVER_AGENT_PLANNER_EXPR_VARIABLE_H
#define DROVER_AGENT_PLANNER_EXPR_VARIABLE_H

#include "agent/planner/expr/resolve.h"

struct typed variable_resolve(struct emit *m, const struct ast *x);

/* --- variable_assigned.c --- */
#define ASSIGNED_MAX 32 /* slots of my_variable */

/* Call these around the statement: they report its variables to the session. */
void assigned_begin(struct emit *m, const struct ast *statement);
void assigned_end(struct emit *m);
/* Does the tree assign any? Then it must be evaluated once, and in the order of the rows. */
bool assigned_within(const struct ast *x);
/* Does it assign or read a variable that the statement assigns? */
bool assigned_used(const struct emit *m, const struct ast *x);
/* A variable, or LAST_INSERT_ID(), that the statement assigns somewhere, or any variable in a
 * trigger; false: it is neither. */
bool assigned_read(struct emit *m, const struct ast *x, struct typed *ret);
struct typed assigned_resolve(struct emit *m, const struct ast *x);

/* The name by which triggers find the variable in this place. */
struct slice assigned_name(struct emit *m, uint32_t place);

#endif

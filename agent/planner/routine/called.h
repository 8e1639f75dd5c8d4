/* The routines that a statement or trigger calls, directly or through other routines and views. */
#ifndef DROVER_AGENT_PLANNER_ROUTINE_CALLED_H
#define DROVER_AGENT_PLANNER_ROUTINE_CALLED_H

#include "agent/planner/emit.h"

/* The routine of this database that an INVOKE or CALL node names; otherwise NULL. */
const struct definition *called_routine(const struct catalog *c, const struct ast *x);
/* Its CREATE_ROUTINE; NULL: it does not parse. */
const struct ast *called_parse(struct emit *m, const struct definition *d, struct slice *ret_sql);
const struct ast *called_arguments(const struct ast *x); /* the first, or NULL */

/* Sets AST_F_VARIES on the calls of stored functions in x, and AST_F_OUT on OUT arguments. */
void called_mark(struct emit *m, const struct catalog *c, const struct ast *x);

/* Calls test() with each node of x, and once with each of the routines and views that it reaches.
 * For those, `within` is set. Ends when a test is true, and returns whether one was. */
typedef bool called_test(void *ctx, const struct ast *node, bool within);
bool called_any(struct emit *m, const struct catalog *c, const struct ast *x, called_test *test,
		void *ctx);
/* Does x, or what it reaches, name this table, view or routine? */
bool called_names(struct emit *m, const struct catalog *c, const struct ast *x, struct slice name);
/* May it assign a user variable? */
bool called_assigns(struct emit *m, const struct catalog *c, const struct ast *x);

#endif

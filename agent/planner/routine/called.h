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

/* For a walk that visits each routine and view once. Zero it, apart from m and c. */
struct called {
	struct emit *m;
	const struct catalog *c;
	bool *seen;
};
/* The tree of the routine or view that x names. NULL: there is none, or it was returned before. */
const struct ast *called_enter(struct called *walk, const struct ast *x);

/* Does x, or what it calls, name this table, view or routine? */
bool called_names(struct called *walk, const struct ast *x, struct slice name);
/* May it assign a user variable? */
bool called_assigns(struct called *walk, const struct ast *x);

#endif

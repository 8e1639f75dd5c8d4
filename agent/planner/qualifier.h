/* A statement runs in one database (emit_catalog), and SQLite's SQL is written without database
 * names. Many places of the planner take a name without looking at its qualifier: the tables that a
 * trigger changes, the targets of DELETE, assigned columns. This check of the whole tree makes sure
 * that none of them names another database. Only plain queries may, which attach it (plan.h).
 */
#ifndef DROVER_AGENT_PLANNER_QUALIFIER_H
#define DROVER_AGENT_PLANNER_QUALIFIER_H

#include "agent/planner/emit.h"

/* Call it after planning, when the database is known; also if the statement was not covered. */
void qualifier_check(struct emit *m, const struct ast *x);

/* Fails with 1235, for a statement that cannot use two databases. */
void qualifier_refuse(struct emit *m, const char *advice);
#define QUALIFIER_ONLY_QUERIES \
	"only queries can, so read the other database in a separate statement"

#endif

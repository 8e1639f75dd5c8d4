/* DROP TABLE, VIEW and TRIGGER, and TRUNCATE. */
#ifndef DROVER_AGENT_PLANNER_DDL_DROP_H
#define DROVER_AGENT_PLANNER_DDL_DROP_H

#include "agent/planner/emit.h"

void plan_drop(struct emit *m, const struct ast *x);
void plan_truncate(struct emit *m, const struct ast *x);
/* Drops a table or view of the catalog, unless others refer to it. */
void define_drop(struct emit *m, const struct catalog *c, struct slice name);

/* Plans a DROP IF EXISTS whose database is known to be missing. false: it is another statement. */
bool drop_lacks_database(struct emit *m, const struct ast *x);

#endif

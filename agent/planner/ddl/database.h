/* CREATE, ALTER and DROP DATABASE. */
#ifndef DROVER_AGENT_PLANNER_DDL_DATABASE_H
#define DROVER_AGENT_PLANNER_DDL_DATABASE_H

#include "agent/planner/emit.h"

void plan_create_database(struct emit *m, const struct ast *x);
void plan_drop_database(struct emit *m, const struct ast *x);
void plan_alter_database(struct emit *m, const struct ast *x);

#endif

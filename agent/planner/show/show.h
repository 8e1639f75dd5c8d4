/* SHOW and DESCRIBE: selects on information_schema's rows. */
#ifndef DROVER_AGENT_PLANNER_SHOW_SHOW_H
#define DROVER_AGENT_PLANNER_SHOW_SHOW_H

#include "agent/planner/emit.h"

void plan_show(struct emit *m, const struct ast *x);
void plan_describe(struct emit *m, const struct ast *x);
void show_server(struct emit *m, const struct ast *x);
/* The database that a name is for; NULL: the session's. */
const char *show_database(struct emit *m, const struct ast *name);
void show_create(struct emit *m, const struct ast *x);
/* A copy whose constraints are ready for my_table_print() in that form. */
struct my_table show_arranged(struct emit *m, const struct catalog *c, const struct my_table *t,
			      unsigned form);

#endif

/* Plans CREATE TABLE, including its LIKE and SELECT forms. */
#ifndef DROVER_AGENT_PLANNER_DDL_CREATE_H
#define DROVER_AGENT_PLANNER_DDL_CREATE_H

#include "agent/planner/emit.h"

void plan_create_table(struct emit *m, const struct ast *x);
/* CREATE TABLE … SELECT. `fills`: the table does not exist yet. */
void define_filled(struct emit *m, const struct ast *x, const struct catalog *c, bool fills);
/* Defines a view's column from a result column of its query. A column that comes straight from a
 * table keeps its default and comment. */
struct my_column define_view_column_of(struct emit *m, const struct catalog *c,
				       const struct plan_column *from);

#endif

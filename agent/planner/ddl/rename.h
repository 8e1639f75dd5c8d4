/* RENAME TABLE, also as a part of ALTER TABLE. The new names are in the names of the indexes and
 * triggers, and in the definitions of the tables that refer to them. */
#ifndef DROVER_AGENT_PLANNER_DDL_RENAME_H
#define DROVER_AGENT_PLANNER_DDL_RENAME_H

#include "agent/planner/ddl/alter.h"

void plan_rename(struct emit *m, const struct ast *x);
/* Renames a table whose definition is already a->now. */
void alter_name(struct emit *m, const struct alteration *a, struct slice to);

#endif

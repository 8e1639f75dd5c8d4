/* A row that a foreign key changes or deletes fires no trigger in MySQL, and keeps its ON UPDATE
 * time. SQLite does not tell such a change from a statement's.
 *
 * So each statement lists the changes that it makes itself, as in "UPDATE `t`,": a client's
 * statement in a setting (my_setting), and a trigger's statement in a register (my_local).
 * my_is_direct() looks a change up in the innermost list (agent/store/functions/local.h). If a
 * DELETE cascades within its table, it runs row by row and also records the current rowid.
 *
 * Without a list, every change is direct and fires triggers. That is so for other protocols, and in
 * a database that has a trigger in SQLite's dialect or in the format of release 0.2.0.
 */
#ifndef DROVER_AGENT_PLANNER_RULES_CASCADE_H
#define DROVER_AGENT_PLANNER_RULES_CASCADE_H

#include "agent/planner/expr/term.h"

/* Can a foreign key cause this event in the table? False for a table of format 1. */
bool cascade_reaches(const struct my_table *t, enum word event);
/* The condition for a trigger. */
const struct term *cascade_is_direct(struct emit *m, const struct my_table *t, enum word event);
/* For a row-by-row DELETE: an expression that records `rowid` as the only row deleted directly. */
const struct term *cascade_name_row(struct emit *m, const struct my_table *t, const char *rowid);

/* The list of an INSERT, UPDATE or DELETE. */
struct slice cascade_list(struct emit *m, const struct catalog *c, const struct ast *x);
/* The same as a string for a trigger's statement; NULL if no trigger would ask for it. */
const struct term *cascade_list_if_needed(struct emit *m, const struct ast *x);

#endif

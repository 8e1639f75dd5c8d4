/* In tables of format 1, CHECKs with functions that SQLite lacks. The stored table does not have
 * them, so they are evaluated with the new values of a row, where MySQL's clients write it. */
#ifndef DROVER_AGENT_PLANNER_DML_ENFORCE_H
#define DROVER_AGENT_PLANNER_DML_ENFORCE_H

#include "agent/planner/dml/assign.h"

bool check_needed(struct emit *m, const struct my_table *t);
/* Around the value that was written from `at` on: an error, unless all CHECKs are met. Their
 * columns are those of the scope. */
void check_put(struct emit *m, const struct my_table *t, size_t at);
/* The same for assignments. */
void check_changed(struct emit *m, struct changed *c);

#endif

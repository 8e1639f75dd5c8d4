/* Enforces the CHECKs of format 1 tables that use functions which SQLite lacks. The stored table
 * omits them, so the statements of MySQL clients evaluate them on each row's new values. */
#ifndef DROVER_AGENT_PLANNER_DML_ENFORCE_H
#define DROVER_AGENT_PLANNER_DML_ENFORCE_H

#include "agent/planner/dml/assign.h"

bool check_needed(struct emit *m, const struct my_table *t);
/* Wraps the value that was written from `at` on, so that it fails unless all CHECKs are met. Their
 * column names are resolved in the current scope. */
void check_put(struct emit *m, const struct my_table *t, size_t at);
/* The same for assignments. */
void check_changed(struct emit *m, struct changed *c);

#endif

/* Plans UPDATE and DELETE, of one table or of joined tables. */
#ifndef DROVER_AGENT_PLANNER_DML_UPDATE_H
#define DROVER_AGENT_PLANNER_DML_UPDATE_H

#include "agent/planner/dml/assign.h"

void plan_update(struct emit *m, const struct ast *x);
void plan_delete(struct emit *m, const struct ast *x);

/* Adds m->guard to the condition that began at `at`, or writes it as one. */
void update_put_guard(struct emit *m, size_t at);
/* Writes what follows SET, with the ON UPDATE columns if triggers may need to see their new values.
 */
void update_put_touched(struct emit *m, struct changed *row);

/* --- update_joined.c --- */
void joined_update(struct emit *m, const struct ast *x);
void joined_delete(struct emit *m, const struct ast *x);

/* --- update_shift.c: columns that get their values in two steps --- */
/* The column that needs two steps: a unique key whose new values could collide with its old ones,
 * or an ON UPDATE column that is assigned to itself. UINT32_MAX: there is none. */
uint32_t shift_column(const struct changed *c, const struct ast *update);
/* Call these before and after writing the UPDATE. shift_begin() makes it assign a temporary value
 * to the column, and shift_end() writes the statement that sets the final one. */
void shift_begin(struct emit *m, struct changed *c, uint32_t column);
void shift_end(struct emit *m, const struct changed *c, uint32_t column);

#endif

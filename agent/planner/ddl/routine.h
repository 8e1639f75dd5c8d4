/* CREATE, ALTER and DROP of procedures and functions, and CALL, which the session carries
 * out: agent/mysql/routine/. */
#ifndef DROVER_AGENT_PLANNER_DDL_ROUTINE_H
#define DROVER_AGENT_PLANNER_DDL_ROUTINE_H

#include "agent/planner/emit.h"

void plan_create_routine(struct emit *m, const struct ast *x);
void plan_drop_routine(struct emit *m, const struct ast *x);
void plan_invoke(struct emit *m, const struct ast *x);
/* BEGIN NOT ATOMIC, IF, SIGNAL …: d->tree is a BLOCK whose text defines a procedure with this body.
 */
void plan_compound(struct emit *m, const struct ast *x);

#endif

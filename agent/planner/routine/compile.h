/* Compiles a trigger or stored function, with all routines that it calls, into a program for the
 * store's interpreter (agent/store/sqlite/interpreter.h). It needs FEATURE_APPLICATIONS.
 *
 * Each step of code.h becomes one step of the program, and each variable a register that holds its
 * value as a column of its type would. Expressions and writes go through the same planner as a
 * client's. While they do, m->compiling is set.
 *
 * As in MySQL, a statement with an error, such as a missing table, fails only when it is reached,
 * and a handler can take that. A missing privilege fails the compilation, and so does error 1235:
 * for FOR loops, routines of other databases, and writes outside of a trigger.
 */
#ifndef DROVER_AGENT_PLANNER_ROUTINE_COMPILE_H
#define DROVER_AGENT_PLANNER_ROUTINE_COMPILE_H

#include "agent/planner/expr/resolve.h"
#include "agent/planner/rules/program.h"

/* Resolves the call of a stored function of `c`. Within a program it becomes a part of that one. */
struct typed compile_function(struct emit *m, const struct catalog *c, const struct ast *call);

/* Writes the statements of a stored trigger, or in a script one that calls the stored trigger.
 * `sets`: the columns of NEW that it assigns, which must be in p's registers. */
void compile_trigger(struct rule_program *p, const struct trigger *trigger, const bool *sets);
/* With m->unborn, the rowid of NEW. It is NULL if a script runs the program, before the write. */
const struct term *compile_new_rowid(struct emit *m);

#endif

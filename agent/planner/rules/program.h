/* Compiles the body of a trigger into a sequence of steps on registers
 * (agent/store/functions/local.h).
 *
 * Variables and the assigned columns of NEW are registers, which hold values as a column of their
 * type would. SQLite has no jumps, so each step has a guard: a register that says whether its
 * branch was taken. Expressions and writes go through the same planner as a client's.
 *
 * With m->stored, the steps are the statements of a SQLite trigger. Otherwise they are the WHEN
 * clauses of a CASE, which evaluates them in order; that needs a body that writes to no table. In a
 * script they are such clauses too, but each write is a statement between two of these CASEs.
 *
 * Loops, cursors, handlers and CALL fail with error 1235. ddl/trigger.c then marks the trigger as
 * interpreted, and its body goes to routine/compile.h instead.
 */
#ifndef DROVER_AGENT_PLANNER_RULES_PROGRAM_H
#define DROVER_AGENT_PLANNER_RULES_PROGRAM_H

#include "agent/planner/dml/assign.h"

struct trigger;

struct rule_program {
	struct emit *m;
	struct slice frame;
	struct changed row,
		old;	      /* NEW and OLD. row.values has the columns that are in registers. */
	unsigned registers_n; /* the first ones belong to the columns */
	const struct rule_guard *guard; /* NULL: always */
	bool script;
};

/* `row` and `old` are SQLite's names of the rows. Returns false without memory. */
bool program_init(struct rule_program *p, struct emit *m, const struct my_table *t,
		  struct slice frame, struct slice row, struct slice old);
/* The beginning and end of a script's statement that has steps. */
#define PROGRAM_OPEN "SELECT CASE WHEN 0 THEN 0"
#define PROGRAM_CLOSE " END; "

/* Makes a step of the expression from `at` on. If it is true, a CASE ends with 0, and a script
 * skips its row. */
void program_step(struct rule_program *p, size_t at);
/* Assigns the stored value from `at` on to a column of NEW. */
void program_set(struct rule_program *p, uint32_t column, size_t at);
void program_compile(struct rule_program *p, const struct trigger *trigger);
/* For a write in a body. The first returns cascade_list_if_needed(). The second writes statements
 * that have an effect only if `guard` is true or empty. */
const struct term *program_begin_write(struct emit *m, const struct ast *x);
void program_put_write(struct emit *m, const struct ast *x, struct slice guard);
/* SIGNAL as an expression that fails. */
const struct term *program_signal(struct emit *m, const struct ast *x);
/* Has it no write, lock or stored function, and no query unless `may_read`? */
bool program_is_pure(const struct catalog *c, const struct ast *body, bool may_read);

#endif

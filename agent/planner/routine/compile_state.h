/* Private to the files of compile.h. */
#ifndef DROVER_AGENT_PLANNER_ROUTINE_COMPILE_STATE_H
#define DROVER_AGENT_PLANNER_ROUTINE_COMPILE_STATE_H

#include "agent/planner/routine/code.h"
#include "agent/planner/routine/compile.h"

#define NAME(s) (int)((s).n < 64 ? (s).n : 64), (const char *)(s).p

/* An expression that raises an error. */
#define FAIL(number, state, text) "my_fail('" CONDITION(number, state) text "')"

/* A variable is a table without a name in m->locals. */
struct compiled_variable {
	struct scope_table table;
	struct scope_column seen;
	struct my_column column;
};

/* Step i of its code is step i + 1 in the program. Register 0 is its value, and register i + 1 is
 * code.names[i]; those of the handlers follow. Cursor i is code.names[i] too, and SELECT … INTO
 * uses the one after them. */
struct compiled_routine {
	struct compiled_routine *next;
	const struct definition *definition; /* NULL: it is the trigger */
	struct slice sql;
	unsigned modes, number;
	struct code code;
	struct compiled_variable *variables; /* by code.names */
	struct scope_table *rows;	     /* NEW and OLD, or NULL */
};

struct compiling {
	const struct catalog *catalog;
	const struct trigger *trigger; /* or NULL */
	const struct term *frame;      /* of my_local(), for NEW and OLD */
	struct compiled_routine *routines;
	struct term *steps, *writes;
	/* The current step. */
	struct compiled_routine *routine;
	uint32_t at;
	const char *kind;
	struct slice statements; /* of a write */
};

/* --- compile.c --- */
void compile_refuse(struct emit *m, const char *what);
/* Makes m->locals the names that the current routine has at a step. */
void compile_scope(struct emit *m, uint32_t step);
/* my_call(…), for a CALL or INVOKE node. *ret_callee is NULL after an error. */
const struct term *compile_call(struct emit *m, const struct ast *x,
				const struct compiled_routine **ret_callee);

/* --- compile_step.c. Effects are expressions that are NULL. --- */
const struct term *compile_step(struct emit *m, const struct code_step *s);
/* The value as the variable stores it. */
const struct term *compile_value(struct emit *m, const struct ast *x,
				 const struct my_column *variable);
/* Assigns the column, whose `as` has the value, to a variable of any kind. */
const struct term *compile_assign_from(struct emit *m, const struct ast *target,
				       struct scope_column from);
/* A list of effects, and an expression that has them in that order and then the value `last`. */
struct term *compile_effects(struct emit *m);
const struct term *compile_in_order(struct emit *m, const struct term *effects,
				    const struct term *last);

/* --- compile_condition.c --- */
const struct term *compile_handlers(struct emit *m); /* the expression of step 0 */
const struct term *compile_resume(struct emit *m);   /* the end of a CONTINUE handler */
const struct term *compile_signal(struct emit *m, const struct ast *x);
const struct term *compile_diagnostics(struct emit *m, const struct ast *x);

#endif

/* What the interpreter's files need of each other. A function that returns false has set r->error,
 * and its caller returns at once. */
#ifndef DROVER_AGENT_MYSQL_ROUTINE_ROUTINE_STATE_H
#define DROVER_AGENT_MYSQL_ROUTINE_ROUTINE_STATE_H

#include "agent/mysql/routine/routine.h"

/* --- routine.c --- */
/* Moves to another step, and leaves the handlers that it is not in. */
void routine_go(struct routine_frame *f, uint32_t to);
/* Has the session run a text as the current step's statement. */
void routine_ask(struct routines *r, struct slice text, enum wants wants);

/* --- routine_simple.c --- */
/* The value of an expression on whole numbers. false: SQLite must be asked. */
bool routine_simple(const struct routine_frame *f, const struct ast *x, int64_t *ret);

/* --- routine_call.c --- */
/* The arguments of the call on top have these values; NULL: they are not known yet. */
void routine_begin(struct routines *r, const struct sql_result *rows);
/* The function on top returns this. */
void routine_return(struct routines *r, const struct sql_result *rows);
/* After the last step: gives the values of OUT parameters to the caller. */
void routine_end(struct routines *r);

/* --- routine_rows.c --- */
/* Converts a value and stores it in a variable of the routine. */
bool routine_store(struct routines *r, struct routine_frame *f, uint32_t local, struct value v,
		   const struct my_type *type);
/* The same for a variable of the routine or of the session by its name. */
bool routine_put(struct routines *r, const struct ast *to, struct value v,
		 const struct my_type *type);
void routine_open(struct routines *r, struct opened *to, const struct sql_result *rows);
void routine_fetch(struct routines *r, const struct code_step *s);
void routine_next_row(struct routines *r, const struct code_step *s); /* CODE_NEXT */
void routine_close(struct opened *o);
void routine_into(struct routines *r, const struct ast *into, const struct sql_result *rows);

/* --- routine_raise.c --- */
/* Ends the step with one of MySQL's errors, or with any other. */
void routine_refuse(struct routines *r, unsigned number, const char *state, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
void routine_fail(struct routines *r, const struct err *e);
void routine_signal(struct routines *r, const struct code_step *s);
void routine_diagnose(struct routines *r, const struct ast *x);
void routine_signalled(struct routines *r, const struct sql_result *rows);

#endif

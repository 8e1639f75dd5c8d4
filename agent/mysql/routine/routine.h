/* Interprets stored procedures and functions, step by step (agent/planner/routine/code.h).
 *
 * It performs no I/O and calls nothing above it. The session (session/procedure.h) asks for one
 * step at a time, and reads in `next` what the step needs, such as a statement to be run. It then
 * reports what became of that statement: its rows, its success, or an error, which a handler may
 * take.
 *
 * Bounds: ROUTINE_DEPTH_MAX nested calls. Their bodies and variables count against budget.h.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_ROUTINE_ROUTINE_H
#define DROVER_AGENT_MYSQL_ROUTINE_ROUTINE_H

#include "agent/mysql/budget.h"
#include "agent/mysql/warnings.h"
#include "agent/planner/context/param.h"
#include "agent/planner/plan.h"
#include "agent/planner/routine/frame.h"

#define ROUTINE_DEPTH_MAX 256

/* What the session must do next. It sets ROUTINE_STEP again when it has read this. */
enum routine_next {
	ROUTINE_STEP,	/* call routine_step() */
	ROUTINE_RUN,	/* run `statement` */
	ROUTINE_FAIL,	/* raise `error` */
	ROUTINE_END,	/* the procedure on top is complete: routine_pop() */
	ROUTINE_RETURN, /* the same for a function, whose value follows its parameters */
};

/* What the rows of the current statement are for. */
enum wants {
	WANTS_NOTHING,	 /* the client */
	WANTS_ARGUMENTS, /* the parameters of the call that begins */
	WANTS_VALUE,	 /* the variable of CODE_SET */
	WANTS_TRUTH,	 /* CODE_UNLESS */
	WANTS_INTO,	 /* SELECT … INTO */
	WANTS_CURSOR,
	WANTS_RETURN, /* a function's value */
	WANTS_SIGNAL, /* SET MESSAGE_TEXT = … */
	WANTS_TURN,   /* discarded: the query of routine_yield() */
};

/* The calls in progress. */
struct routines {
	/* Borrowed from the session. */
	struct variables *variables;
	struct warnings *warnings;
	int64_t *changes;	    /* ROW_COUNT() */
	const struct plan *plan;    /* the last statement's plan */
	struct held_answer *answer; /* its response; a cursor may take ownership */

	enum routine_next next;
	struct slice statement;
	struct err error;

	struct routine_frame *top;
	unsigned depth;
	enum wants wants;
	uint64_t affected; /* by all statements; with mysql_compat, by the last one */
	uint64_t last_id;  /* of the last one */
};

/* Where a routine is called. */
struct call_site {
	const struct ast *x;
	const char *sql;      /* the text that x was parsed from */
	const char *database; /* the routine's */
	const struct param *params;
	uint32_t params_n;
	bool binary;  /* the client has bound the parameters, and receives those that are OUT */
	bool dynamic; /* the statement comes from PREPARE or EXECUTE IMMEDIATE */
};

/* Begins a call. false: it has failed. */
bool routine_push(struct routines *r, const struct definition *d, const struct call_site *site);
/* Ends the call on top. */
void routine_pop(struct routines *r);
void routine_step(struct routines *r);
/* Instead of a step: a statement without effect, during which other clients are served. */
void routine_yield(struct routines *r);
/* Whose variables the current statement may name; NULL: nobody's. */
const struct routine_frame *routine_frame(const struct routines *r);

/* A statement has changed or assigned this many rows. */
void routine_count(struct routines *r, uint64_t affected);
/* What became of the current statement. */
void routine_done(struct routines *r, uint64_t affected, uint64_t last_id);
/* Does the current query only evaluate an expression, such as the condition of an IF? */
bool routine_evaluates(const struct routines *r);
/* false: the rows are for the client; call routine_sent() when they are on their way. */
bool routine_rows(struct routines *r, const struct sql_result *rows);
void routine_sent(struct routines *r);
/* An error, a warning or "no data". false: the routine on top has no handler for it. */
bool routine_handle(struct routines *r, unsigned number, const char *state, const char *text,
		    bool is_warning);

#endif

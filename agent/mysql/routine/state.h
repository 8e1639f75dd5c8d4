/* Private to agent/mysql/routine/: the calls of a connection. */
#ifndef DROVER_AGENT_MYSQL_ROUTINE_STATE_H
#define DROVER_AGENT_MYSQL_ROUTINE_STATE_H

#include "agent/mysql/wire/conn.h"
#include "agent/mysql/routine/routine.h"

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
	WANTS_TURN,   /* none: others had their turn */
};

struct routines {
	struct frame *top;
	unsigned depth;
	uint64_t steps;
	uint64_t asked_ms;  /* when the last statement was sent */
	uint64_t looked_ms; /* whether the client is still there */
	uint64_t until_ms;  /* UINT64_MAX: for ever */
	enum wants wants;
	bool waits;	   /* until the client has taken its results */
	uint64_t affected; /* by all statements */
	uint64_t last_id;  /* of the last one */
};

/* --- run.c --- */
/* Moves to another step, and leaves the handlers that it is not in. */
void frame_go(struct frame *f, uint32_t to);
/* Runs a text as the current step's statement. */
void routine_ask(struct mysql_conn *c, struct slice text, enum wants wants);

/* --- simple.c --- */
/* The value of an expression on whole numbers. false: SQLite must be asked. */
bool routine_simple(const struct frame *f, const struct ast *x, int64_t *ret);

/* --- call.c --- */
/* The call on top is over: its caller has its session again. */
void routine_leave(struct mysql_conn *c);
/* Its arguments have these values. */
void routine_begin(struct mysql_conn *c, const struct sql_result *r);
/* The function on top returns this, and the statement that has called it begins again. */
void routine_returned(struct mysql_conn *c, const struct sql_result *r);
/* Gives the values of OUT parameters to the caller. false: it failed, and that is told. */
bool routine_return(struct mysql_conn *c);

/* --- out.c --- */
/* Sends those that the client has bound. false: it failed, and that is told. */
bool routine_send_out(struct mysql_conn *c);

/* --- rows.c --- */
/* Converts a row's i-th value; false: it is told that this cannot be. */
bool routine_store(struct mysql_conn *c, struct frame *f, uint32_t local, struct value v,
		   const struct my_type *type);
/* The same for a variable of the routine or of the session by its name. */
bool routine_put(struct mysql_conn *c, const struct ast *to, struct value v,
		 const struct my_type *type);
void routine_open(struct mysql_conn *c, struct opened *to, const struct sql_result *r);
void routine_fetch(struct mysql_conn *c, const struct code_step *s);
void routine_next_row(struct mysql_conn *c, const struct code_step *s); /* CODE_NEXT */
void routine_close(struct mysql_conn *c, struct opened *o);
void routine_into(struct mysql_conn *c, const struct ast *into, const struct sql_result *r);

/* --- raise.c --- */
/* A warning or "no data": only this routine's handlers take it. false: none does. */
bool routine_warn(struct mysql_conn *c, unsigned number, const char *state, const char *text);
void routine_signal(struct mysql_conn *c, const struct code_step *s);
void routine_diagnose(struct mysql_conn *c, const struct ast *x);
void routine_signalled(struct mysql_conn *c, const struct sql_result *r);

#endif

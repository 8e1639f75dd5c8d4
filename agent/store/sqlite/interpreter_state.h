/* Private to the files of interpreter.h. */
#ifndef DROVER_AGENT_STORE_SQLITE_INTERPRETER_STATE_H
#define DROVER_AGENT_STORE_SQLITE_INTERPRETER_STATE_H

#include "agent/store/sqlite/interpreter.h"

enum step_kind {
	STEP_TRIGGER,
	STEP_FUNCTION,
	STEP_PROCEDURE,
	STEP_RUN,
	STEP_WRITE,
	STEP_WRITE_NUMBERED,
	STEP_WRITE_PARENTS,
	STEP_KINDS
};

/* An expression or a write, which is prepared when it first runs. */
struct sql_fragment {
	struct slice sql;
	struct statement *st;
};

struct interpreter_step {
	enum step_kind kind;
	struct sql_fragment expression;
	uint32_t after, first_write, writes_n;
};

struct loaded {
	struct loaded *next;
	char *trigger; /* its name; NULL: the program is a function's */
	struct buf text;
	struct interpreter_step *steps;
	struct sql_fragment *writes;
	uint32_t *routines; /* the first step of each */
	uint32_t steps_n, writes_n, routines_n;
	unsigned users;
	uint64_t clears; /* of the statement cache when it was read */
};

/* Registers, or the rows of a cursor. A missing value is NULL. */
struct values {
	sqlite3_value **all;
	size_t n;
};

struct routine_cursor {
	struct values rows;
	size_t row, next; /* indexes of values */
	bool open;
};

/* A call in progress. */
struct activation {
	struct activation *caller;
	struct loaded *program;
	struct interpreter_step *routine;
	uint32_t at, depth;
	struct values registers, returned; /* its own, and those of its last callee */
	struct routine_cursor *cursors;
	size_t cursors_n;
	/* Set by my_target(): the register that becomes NULL if the step fails; 0: none. */
	size_t target;
	int64_t row_count, last_id;
	bool has_id;
	bool numbered;	      /* the current write generates an id */
	struct err condition; /* the current step's error or warning */
	int result;	      /* SQLite's code for that error */
};

struct interpreter {
	struct connection *c;
	struct loaded *programs; /* the most recently used first */
	struct activation *top;
	interpreter_write *write;
	void *write_ctx;
	unsigned steps;
	bool fatal; /* no handler may take the current error */
};

/* interpreter_load.c. These return a program for interpreter_release(), or NULL and an error. */
struct loaded *interpreter_load_trigger(struct interpreter *in, const char *name, struct err *e);
struct loaded *interpreter_load_function(struct interpreter *in, const char *key, struct err *e);
void interpreter_release(void *program);
/* Frees the unused programs beyond the first `keep`, and outdated ones. */
void interpreter_trim(struct interpreter *in, unsigned keep);

/* interpreter.c. Runs a routine, and gives its value or error to `context`. */
void interpreter_call(sqlite3_context *context, struct loaded *p, uint32_t routine, int n,
		      sqlite3_value **arguments);
/* Fails the SQL function, so that connection_error() gives *e again. */
void interpreter_raise(sqlite3_context *context, const struct err *e, int result);
bool interpreter_set(struct values *v, size_t i, sqlite3_value *value); /* false: no memory */
void interpreter_clear(struct values *v);

#endif

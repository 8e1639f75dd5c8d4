/* One call of a procedure or function in progress: its steps, the values of its variables, its open
 * cursors, and the caller's state to restore.
 *
 * In a statement, a variable is a literal of its type (frame_put): so the planner needs to know
 * nothing of routines, and an expression has the type that MySQL gives it.
 *
 * Names are resolved where they are written. A cursor's query sees the variables at its DECLARE,
 * not those at OPEN. The text of PREPARE and EXECUTE IMMEDIATE is not written in the routine, so it
 * sees none, and neither do the arguments of a call in it.
 *
 * Threads: the MySQL server's. */
#ifndef DROVER_AGENT_PLANNER_ROUTINE_FRAME_H
#define DROVER_AGENT_PLANNER_ROUTINE_FRAME_H

#include "agent/planner/routine/code.h"
#include "agent/planner/routine/results.h"
#include "common/mysql/decimal.h"
#include "common/mysql/schema/definition.h"
#include "common/proto/sql.h"

#define FRAME_HANDLERS_MAX 16 /* maximum nesting depth of running handlers */

/* An error, a warning, or that there are no more rows. */
struct raised {
	unsigned number;
	char state[6];
	char text[ERR_TEXT_MAX];
};

struct routine_local {
	struct value value; /* as a column of its type has it; a text is in `text` */
	struct buf text;
};

/* A result that is read row by row, and the owner of its memory. */
struct opened {
	struct buf answer;
	size_t held_bytes;
	struct rd values;
	uint64_t left;
	uint32_t columns_n;
	struct my_type *types; /* of the columns; NULL: not known */
	struct slice *names;   /* NULL: as the types */
	struct rd row;	       /* the current row of a FOR loop */
	bool open;
};

struct handling {
	const struct code_handler *handler;
	uint32_t resume;
	struct raised raised;
};

/* Where a parameter's value goes at the end. */
struct param_target {
	struct slice variable; /* @variable; .p NULL: a local one of the caller */
	uint32_t local;	       /* CODE_NONE: nowhere */
	bool sent;	       /* to the client, for a ? of its prepared statement */
};

struct routine_frame {
	struct routine_frame *outer;
	struct ast_memory memory;
	struct slice name, sql;
	struct code code;
	uint32_t at;		      /* the step in progress */
	bool begun;		      /* its arguments have their values */
	bool dynamic;		      /* it was called by dynamic SQL */
	struct routine_local *locals; /* indexed like code.names, as is `cursors` */
	struct opened *cursors;
	struct param_target *targets; /* of the parameters */
	struct handling handlings[FRAME_HANDLERS_MAX];
	unsigned handlings_n;
	size_t held_bytes;	/* of its memory and its variables' texts: agent/mysql/budget.h */
	struct buf text;	/* of the statement that a step has become */
	struct buf modes;	/* the caller's sql_mode */
	struct slice own_modes; /* the routine's */
	uint16_t collation;	/* of its literals; 0: the session's */
	/* The caller's `enum wants`, to restore: what the rows of its statement are used for. */
	unsigned wants;
};

/* Its text is copied. Errors are MySQL's. */
int frame_new(struct routine_frame **ret_frame, const struct definition *d, struct err *e);
void frame_free(struct routine_frame *f); /* its cursors must be closed */

/* Converts a value of type `from` (NULL: not known) to the variable's. *ret_fault: ERR_REFUSED,
 * with MySQL's error; what is stored then is the nearest value, for non-strict callers. */
int frame_set(struct routine_frame *f, uint32_t local, struct value v, const struct my_type *from,
	      struct err *ret_fault);

/* A DECIMAL with all digits of its scale, into DECIMAL_TEXT_MAX bytes. Returns the length. */
size_t frame_digits(const struct my_type *type, struct value v, char *ret_text);

/* Makes the node a literal with the type's value, whose text it points to. */
void literal_put(struct ast *x, const struct my_type *type, const struct value *v,
		 struct ast_memory *memory);

/* Puts the variables' values into a statement's tree, and takes its INTO out. Returns whether
 * the statement names a variable. */
bool frame_put(const struct routine_frame *f, struct ast *statement, struct ast_memory *memory);

/* Does the statement name a table that is written by a stored function on the call stack, or by a
 * procedure between that function and the statement? */
bool frame_writes_named(const struct routine_frame *f, const struct ast *statement);

/* Does the current step compute the value of a variable, or of the function? */
bool frame_assigns(const struct routine_frame *f);

/* The text of a part of the body. */
struct slice frame_text(const struct routine_frame *f, const struct ast *x);

#endif

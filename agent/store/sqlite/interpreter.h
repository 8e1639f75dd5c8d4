/* Runs the triggers and stored functions that SQLite cannot: those with loops, calls, cursors or
 * handlers. agent/planner/routine/compile.h writes them as a *program*, a list of steps:
 *
 *   iif(my_program(KEY), CASE WHEN my_step(KIND, AFTER, N) THEN (expression) … END, the call)
 *
 * my_program() is NULL, so SQLite compiles the steps but never evaluates them. The call reads them
 * from that text, and runs each as a nested statement on the same connection. It is
 * my_function(KEY, arguments…) in a client's statement, and my_trigger(KEY) for the trigger of that
 * name. A trigger's writes follow as its next statements, under the condition my_running(KEY),
 * which is true only when they run as steps.
 *
 * Invariant: whatever a program can do is ordinary SQL in the statement or its triggers. So locks,
 * conflict detection, privileges and schema changes need to know nothing about programs.
 *
 * The kinds of steps:
 *   'trigger', 'function', 'procedure'
 *       begin a routine, as its step 0. After an error or a warning, the expression returns the
 *       first step of the handler, or NULL.
 *   'run'
 *       The expression returns the next step, NULL for the one that follows, or 0 to return.
 *   'write', 'write numbered', 'write parents'
 *       run the trigger's next N statements. The expression is their SESSION_NOTES_DIRECT, or NULL.
 *       The second kind sets LAST_INSERT_ID(); in the third, a foreign key failure is reported
 *       as MySQL's "Cannot delete or update a parent row".
 * AFTER is the step at which a CONTINUE handler resumes. interpreter_functions.c has the functions
 * that steps use. Triggers store all this, so it can only be extended.
 *
 * Handlers get only ERR_SQL, and only if the failed write has been undone. The warnings of steps
 * do not reach the client.
 *
 * Bounds: the statement's time and memory, and INTERPRETER_DEPTH_MAX nested calls. A routine cannot
 * call itself. Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_INTERPRETER_H
#define DROVER_AGENT_STORE_SQLITE_INTERPRETER_H

#include "agent/store/sqlite/connection.h"

#define INTERPRETER_DEPTH_MAX 64

struct nested_write {
	int64_t changed, first_id; /* MySQL's affected rows; the first new rowid, or 0 */
	int result;		   /* SQLite's, if the statement has run */
	bool recoverable;	   /* it has failed, and the outer statement may go on */
};

/* Steps a write to its end. */
typedef int interpreter_write(void *ctx, struct statement *st, struct nested_write *ret,
			      struct err *e);

/* Sets c->interpreter and registers the functions. */
int interpreter_open(struct connection *c, struct err *e);
/* Without this call, triggers with programs fail. */
void interpreter_allow_writes(struct connection *c, interpreter_write *write, void *ctx);
void interpreter_close(struct connection *c);

#endif

/* Runs stored procedures, and functions for the statements that call them (results.h).
 *
 * The session that receives CALL drives the interpreter (routine/routine.h) on its own node. Each
 * statement of the body is planned and sent as if the client had sent it (query.h), and its outcome
 * comes back here. Results that no step wants are the client's; an OK ends them.
 *
 * A procedure has no transaction of its own: each statement is in the session's, as in MySQL. A
 * function is atomic with its caller (atomic_call.h). The body runs with the caller's
 * rights.
 *
 * Bounds: PROCEDURE_STEPS_MAX steps, and the session's time limit (max_statement_time) for the
 * whole CALL. KILL ends it between two steps, too, and so does a client that closes its connection,
 * within PROCEDURE_LOOK_MS. Steps that send no request yield to other clients after
 * PROCEDURE_ALONE_MS.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_PROCEDURE_H
#define DROVER_AGENT_MYSQL_SESSION_PROCEDURE_H

#include "agent/planner/routine/frame.h"

#define PROCEDURE_STEPS_MAX 100000000
#define PROCEDURE_ALONE_MS 2
#define PROCEDURE_LOOK_MS 1000

struct mysql_session;
struct procedure; /* the calls in progress; a session without one has NULL */

/* Begins CALL (an INVOKE node), or a stored function (a CALL node), whose statement then begins
 * again. */
void procedure_call(struct mysql_session *s, const struct ast *x);
/* The same for a compound statement outside of routines: plan_compound. */
void procedure_block(struct mysql_session *s, const struct ast *x);
/* Runs the next step. */
void procedure_next(struct mysql_session *s);
/* The frame whose variables the current statement may use; NULL: none. */
const struct routine_frame *procedure_frame(const struct procedure *p);
/* The routine nesting depth of the current statement. */
unsigned procedure_depth(const struct procedure *p);
/* The depth of the innermost function's statements; 0: there is none. */
unsigned procedure_function_depth(const struct procedure *p);
/* Is any running routine a function? *ret_depth is then the depth of the outermost function's
 * caller. */
bool procedure_in_function(const struct procedure *p, unsigned *ret_depth);
void procedure_free(struct mysql_session *s);

/* Reports the outcome of the current statement. */
void procedure_done(struct mysql_session *s, uint64_t affected, uint64_t last_id);
/* false: the rows are for the client; call procedure_sent() when they are on their way. */
bool procedure_rows(struct mysql_session *s, const struct sql_result *rows);
/* Is the current query only an expression of a routine? */
bool procedure_evaluates(const struct mysql_session *s);
/* Is it only a request that gives other sessions their turn? Accepts NULL. */
bool procedure_yields(const struct procedure *p);
void procedure_sent(struct mysql_session *s);
/* false: no handler takes the error, and all calls are over. It may first undo the writes of a
 * function, and then raise the error again. */
bool procedure_failed(struct mysql_session *s, unsigned number, const char *state,
		      const char *text);
/* The account whose privileges apply to the routine's statements; NULL: the session's. */
const char *procedure_definer(const struct procedure *p);

#endif

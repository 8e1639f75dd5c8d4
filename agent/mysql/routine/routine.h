/* Runs stored procedures, and functions for the statements that call them (results.h).
 *
 * The session that receives CALL carries the body out on its node, step by step (code.h). Each
 * statement takes the client's way: its text is translated and sent as if the client had sent it
 * (query.c). While a call is in progress, query.c and conn.c hand over what becomes of a statement:
 * that it is done, its rows if a step wants them, or its error, which a handler may take. Results
 * that no step wants are the client's; an OK ends them.
 *
 * A call belongs to no transaction of its own: each statement is in the session's, as in MySQL. The
 * body runs with the caller's rights.
 *
 * Bounds: ROUTINE_DEPTH_MAX calls one inside the other, ROUTINE_STEPS_MAX steps for all of them,
 * and the session's time limit (max_statement_time) for the whole CALL. KILL ends it between two
 * steps, too, and so does a client that closes its connection, within ROUTINE_LOOK_MS. Steps that
 * ask nobody let other clients take their turn after ROUTINE_ALONE_MS. What the calls keep, their
 * bodies and the variables' texts, counts among the answers that wait for clients (server_hold).
 *
 * Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_MYSQL_ROUTINE_ROUTINE_H
#define DROVER_AGENT_MYSQL_ROUTINE_ROUTINE_H

#include "agent/planner/routine/frame.h"

#define ROUTINE_DEPTH_MAX 256
#define ROUTINE_STEPS_MAX 100000000
#define ROUTINE_ALONE_MS 2
#define ROUTINE_LOOK_MS 1000

struct mysql_conn;
struct routines; /* the calls in progress; a connection without one has NULL */

/* Begins a CALL, an INVOKE node. */
void routine_call(struct mysql_conn *c, const struct ast *x);
/* The same for a compound statement outside of routines: plan_compound. */
void routine_block(struct mysql_conn *c, const struct ast *x);
/* Calls a stored function for the statement that has the CALL node, which then begins again. */
void routine_function(struct mysql_conn *c, const struct ast *x);
/* Goes on until a statement is under way, or the call is over and the client has its answer. */
void routine_next(struct mysql_conn *c);
/* Whose variables the current statement may name; NULL: nobody's. */
const struct frame *routine_frame(const struct routines *r);
void routine_free(struct mysql_conn *c);

/* --- what became of the current statement --- */
void routine_done(struct mysql_conn *c, uint64_t affected, uint64_t last_id);
/* false: the rows are the client's. */
bool routine_rows(struct mysql_conn *c, const struct sql_result *r);
/* The client has its rows; or it has taken enough of earlier ones, for which a step has waited. */
void routine_sent(struct mysql_conn *c);
bool routine_waits(const struct mysql_conn *c);
/* false: nobody handles the error, and the call is over. */
bool routine_failed(struct mysql_conn *c, unsigned number, const char *state, const char *text);

#endif

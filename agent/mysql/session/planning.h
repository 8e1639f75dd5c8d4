/* Decides where a statement is planned, and bounds its time and memory (common/allowance.h).
 *
 * Most statements are planned on the loop's thread, in microseconds. One that is longer than
 * PLANNING_TEXT_BYTES, or has taken PLANNING_INLINE_US, is dropped there and the session *moves*
 * (SESSION_MOVES): the wire layer calls planning_continue() on another thread, which begins the
 * statement again. That thread holds the loop's lock like the loop's own, except while it is
 * *detached*, which it is for the planning itself. Planning there ends at KILL, a disconnection or
 * limits.statement_ms.
 *
 * A detached thread uses only the session's own state. What sessions share, it gets through
 * callbacks that take the lock: copies of the global variables, of the databases' names and of
 * their catalogs. It does not use the cache of plans.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_PLANNING_H
#define DROVER_AGENT_MYSQL_SESSION_PLANNING_H

#include "agent/planner/planner.h"

#define PLANNING_TEXT_BYTES 32768
#define PLANNING_INLINE_US 2000
/* Replaces PLANNING_INLINE_US for a statement whose shape recurs, since its plan would otherwise
 * never be cached. */
#define PLANNING_REPEATED_US 10000

struct mysql_session;

/* Plans the statement at run.at into run.d. Returns as plans_next(). After PLAN_WAITS, call
 * planning_wait(). */
int planning_next(struct mysql_session *s, struct plan_context *c, struct err *e);
/* Reads the definitions that the statement needs, or lets the session move. Either way the
 * statement begins again. */
void planning_wait(struct mysql_session *s);

/* Call it before the statement at run.at begins. true: it is long, and the session moves first. */
bool planning_moves_first(struct mysql_session *s);
/* The same for a planned statement that has to parse `text`; it begins again. */
bool planning_moves_for(struct mysql_session *s, struct slice text);
/* For a session that has moved: goes on until it has to wait. The caller holds the loop's lock.
 */
void planning_continue(struct mysql_session *s);

/* Other long work of a statement goes between these two. Unless the session has moved, they do
 * nothing. */
void planning_detach(struct mysql_session *s);
void planning_attach(struct mysql_session *s);
/* Returns the catalog, or after a move a copy that stays valid while the thread is detached, until
 * the next statement is planned. NULL: `c` is, or there is no memory. */
const struct catalog *planning_keep(struct mysql_session *s, const struct catalog *c);

#endif

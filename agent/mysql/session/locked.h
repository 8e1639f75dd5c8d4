/* LOCK TABLES and UNLOCK TABLES. FLUSH TABLES with a list and a lock is LOCK TABLES ... READ;
 * without a list it is read_lock.h.
 *
 * The locks are replicated (agent/store/schema/held.h): others' writes to these tables wait for
 * lock_wait_ms, whichever node they are sent to, and then get 1205. So do queries that lock rows,
 * for a WRITE lock. Others' non-locking reads are not blocked, unlike in MySQL: they see what is
 * committed. The session itself may use only the tables that it has locked (1100), and write to
 * those with a WRITE lock (1099); the planner enforces that.
 *
 * Locks end with UNLOCK TABLES, the next LOCK TABLES, START TRANSACTION and the session. In the
 * last two cases, and for a dead node, temporary_cleanup.h releases them. A user who may only read
 * gets 1044, since the lock would block writers.
 *
 * Bounds: LOCKED_MAX tables at once, all in one database.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_LOCKED_H
#define DROVER_AGENT_MYSQL_SESSION_LOCKED_H

#include "common/mysql/parse/tree.h"

#define LOCKED_MAX 10000
#define LOCKED_IN_TABLE_MAX 1000 /* a hidden table has at most 2000 columns */

struct mysql_session;
void locked_run(struct mysql_session *s, const struct ast *x); /* LOCK_TABLES or UNLOCK */
/* Releases the locks soon, in the background; the session sends no request. */
void locked_leave(struct mysql_session *s);

#endif

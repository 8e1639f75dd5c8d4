/* Looks up other transactions in the system tables, with the rights of the session's user.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_BLOCKERS_H
#define DROVER_AGENT_MYSQL_SESSION_BLOCKERS_H

#include "common/err.h"
#include "common/proto/sql.h"

struct mysql_session;

/* Runs the planner's query (agent/planner/show/schema_locks.c, schema_sizes.c) and plans the
 * statement again. If the query fails, so does the statement. */
void blockers_list(struct mysql_session *s, struct slice query);
/* The second half of blockers_list(), for a caller that has sent the query itself as a prerequisite
 * (prerequisite.h). `a` is the response. */
void blockers_listed(struct mysql_session *s, const struct sql_answer *a);
/* Fails the statement with an ERR_LOCKED. Adds the blocker's user and session if
 * they can be found, except after NOWAIT, which must not wait for other nodes either. */
void blockers_fail(struct mysql_session *s, const struct err *e);

#endif

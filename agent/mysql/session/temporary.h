/* The temporary tables of a session.
 *
 * They are ordinary, replicated tables under hidden names (common/mysql/temporary.h), which the
 * planner puts in the place of the session's names for them (agent/planner/temporary.c). So they
 * take part in transactions, savepoints and joins as all tables do, serve the session on whichever
 * node its statements run, and outlast a change of the leader, as the session does. The price is
 * that their rows go through every node's log. Tables in the leader's memory would be cheaper, but
 * gone when another node leads, in the middle of a session that notices nothing else of it.
 *
 *   - CREATE TEMPORARY TABLE is carried out beside the open transaction, which goes on, and no
 *     ROLLBACK undoes it. The rows of its SELECT belong to the transaction.
 *   - DROP only makes the session forget the name, since the open transaction may have rows in the
 *     table. temporary_cleanup.h removes what nobody has any more.
 *
 * After each change the session's definitions are read back, like all others (catalog.h). Only the
 * session's own planned statements may use a hidden name (local_request.temporary).
 *
 * Bounds: TEMPORARIES_MAX tables of a session, TEMPORARIES_NODE_MAX of all sessions of a node.
 *
 * Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_TEMPORARY_H
#define DROVER_AGENT_MYSQL_SESSION_TEMPORARY_H

#include "agent/planner/context/temporary_tables.h"

#define TEMPORARIES_MAX 256
#define TEMPORARIES_NODE_MAX 4096

struct mysql_session;

/* The session ends, or begins afresh: it has none any more. */
void temporaries_leave(struct mysql_session *s);

/* Would others harm the session if they took it for dead? */
bool temporaries_live(const struct mysql_session *s);
/* Has the session dropped this one? */
bool temporaries_dropped(const struct temporaries *t, struct slice stored);

/* The session has, or may have, hidden tables in run.database. false: no memory. */
bool temporaries_note(struct mysql_session *s);
/* Drops the hidden table that is named first in `sql`, soon. */
void temporaries_drop(struct mysql_session *s, const char *database, struct slice sql);

/* Begins run.d, which makes or drops some. false: it goes on like any statement. */
bool temporaries_run(struct mysql_session *s);
/* run.d has changed definitions at entry `index`. true: more of it is under way. */
bool temporaries_defined(struct mysql_session *s, uint64_t index);
/* run.d has failed. */
void temporaries_failed(struct mysql_session *s);

/* Does the statement wait for the session's own tables in run.database? If so, run.d reads them. */
bool temporaries_ask(struct mysql_session *s);
void temporaries_take(struct temporaries *t, struct catalog *take_catalog);

#endif

/* The temporary tables of a session.
 *
 * They are ordinary, replicated tables under hidden names (common/mysql/temporary.h), which the
 * planner substitutes for the session's names for them (agent/planner/temporary.c). So they take
 * part in transactions, savepoints and joins as all tables do, serve the session on whichever node
 * its statements run, and outlast a change of the leader, as the session does. The price is that
 * their rows go through every node's log. Tables in the leader's memory would be cheaper, but would
 * be lost at a leader change that the session otherwise does not notice.
 *
 *   - CREATE TEMPORARY TABLE is executed outside the open transaction, which continues, and no
 *     ROLLBACK undoes it. The rows of its SELECT belong to the transaction.
 *   - DROP only makes the session forget the name, since the open transaction may have rows in the
 *     table. temporary_cleanup.h removes the tables that no session owns.
 *
 * After each change the session's definitions are read back, like all others (catalog.h). Only the
 * session's own planned statements may use a hidden name (local_request.temporary).
 *
 * Bounds: TEMPORARIES_MAX tables of a session, TEMPORARIES_NODE_MAX of all sessions of a node.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_TEMPORARY_H
#define DROVER_AGENT_MYSQL_SESSION_TEMPORARY_H

#include "agent/planner/context/temporary_tables.h"

#define TEMPORARIES_MAX 256
#define TEMPORARIES_NODE_MAX 4096

struct mysql_session;

/* Gives up all of the session's temporary tables, when it ends or is reset. */
void temporaries_leave(struct mysql_session *s);

/* Has the session a temporary table or a table lock, or may it have? */
bool temporaries_held(const struct mysql_session *s);
/* Would the session lose anything if other nodes considered it dead? */
bool temporaries_live(const struct mysql_session *s);
/* Has the session dropped the table with this hidden name? */
bool temporaries_dropped(const struct temporaries *t, struct slice stored);

/* The session has, or may have, hidden tables in run.database. false: no memory. */
bool temporaries_note(struct mysql_session *s);
/* Drops the hidden table that is named first in `sql`, soon. */
void temporaries_drop(struct mysql_session *s, const char *database, struct slice sql);

/* Starts run.d, which creates or drops temporary tables. false: run it as any other statement. */
bool temporaries_run(struct mysql_session *s);
/* run.d has changed the schema at entry `index`. true: a further step of it is in progress. */
bool temporaries_defined(struct mysql_session *s, uint64_t index);
/* run.d has failed. */
void temporaries_failed(struct mysql_session *s);

/* Does the statement wait for the session's own tables in run.database? If so, run.d reads them. */
bool temporaries_ask(struct mysql_session *s);
void temporaries_take(struct temporaries *t, struct catalog *take_catalog);

#endif

/* The event loop. It alone drives connections and sessions, and moves them between threads:
 *
 *   conn_read -> command_take -> session_submit -> (node) -> session_answered -> conn_write
 *
 * A connection belongs to the server's thread until its request is submitted (`away`); then it
 * belongs to the thread that answers. Short reads run on the server's thread (local_api.h: `here`).
 * Most responses are written by the thread that has the answer, since waking another thread costs
 * more; errors, definitions, and what other statements follow go back to the server's thread.
 * Socket events in the meantime are stored in `away`, so that the thread that gives the connection
 * back sees whether there is more to do. A request forwarded to another node leaves its connection
 * with the server. A statement that takes long to plan takes it to a thread of planners.h.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_SERVE_H
#define DROVER_AGENT_MYSQL_WIRE_SERVE_H

#include "agent/mysql/wire/server_state.h"

extern const struct session_client serve_client;

void *serve_run(void *server);		 /* one of its two threads */
void serve_wake(struct mysql_server *s); /* any thread */
/* For planners.h: goes on with a connection whose session has moved. */
void serve_moved(struct mysql_conn *c);
/* Ends the session's connection, whichever thread has it. */
void serve_kill(struct mysql_session *session);

#endif

/* An event loop. It alone drives its connections and sessions, and moves them between threads:
 *
 *   conn_read -> command_take -> session_submit -> (node) -> session_answered -> conn_write
 *
 * A connection belongs to its loop until its request is submitted (`away`). The thread that has the
 * answer copies it and returns the connection, and the loop encodes and sends the response, so that
 * the writer does not. That thread itself sends only a large result, which would delay the loop's
 * other clients, and the responses of a lone client, which would wait for the loop to wake.
 * Reader threads, of which there are many, send their results too.
 *
 * Short reads run on the loop (agent/request/read/pool_here.h). A statement that takes long to plan
 * takes its connection to a thread of planners.h. Socket events in the meantime are stored in
 * `away`.
 *
 * The loop takes its lock (agent/mysql/session/shared.h) for one connection at a time, and to check
 * their timeouts. Other threads need it only to add a client, to plan, and for shared_visit().
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_SERVE_H
#define DROVER_AGENT_MYSQL_WIRE_SERVE_H

#include "agent/mysql/wire/server_state.h"

extern const struct session_client serve_client;

/* *l must be all zero. After a failure the process should end. */
int serve_init(struct mysql_loop *l, struct mysql_server *s, struct err *e);
int serve_start(struct mysql_loop *l, struct err *e);
/* Waits for the loop's threads to end. Set server.stop first. */
void serve_join(struct mysql_loop *l);
void serve_wake(void *loop); /* any thread */
/* Ends the session's connection, whichever thread has it. The caller holds its loop's lock. */
void serve_kill(struct mysql_session *session);

#endif

/* Accepts new clients, up to mysql_connections; others get error 1040. A client goes to the event
 * loop with the fewest connections, and stays there.
 *
 * Threads: the server's main thread.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_ACCEPT_H
#define DROVER_AGENT_MYSQL_WIRE_ACCEPT_H

#include "agent/mysql/wire/server_state.h"

/* Accepts one, if any is waiting. false: descriptors or memory are lacking; try again later. */
bool accept_client(struct mysql_server *s, int listener);

#endif

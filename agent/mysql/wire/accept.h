/* Accepts new clients, up to mysql_connections; others get error 1040. */
#ifndef DROVER_AGENT_MYSQL_WIRE_ACCEPT_H
#define DROVER_AGENT_MYSQL_WIRE_ACCEPT_H

#include "agent/mysql/wire/server_state.h"

/* false: no client is waiting. Otherwise *ret_conn has been greeted, or is NULL if it was refused.
 */
bool accept_client(struct mysql_server *s, struct mysql_conn **ret_conn);
/* After a time without a free descriptor. */
void accept_listen_again(struct mysql_server *s);

#endif

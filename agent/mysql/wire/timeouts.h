/* How long a client may take to log in, to send a packet and to read a result, and may stay idle.
 *
 * Threads: the one that owns the connection.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_TIMEOUTS_H
#define DROVER_AGENT_MYSQL_WIRE_TIMEOUTS_H

#include "agent/mysql/wire/conn.h"

/* Returns the reason to close the connection, or NULL. */
const char *timeouts_exceeded(const struct mysql_conn *c, uint64_t now_ms);
/* Call it when net_write_timeout may have changed. */
void timeouts_update_socket(struct mysql_conn *c);

#endif

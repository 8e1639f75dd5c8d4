/* Decodes a client's packets, and passes each to the login or, as a command, to the session. */
#ifndef DROVER_AGENT_MYSQL_WIRE_COMMAND_H
#define DROVER_AGENT_MYSQL_WIRE_COMMAND_H

#include "agent/mysql/wire/conn.h"

/* Handles the packet that conn_read() has returned. */
void command_take(struct mysql_conn *c);
/* Reports an error of conn_read(), and closes the connection. */
void command_refuse(struct mysql_conn *c, int why);
/* session_client.repeat_command */
void command_repeat(struct mysql_session *s);

#endif

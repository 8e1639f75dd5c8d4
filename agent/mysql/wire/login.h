/* The greeting, the login and COM_CHANGE_USER. A login that fails closes the connection. */
#ifndef DROVER_AGENT_MYSQL_WIRE_LOGIN_H
#define DROVER_AGENT_MYSQL_WIRE_LOGIN_H

#include "agent/mysql/wire/conn.h"

void login_greet(struct mysql_conn *c);
void login_packet(struct mysql_conn *c, struct slice payload);
void login_change_user(struct mysql_conn *c, struct slice payload);
/* Sets the session's variables as at a login: the global values, and the client's character set. */
void login_variables(struct mysql_conn *c);
/* session_client.variables_changed */
void login_choose_charsets(struct mysql_session *s);

#endif

/* The greeting, the login and COM_CHANGE_USER. A login that fails closes the connection. */
#ifndef DROVER_AGENT_MYSQL_WIRE_LOGIN_H
#define DROVER_AGENT_MYSQL_WIRE_LOGIN_H

#include "agent/mysql/wire/conn.h"
#include "agent/mysql/wire/ticket.h"

void login_greet(struct mysql_conn *c);
void login_packet(struct mysql_conn *c, struct slice payload);
void login_change_user(struct mysql_conn *c, struct slice payload);
/* false: the connection needs TLS, and has been sent that error. */
bool login_check_transport(struct mysql_conn *c);
/* Fills in all but until_s. */
void login_describe(const struct mysql_conn *c, struct ticket *ret_ticket);
/* Sends no response. false: the same password would not log in to that account any more. */
bool login_with_ticket(struct mysql_conn *c, const struct ticket *t);
/* Sets the session's variables as at a login: the global values, and the client's character set. */
void login_variables(struct mysql_conn *c);
/* session_client.variables_changed */
void login_choose_charsets(struct mysql_session *s);

#endif

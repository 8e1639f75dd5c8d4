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
/* The same for a proxy's connection that would take one of those reserved for other clients. */
bool login_check_proxy_limit(struct mysql_conn *c);
/* Whether the proxy should offer TLS, because some account's clients send their password only over
 * TLS (RELAY_OFFER_TLS). */
bool login_needs_proxy_tls(const struct mysql_conn *c);
/* Takes what a RELAY_PACKET says about the client's TLS. `role`: of the proxy's key. */
void login_take_proxy_tls(struct mysql_conn *c, const struct relay_message *m, enum link_role role);
/* Continues after another node's greeting. `in_login`: that node has also sent the client a step of
 * the login (RELAY_IN_LOGIN). */
void login_resume(struct mysql_conn *c, const struct ticket *t, bool in_login);
/* Fills in all but until_s. */
void login_describe(const struct mysql_conn *c, struct ticket *ret_ticket);
/* Sends no response. false: the same password would not log in to that account any more. */
bool login_with_ticket(struct mysql_conn *c, const struct ticket *t);
/* Sets the session's variables as at a login: the global values, and the client's character set. */
void login_variables(struct mysql_conn *c);
/* Chooses the character sets again after a SET; the callback `variables_changed` of client.h. */
void login_choose_charsets(struct mysql_session *s);

#endif

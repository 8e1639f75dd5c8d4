/* The node's side of a connection from `drover proxy` (common/proto/relay.h). It carries one
 * session at a time.
 *
 * The proxy proves the key of some user, but that gives its clients no rights: each logs in with a
 * password or a ticket (ticket.h), and none counts as local. A message that breaks the protocol
 * drops the connection.
 *
 * Below FEATURE_PROXY, and while no user has a password, sessions get no ticket and are pinned:
 * they cannot move to another node.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_PROXIED_H
#define DROVER_AGENT_MYSQL_WIRE_PROXIED_H

#include "agent/mysql/wire/conn.h"

/* Takes the first packet of a login. false: it is not from a proxy. */
bool proxied_hello(struct mysql_conn *c, struct slice payload);

/* The rest are for a connection with c->proxied. */

/* Call it before conn_free(). */
void proxied_free(struct mysql_conn *c);
/* Takes the message in c->relay. false: it only announces a packet of the client. */
bool proxied_take(struct mysql_conn *c);
/* Call it before that packet is taken. */
void proxied_note_packet(struct mysql_conn *c);
/* Call it before each write to the socket: appends the message that is due, if any. */
void proxied_report(struct mysql_conn *c);
void proxied_request_file(struct mysql_conn *c);
/* Call it now and then while the session is idle. true: there is a new ticket to write. */
bool proxied_renew(struct mysql_conn *c);
/* The same, but more often. true: the proxy is to be told that the transaction is lost or has
 * expired. */
bool proxied_report_loss(struct mysql_conn *c);

#endif

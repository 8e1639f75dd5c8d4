/* Starts and stops libmicrohttpd's daemon, and replaces its certificate when the files change.
 *
 * A running daemon cannot change its certificate, so a new daemon gets the new connections. The
 * old one keeps serving those that it has, and stops when the last of them closes.
 *
 * No daemon listens: direct.c accepts the connections and hands over those that it does not serve
 * itself. A daemon that listens has to be told to stop accepting, and with epoll that call races
 * with its threads and can abort the process.
 */
#ifndef DROVER_AGENT_HTTP_DAEMON_H
#define DROVER_AGENT_HTTP_DAEMON_H

#include "agent/http/exchange.h"

int http_daemon_start(struct http_server *s, struct err *e);
/* Called regularly: loads a certificate that has changed. */
void http_daemon_look(struct http_server *s);
/* Closes all connections. None may be suspended or being added. */
void http_daemon_stop(struct http_server *s);
/* Gives a connection to the newest daemon, whose thread may close it at once. false: its
 * descriptor is closed. Any thread may call it. */
bool http_daemon_add(struct http_conn *c);

/* Starts a daemon that gets no connections, to test the key and certificate. */
int http_daemon_check(struct http_server *s, struct err *e);

#endif

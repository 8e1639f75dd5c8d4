/* Starts and stops libmicrohttpd's daemon, and replaces its certificate when the files change.
 *
 * A running daemon cannot change its certificate, so a new daemon takes over the listening socket.
 * The old one keeps serving its open connections and stops when the last of them closes.
 *
 * Without TLS the daemon does not listen: direct.c accepts the connections and hands over those
 * that it does not serve itself.
 */
#ifndef DROVER_AGENT_HTTP_DAEMON_H
#define DROVER_AGENT_HTTP_DAEMON_H

#include "agent/http/exchange.h"

int http_daemon_start(struct http_server *s, struct err *e);
/* Called regularly: loads a certificate that has changed. */
void http_daemon_look(struct http_server *s);
/* http_daemon_quiesce() stops accepting connections. http_daemon_stop() closes all connections;
 * none may be suspended then. */
void http_daemon_quiesce(struct http_server *s);
void http_daemon_stop(struct http_server *s);
struct http_server *http_daemon_server(const struct http_daemon *d);
/* Takes over a connection that another thread has accepted. false: it is closed. */
bool http_daemon_add(struct http_server *s, int fd);

/* Starts a daemon on a socket that no client can reach, to test the key and certificate. */
int http_daemon_check(struct http_server *s, struct err *e);

#endif

/* The HTTP API of a node (drover-http(7)): SQL, logins, health, metrics and the change feed.
 *
 * libmicrohttpd's threads read requests and write answers; over plain HTTP, those of direct.c do it
 * for SQL. Slow work (SQL, password checks) is handed to other threads, and the connection is
 * suspended until the answer is there, so that no thread waits.
 *
 * These are bounded, and each bound logs at most one line per second when it is hit: connections
 * (http_connections in agent.ini), the size of a body (request_mb), bodies and answers in memory
 * together (HTTP_HELD_BYTES_MAX), the time to send a whole request and the time to fetch its
 * answer, however slowly bytes trickle.
 */
#ifndef DROVER_AGENT_HTTP_SERVER_H
#define DROVER_AGENT_HTTP_SERVER_H

#include "common/config/conf.h"

#define HTTP_HELD_BYTES_MAX (256u << 20)
#define HTTP_REQUEST_MS 30000 /* from the last answer, or the first byte, to a whole request */
#define HTTP_ANSWER_MS 120000 /* to fetch an answer */

struct service;
struct http_server;

/* Listens on conf->http. Uses TLS if the files http.crt and http.key exist beside agent.ini.
 * Otherwise, beyond loopback and without `insecure`, it uses the node's certificate. */
int http_server_new(struct http_server **ret_server, struct service *service,
		    const struct agent_conf *conf, struct err *e);
/* Call before the node stops. Accepts NULL. */
void http_server_stop(struct http_server *s);

/* Fails as http_server_new would, without using the port. The process should end afterwards. */
int http_server_check(const struct agent_conf *conf, struct err *e);

#endif

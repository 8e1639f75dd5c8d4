/* The MySQL server: serves clients of the MySQL protocol on any node (drover-mysql(7)).
 *
 * Its main thread accepts clients, gives each to one of conf->mysql_loops event loops (serve.h),
 * and does the periodic work for locks, temporary tables and certificates. A loop reads packets,
 * translates SQL (plan.h) and passes it to the node (agent/request/base/local_api.h); requests that
 * need the leader are forwarded to it over common/client.
 *
 * Bounds: the number of connections, the size of a packet, the time for a login, a packet and a
 * result, and the bytes of answers that clients have not fetched. A client that exceeds one is
 * disconnected, with the reason where the protocol allows it.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_SERVER_H
#define DROVER_AGENT_MYSQL_WIRE_SERVER_H

#include "agent/mysql/wire/auth.h"
#include "common/config/conf.h"

struct service;
struct mysql_server;

struct mysql_options {
	struct service *service;
	const struct agent_conf *conf;
	struct auth_users users; /* find NULL: there are no users */
};

/* Listens on conf->mysql and conf->mysql_socket, and serves clients. */
int mysql_server_new(struct mysql_server **ret_server, const struct mysql_options *o,
		     struct err *e);
/* Call it before the node stops: waits up to 5 s for proxies to move their sessions, closes the
 * connections, gives the sessions a second to roll their transactions back and to give up their
 * locks, and ends the threads. Requests in progress get no answer, and the memory is not freed,
 * since the process ends. NULL is fine. */
void mysql_server_stop(struct mysql_server *s);

/* Fails as mysql_server_new would, without using the port. The process should end afterwards. */
int mysql_server_check(const struct agent_conf *conf, struct err *e);

#endif

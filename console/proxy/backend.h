/* A connection to a node's MySQL port, and how it is made.
 *
 * With TLS the node must present the very certificate that it has reported over its authenticated
 * RPC link. That also covers a mysql.crt from another authority. Nodes up to 0.3.0 report none, and
 * need a node's certificate from the cluster's authority.
 *
 * Threads: backend_dial() waits, so it runs on a thread of its own.
 */
#ifndef DROVER_CONSOLE_PROXY_BACKEND_H
#define DROVER_CONSOLE_PROXY_BACKEND_H

#include "console/proxy/decode.h"
#include "console/proxy/endpoint.h"
#include "console/proxy/watch.h"

#define BACKEND_DIAL_MS 3000
#define BACKEND_PACKET_BYTES_MAX 1024 /* of a greeting, a hello, or the response to a login */

struct backend {
	struct endpoint endpoint;
	uint32_t node;
	bool legacy;   /* the node runs release 0.3.0 or older */
	bool loopback; /* the node sees a connection from its own machine */
	struct buf in; /* legacy: packets of the login, beginning with the greeting */
	struct splitter splitter;
	bool released; /* messages up to the next RELAY_READY concern an earlier session */

	struct backend *next; /* among the node's spare connections */
	uint64_t spare_ms;    /* when it became a spare connection */
};

/* Returns a connection that is ready for a session; a legacy one, for the client's login.
 * ERR_REFUSED: the node does not accept it, or cannot be trusted; ERR_UNREACHABLE; ERR_NOMEM. */
int backend_dial(const struct watch_node *node, const struct cluster_conf *conf,
		 const uint8_t *secret, struct backend **ret_backend, struct err *e);
void backend_free(struct backend *b);
void backend_send(struct backend *b, const struct relay_message *m);

#endif

/* Relays a client to a node of release 0.3.0 or older. Such a session ends with its node.
 *
 * That node takes the proxy for an ordinary client. On loopback it may admit any name that has no
 * account, as an admin (anonymous_loopback). So before each login there, the proxy tries the same
 * name with a wrong password on another connection, and goes on only if that is denied.
 *
 * Threads: the event loop.
 */
#ifndef DROVER_CONSOLE_PROXY_PASSTHROUGH_H
#define DROVER_CONSOLE_PROXY_PASSTHROUGH_H

#include "console/proxy/client.h"
#include "console/proxy/nodes.h"

/* All zero at first. */
struct passthrough {
	bool greeted;
	bool introduced; /* the login packet has been passed on */
	bool logged_in;
	bool clients_turn; /* during the login, each side waits for the other */
	bool in_file;	   /* a next packet with the number 0 continues a file, and is no command */
	struct backend *probe;
};

/* Does a bounded amount of work. true: there may be more. At the end the client is `closing`. */
bool passthrough_step(struct passthrough *t, struct proxy_client *c, struct backend *b,
		      struct proxy_nodes *nodes);
void passthrough_done(struct passthrough *t);

#endif

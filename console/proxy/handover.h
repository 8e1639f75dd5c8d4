/* Replaces a running proxy by a new process without refusing a connection.
 *
 * On HANDOVER_SIGNAL the proxy starts its program again, by the same path and with the same
 * arguments. The successor inherits the listening sockets, so they are never closed. It accepts no
 * client before it is ready, and the predecessor accepts clients until then.
 * A successor that fails, exits or takes longer than HANDOVER_MS therefore changes nothing.
 *
 * The predecessor then passes its clients on (transfer.h), or drains if the successor declines.
 *
 * The successor is not a child of its predecessor, because systemd notices the death only of its
 * own children.
 *
 * A result is one datagram: a 32-bit process id, or 0 and an error message. After an id, a byte is
 * 1 if that process takes connections; release 0.4.0 sends 0. The successor sends it to its
 * predecessor, which sends it to an abstract socket named after the signal's sender. Later releases
 * must keep this format.
 *
 * Threads: the main one.
 */
#ifndef DROVER_CONSOLE_PROXY_HANDOVER_H
#define DROVER_CONSOLE_PROXY_HANDOVER_H

#include "console/proxy/listeners.h"
#include "console/proxy/transfer.h"

#include <signal.h>

#define HANDOVER_SIGNAL SIGUSR2
#define HANDOVER_MS 15000

struct successor {
	pid_t pid; /* 0: there is none */
	bool takes_connections;
};

/* Gives the process the name by which handover_request() recognises a proxy; the signal must be
 * blocked. Returns whether it is a successor. */
bool handover_init(void);
/* A successor reports that it is ready (NULL), or why not. */
void handover_report(const struct proxy_transfer *t, const struct err *failure);

/* Returns when a successor is ready. After a failure there is none. */
int handover_start(const struct listeners *l, const struct proxy_transfer *t,
		   struct successor *ret_successor, struct err *e);
/* Tells the signal's sender, if it waits for that. `failure` counts if `successor` is 0. */
void handover_respond(pid_t sender, pid_t successor, const struct err *failure);

/* Signals a proxy and waits for the result. ERR_NOT_FOUND: the process is not a proxy. */
int handover_request(pid_t proxy, pid_t *ret_successor, struct err *e);

#endif

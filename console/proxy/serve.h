/* The proxy's event loop: accepts MySQL clients and relays their sessions to the nodes.
 *
 * Threads: serve_run() uses the calling one; serve_drain() and serve_pass_on() are for one other.
 */
#ifndef DROVER_CONSOLE_PROXY_SERVE_H
#define DROVER_CONSOLE_PROXY_SERVE_H

#include "console/proxy/counters.h"
#include "console/proxy/transfer.h"
#include "console/proxy/watch.h"

#define SERVE_LISTENERS_MAX 8

struct serve;

/* The pointers must stay valid until the process ends. */
struct serve_options {
	const struct cluster_conf *conf;
	bool replays; /* run transactions again that are lost with their node (replay.h) */
	struct proxy_watch *watch;
	struct proxy_counters *counters;
	struct proxy_transfer *transfer;
	uint32_t drain_ms;
	int listeners[SERVE_LISTENERS_MAX]; /* listening and non-blocking; the loop closes them */
	unsigned listeners_n;
};

int serve_new(struct serve **ret_serve, const struct serve_options *o, struct err *e);
/* Returns when a drain is complete. The process should then end. */
void serve_run(struct serve *s);
/* Stops accepting clients, and gives the connected ones drain_ms to leave. A connection outside a
 * transaction is closed earlier: once it has been idle for a while, or between two commands in the
 * second half of that time. */
void serve_drain(struct serve *s);
/* The same for clients with TLS. The others are served until they can be passed to a successor
 * (transfer.h), however long that takes, unless the queue is closed or serve_drain() is called. */
void serve_pass_on(struct serve *s);

#endif

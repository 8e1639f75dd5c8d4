/* The proxy's HTTP port: /metrics for Prometheus, and /health, which is 200 while some node can
 * serve clients and 503 otherwise. It has neither TLS nor authentication.
 *
 * Threads: its own, until the process ends.
 */
#ifndef DROVER_CONSOLE_PROXY_METRICS_H
#define DROVER_CONSOLE_PROXY_METRICS_H

#include "console/proxy/counters.h"
#include "console/proxy/watch.h"

/* Takes the listener, which must be non-blocking. Once c->draining is set, the listener is closed
 * but not shut down, since a successor may share it. */
int proxy_metrics_start(int listener, struct proxy_watch *w, const struct proxy_counters *c,
			struct err *e);

#endif

/* The proxies in `drover status`, from the newest report that any node has of each process.
 *
 * A proxy that has stopped reporting is "silent" for as long as the nodes remember it, unless it
 * was stopped, was draining, or has been started again. Proxies do not affect the cluster's health.
 *
 * Threads: no state.
 */
#ifndef DROVER_CONSOLE_CLUSTER_STATUS_PROXIES_H
#define DROVER_CONSOLE_CLUSTER_STATUS_PROXIES_H

#include "console/cluster/cluster.h"

/* A new array, sorted by name, host and address. Each report (agent/request/report/proxies.h) has a
 * "state": "up", "draining" or "silent". */
json_t *status_proxies_json(const struct cluster_view *view);
/* These print nothing if there are no proxies. */
void status_proxies_print(const struct cluster_view *view, FILE *f, bool color, const char *eol);
void status_proxies_warn(const struct cluster_view *view, FILE *f, bool color, const char *eol);

#endif

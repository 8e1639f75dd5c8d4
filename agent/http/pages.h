/* Health and metrics. */
#ifndef DROVER_AGENT_HTTP_PAGES_H
#define DROVER_AGENT_HTTP_PAGES_H

#include "agent/http/exchange.h"

void http_health(struct exchange *x);
void http_serving(struct exchange *x);
void http_alive(struct exchange *x);
void http_healthcheck(struct exchange *x);
void http_cluster_health(struct exchange *x);
void http_metrics(struct exchange *x);
/* A metrics_source. */
void http_metrics_put(void *server, struct buf *b);
void http_measure(struct http_server *s, const struct exchange *x);

#endif

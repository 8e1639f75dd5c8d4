/* The result of the last comparison of the nodes' data (agent/node/comparison.h), and how a node
 * reports it. It is the row `comparison` of group 0's table `secrets`:
 *
 *	{"at_us":…, "took_ms":…, "complete_us":…, "missing":["n2"], "diverged":{"n3":
 *	 {"id":3, "namespace":"shop", "namespaces":1, "damaged":false, "outvoted":true}}}
 *
 * complete_us is the last time that no member was missing. A node is outvoted if a majority of the
 * voters has no finding. It has then isolated its copy by itself (agent/repair/crosscheck.h), so
 * only the other differences are reported from here.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_COMPARISON_RESULT_H
#define DROVER_AGENT_REQUEST_REPORT_COMPARISON_RESULT_H

#include "common/buf.h"

#include <jansson.h>

struct service;

/* The configured interval; 0: off. */
uint64_t comparison_result_every_ms(const struct service *svc);
/* A new copy, with "every_ms" added. The times are 0 before the first comparison. */
json_t *comparison_result_get(struct service *svc);
/* On the leader of group 0. Does not wait; a failure is logged, and the old result stays. */
void comparison_result_put(struct service *svc, json_t *take_result);
/* Updates this node's problems. */
void comparison_result_report(struct service *svc);
void comparison_result_metrics(struct service *svc, struct buf *b);

#endif

/* The recent statuses of this node and of the members that it polls, for consoles that are opened
 * after an incident. The history is in memory only; that of a dead node survives on the others.
 *
 * A sample covers a period. As samples age, neighbours are merged: rates are averaged, and the
 * status with the worse latency or lag stays. Samples are never merged across a gap, or across a
 * change of process, role, term, link state, fault or problem.
 *
 * Bounds: STATUS_HISTORY_BYTES_MAX, shared equally by the nodes. A node that exceeds its share gets
 * a coarser history, and as a last resort loses its oldest samples.
 *
 * Threads: any. Times are monotonic.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_STATUS_HISTORY_H
#define DROVER_AGENT_REQUEST_BASE_STATUS_HISTORY_H

#include "common/buf.h"

#include <jansson.h>

#define STATUS_HISTORY_BYTES_MAX (8u << 20)
#define STATUS_HISTORY_MS (24 * 3600 * 1000u)
/* A sample covers at most its age divided by this. */
#define STATUS_HISTORY_DETAIL 120

struct status_history;

struct status_history *status_history_new(void); /* NULL: no memory */
void status_history_free(struct status_history *h);

/* The status is lost if there is no memory. */
void status_history_add(struct status_history *h, json_t *status, uint64_t now_ms);

/* Appends the node's samples of the last span_ms as a JSON array, oldest first, merged further if
 * `detail` is lower:
 * [{"age_ms":…,"for_ms":…,"writes_per_s":…,"reads_per_s":…,"sent_bytes":…,"received_bytes":…,"status":{…}}]
 */
void status_history_put(struct status_history *h, uint32_t node, uint64_t span_ms, uint32_t detail,
			uint64_t now_ms, struct buf *b);

#endif

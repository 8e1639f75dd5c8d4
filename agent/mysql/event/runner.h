/* Runs one occurrence of an event: claims it, executes the body in a session without a client, and
 * records the outcome. Results are discarded, and an open transaction is rolled back.
 *
 * The session has the privileges that the definer has after the claim, and is ended like others
 * when they are reduced. The run renews its claim every RUNNER_BEAT_MS. After RUNNER_SILENT_MS
 * without success it sends no further statement, because the next run may then begin elsewhere.
 *
 * A runner shares no caches or global variables with the node's other sessions.
 *
 * Threads: each run has its own. These functions are for the scheduler's.
 */
#ifndef DROVER_AGENT_MYSQL_EVENT_RUNNER_H
#define DROVER_AGENT_MYSQL_EVENT_RUNNER_H

#include "agent/request/base/service.h"
#include "common/mysql/schema/event.h"

#define RUNNER_BEAT_MS 2000
#define RUNNER_SILENT_MS 12000

/* What the runners of a node share. */
struct runners {
	struct service *service;
	sem_t wake; /* posted when a run has ended */
	atomic_bool interrupt;
	atomic_uint busy_n; /* threads, including the scheduler's */
	_Atomic uint64_t runs, failures;
};

struct runner;

/* NULL: no memory. It lives as long as the process. */
struct runner *runner_new(struct runners *all);
/* The runner must be idle. `row` is the event's, from CLUSTER EVENT LIST. All is copied. */
int runner_start(struct runner *r, const json_t *row, const struct event *event,
		 int64_t occurrence_s, struct err *e);
/* The row that it was started with; NULL: it is idle, or NULL itself. */
const json_t *runner_row(const struct runner *r);

#endif

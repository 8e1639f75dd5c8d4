/* A worker's connection to the coordinator of its load test (coordinator.h).
 *
 * It lets all workers begin a phase together, and shows people how the test goes while it runs. It
 * is not needed for the result, which every worker writes to its own file as well: a worker that
 * loses the coordinator goes on, and the connection is made again in the background.
 *
 *   join_new                     at the start
 *   join_begin(POPULATE)         when everything is prepared; returns when all begin
 *   join_interval                after each interval
 *   join_begin(MIXED)            all tables are filled when this returns
 *   join_interval …
 *   join_stage                   before and after each stage, if there are stages
 *   join_finish                  with the whole result
 *   join_free
 *
 * Threads: all functions may be called from any thread, each but join_interval from one at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_JOIN_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_JOIN_H

#include "console/testing/load/result/result.h"

enum join_phase { JOIN_POPULATE, JOIN_MIXED };

struct worker_join_options {
	const char *address;   /* of the coordinator: host:port */
	const char *worker;    /* "worker-1" */
	bool (*stopped)(void); /* asked while waiting, as cli_interrupted; may be NULL */
};

struct join;

/* Does not wait for the coordinator. ERR_INVALID: the address or name has not the right form. */
int join_new(struct join **ret_join, const struct worker_join_options *o, struct err *e);
/* Drops what has not been sent yet. NULL is fine. */
void join_free(struct join *j);

/* Says that this worker is ready, and waits until all are. Returns at once if they have begun
 * already, as after a restart. ERR_REFUSED: this worker does not belong to the test; end.
 * ERR_CLOSED: `stopped` returned true. ERR_UNREACHABLE: for timeout_ms there was no coordinator,
 * the text says why; begin alone. The coordinator itself decides how long to wait for other
 * workers. */
int join_begin(struct join *j, enum join_phase phase, uint32_t timeout_ms, struct err *e);

/* Reports what happened since the report before, and its latencies in microseconds. Never waits.
 * Without a connection a bounded number of reports is kept; later ones are dropped. */
void join_interval(struct join *j, enum join_phase phase, const struct result_interval *i,
		   const struct hist *latency);

/* Hands over what this worker has measured in a stage of this rate (NULL before its first), and
 * waits for the other workers. Returns the stages that all have completed, not yet judged, and the
 * number of workers that are left. Errors as of join_begin. */
int join_stage(struct join *j, double rate, const struct result_phase *measured,
	       struct result_stages *stages, uint32_t *ret_workers, struct err *e);

/* Hands over the result and waits until the coordinator has it; without a connection only for a
 * moment if `stopped` returns true. ERR_UNREACHABLE, ERR_REFUSED, ERR_NOMEM. */
int join_finish(struct join *j, const struct result *r, uint32_t timeout_ms, struct err *e);

#endif

/* Runs a write on a namespace's writer so that it can still be undone. Single requests, steps of
 * transactions, writes that are offloaded and offline writes all do it this way.
 *
 * The caller points the capture at its records. After a successful attempt it releases the
 * savepoint, if run.began; otherwise it calls attempt_undo(). Then it calls run_done().
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_RUN_ATTEMPT_H
#define DROVER_AGENT_STORE_RUN_ATTEMPT_H

#include "agent/store/run/run.h"

struct run attempt_of(struct namespace *ns, struct store_request *r);
/* run_request(), attempt_check() and capture_check(). Returns the request's status. */
int attempt_run(struct run *run);
/* Does the checks that can still fail in a request whose statements succeeded. */
int attempt_check(struct run *run, struct err *e);

/* Undoes a request and cuts its records off. `payload` is the part of the current entry that
 * precedes it. Fails only when this connection can no longer be used. */
int attempt_undo(struct run *run, struct slice payload, struct err *e);
/* The time limit of a write outside of transactions. */
uint32_t attempt_ms_max(const struct store_options *o, const struct sql_request *q);
/* Whether a request that has overflowed an entry may be executed again in parts (large_write.h). */
bool attempt_may_be_large(const struct namespace *ns, const struct store_request *r);

#endif

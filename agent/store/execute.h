/* Executes a batch of requests on the leader, captures the changed rows and encodes them.
 *
 * Each request is atomic. It runs under one savepoint; if it fails, SQLite rolls back to the
 * savepoint and the request's records are cut off. If SQLite itself has rolled back the whole
 * transaction, everything that was in it is applied again from memory (namespace_replay), and the
 * batch continues without the request that failed.
 *
 * Steps of transactions over several requests come in the same batches (steps.h). Steps that read a
 * snapshot run first, then requests that may become part of the entry, then steps that write, so
 * that one of their transactions can keep its writes in SQLite until its next step.
 *
 * A request that needs a page from the disk is undone and runs again after the others, so that the
 * reads of a batch overlap (sqlite/prefetch.h). None of them has been answered, so any order is
 * valid.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_EXECUTE_H
#define DROVER_AGENT_STORE_EXECUTE_H

#include "agent/store/run/attempt.h"
#include "agent/store/store.h"

struct batch {
	struct namespace *ns;
	struct buf *payload;
	struct buf answer; /* scratch */
	uint64_t now_us;
	uint32_t ordinal; /* of the next transaction in the entry */
	bool closed; /* it has an online schema change or a large request, and takes nothing else */
};

int execute_batch(struct namespace *ns, struct store_request *const *requests, size_t n,
		  uint64_t now_us, struct buf *payload, struct err *e);

/* Begins a transaction in the entry, with the request's sequence number or another. */
void execute_begin(struct batch *b, struct run *run);
void execute_begin_as(struct batch *b, struct run *run, uint64_t sequence);
/* Does everything that can still fail in a request whose statements succeeded. */
int execute_conclude(struct batch *b, struct run *run, struct err *e);
/* Keeps the request: it is answered as part of the entry. An error leaves the namespace broken. */
int execute_keep(struct batch *b, struct run *run, struct err *e);
/* The status of a request that failed for lack of space. ERR_BUSY: it would have fitted without the
 * requests before it, or is to be logged in parts. */
int execute_refuse_full(struct batch *b, struct run *run);
/* Makes the next try log the request in parts, if that is possible and not yet the case. */
bool execute_defer_as_large(struct batch *b, struct store_request *r);
/* Call these before and after executing a request in parts. If it has needed several, the payload
 * is then part 0, and the store has all parts. */
int execute_begin_parts(struct batch *b, struct err *e);
int execute_conclude_parts(struct batch *b, struct err *e);
/* The part of the entry that precedes this request. */
struct slice execute_before(const struct batch *b, const struct run *run);

#endif

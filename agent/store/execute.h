/* Executes a batch of requests on the leader, captures the changed rows and encodes them.
 *
 * Each request is atomic. It runs under one savepoint; if it fails, SQLite rolls back to the
 * savepoint and the request's records are cut off. If SQLite itself has rolled back the whole
 * transaction, everything that was in it is applied again from memory (namespace_replay), and the
 * batch continues without the request that failed.
 *
 * Steps of transactions over several requests come in the same batches (steps.h). Steps that read a
 * snapshot run first, then requests that may become part of the entry, then steps that write, so
 * that one of their transactions can stay live.
 *
 * A request that needs a page from the disk is undone and runs again after the others, so that the
 * reads of a batch overlap (sqlite/prefetch.h). None of them has been answered, so any order is
 * valid.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_EXECUTE_H
#define DROVER_AGENT_STORE_EXECUTE_H

#include "agent/store/namespace.h"
#include "agent/store/store.h"

#define EXECUTE_ANSWER_MAX 4096 /* bytes of results remembered for a retry */

struct run;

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

/* The time limit of a write outside of transactions. */
uint32_t execute_ms_max(const struct store_options *o, const struct sql_request *q);
/* Whether a request that has overflowed an entry may be executed again in parts (large_write.h). */
bool execute_may_be_large(const struct namespace *ns, const struct store_request *r);

/* true: the request was answered from memory, or must not be executed any more. */
bool execute_seen_before(struct namespace *ns, struct store_request *r);
/* Replaces the content of *b by what a retry of the request is answered with. */
void execute_put_answer(const struct run *run, struct buf *b);

/* For commit.c: does everything that can still fail in a request whose statements succeeded. */
int execute_conclude(struct batch *b, struct run *run, struct err *e);
/* Keeps the request: it is answered as part of the entry. An error leaves the namespace broken. */
int execute_keep(struct batch *b, struct run *run, struct err *e);
/* The status of a request that failed for lack of space. ERR_BUSY: it would have fitted without the
 * requests before it. */
int execute_refuse_full(struct batch *b, struct run *run);
/* The part of the entry that precedes this request. */
struct slice execute_before(const struct batch *b, const struct run *run);

/* For steps.c: does the checks that can still fail in a request whose statements succeeded. */
int execute_check(struct run *run, struct err *e);
/* Undoes a request and cuts its records off. `payload` is the part of the current entry that
 * precedes it. Fails only when this connection can no longer be used. */
int execute_undo(struct namespace *ns, struct run *run, struct slice payload, struct err *e);

#endif

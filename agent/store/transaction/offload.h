/* Offloads long writes to another thread, so that they do not block other writes.
 *
 * If a request occupies the group's only writer for longer than store_options.busy_ms_max, it is
 * undone and run again by another thread on a private copy of the state (overlay.h), while other
 * requests write. Its changes come back as records and are committed like those of an open
 * transaction (transaction.h). It has seen one state, the one at its beginning.
 *
 * It takes effect when it comes back, provided that nothing it depends on has changed since
 * (history_affects). Otherwise it is run again with the tables that it reads and writes locked for
 * others. If that fails too, it runs on the writer, and all others wait.
 * Requests that cannot be offloaded go to the writer at once: schema changes, writes to full-text
 * and R-tree tables, and writes that do not fit into memory.
 *
 * A step of an open transaction is offloaded in the same way, on the current state plus what the
 * transaction has written. Its records become the transaction's.
 *
 * The store's thread begins the request, any other thread runs it (store_offload_run), and the
 * store's thread commits it. If the caller abandons the request, it calls store_offload_leave(),
 * and the request's transaction ends soon after.
 *
 * Threads: the store's, except for these two functions.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_OFFLOAD_H
#define DROVER_AGENT_STORE_TRANSACTION_OFFLOAD_H

#include "agent/store/transaction/transact.h"

/* The request has occupied the writer for too long and was undone: makes its next try run
 * offloaded. `first`: it is a step of a transaction that has neither read nor written before. */
void offload_want(struct store_request *r, bool first);
bool offload_is_wanted(const struct store_request *r); /* if so, it is not part of the batch */
bool offload_is_back(const struct store_request *r);
/* Whether the same request, sent earlier, is still running. Then this one waits for it
 * (ERR_LOCKED). */
bool offload_is_doing(const struct namespace *ns, struct store_request *r);
/* Begins those of the requests that are to be offloaded, including steps of transactions. An error
 * concerns the whole namespace. */
int offload_begin(struct namespace *ns, struct store_request *const *requests, size_t n,
		  struct err *e);
/* Takes a request back after its run and fills its results. *ret is the transaction that has its
 * records, or NULL if the request is answered already or needs another try. */
void offload_take(struct namespace *ns, struct store_request *r, struct transaction **ret);
/* The same for a step: its records are added to the transaction. A returned error concerns the
 * whole batch. */
int offload_take_step(struct transaction *t, struct store_request *r, struct err *e);
/* Call after the commit, or after a refusal because of others' changes; then the request is tried
 * once more. */
void offload_settle(struct namespace *ns, struct store_request *r);

/* Releases the transaction's reference. Call when the transaction has ended. */
void offload_end(struct offload *a);
bool offload_was_left(const struct offload *a);

/* Any thread: releases `offload`, once the request is answered or abandoned. */
void store_offload_leave(struct store_request *r);

/* Any thread but the store's: does the long part of the work, for at most left_ms, so that the
 * answer is in time. Then pass the request to store_execute() again. */
void store_offload_run(struct store_request *r, uint64_t left_ms);

#endif

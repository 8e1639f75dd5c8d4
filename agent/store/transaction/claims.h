/* The locks that a statement needs besides those on its changes, and waiting for locks.
 *
 * Before a statement runs, its finders (footprint.h) tell which rows it is going to use. They are
 * added to the request's write set, to be locked together with its changes:
 *
 *   - a locking read locks the rows that it returns, also against new children (parents.h);
 *   - from REPEATABLE READ on, a write shares the rows that its subqueries read;
 *   - both then also protect the absence of other rows (guards.h); so does the WHERE of an
 *     UPDATE or DELETE at SERIALIZABLE, or if one of its subqueries has no finder;
 *   - a write that fails or skips rows locks the rows that it matches, and its duplicates
 *     (duplicates.h); a failed step keeps these locks;
 *   - what has no finder, or a very expensive one, is locked by table.
 *
 * The writer connection shows no uncommitted rows of others, but a statement must wait for those
 * that concern it. Unless it has found its one row by a unique key, it is therefore tried with
 * those rows too (probe.h).
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_CLAIMS_H
#define DROVER_AGENT_STORE_TRANSACTION_CLAIMS_H

#include "agent/store/transaction/transact.h"

/* Runs a query or write by calling execute(). `params` are bound to it. ERR_LOCKED and ERR_CONFLICT
 * as in claims_refuse(). */
int claims_run(struct run *run, struct statement *st, struct rd params, run_step *execute,
	       struct err *e);
/* Call before a schema change. `tables` are those that it changes. */
int claims_define(struct run *run, struct slice sql, const struct statement_tables *tables,
		  struct err *e);

/* Checks that the locks of a write set are available. `t` is NULL outside of transactions. */
int claims_admit(struct namespace *ns, struct transaction *t, struct store_request *r,
		 const struct write_set *set, struct err *e);
/* The same for the table locks that a client has just made (schema/held.h). */
int claims_admit_table_locks(struct namespace *ns, uint64_t client, struct err *e);
/* Queues the request for a lock and returns ERR_LOCKED; or ERR_CONFLICT, for a deadlock. */
int claims_refuse(struct namespace *ns, struct transaction *t, struct store_request *r,
		  const struct lock_request *wanted, struct err *e);

/* Whether a request that got ERR_LOCKED should be tried again, now that
 * store_transactions_ended() has changed. Ask in the order of arrival. */
bool store_wait_is_over(struct store_request *r);
/* Gives up a request's place in the queue, if it has one. */
void store_wait_end(struct store *s, struct store_request *r);
/* Call after each attempt at a request: leaves the queue, unless it still has to wait. */
void claims_tried(struct store *s, struct store_request *r);

#endif

/* Locks the rows that make a write fail or skip a row, as InnoDB does.
 *
 * A client that is told of a duplicate relies on it until its transaction ends. So a row that
 * collides on the primary key is locked in shared mode. If it collides on a secondary unique key,
 * only its key values are locked. Outside of transactions the write only waits for these locks.
 *
 * SQLite does not say which row was in the way, so it is made to:
 *
 *   - An INSERT gets upsert clauses that call my_duplicate() (functions.h) and change nothing. If
 * it may skip rows, it runs in that form. If it has failed, it is repeated in that form and undone.
 *   - The planner writes such clauses into triggers.
 *   - An UPDATE is repeated as UPDATE OR REPLACE and undone. The keys that this uses are locked.
 *
 * Where that may have missed a row, or would take too many locks, the transaction keeps all keys of
 * the table instead: others can insert rows and change other columns, but not remove a key. That is
 * so for other triggers, ON CONFLICT IGNORE in a table's definition, an UPDATE IGNORE of several
 * rows, and the UPDATE of an upsert.
 *
 * A failed foreign key needs nothing more than the locks of the undone change (write_set.h).
 *
 * Threads: the store's, or the one that runs an offloaded write.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_DUPLICATES_H
#define DROVER_AGENT_STORE_TRANSACTION_DUPLICATES_H

#include "agent/store/footprint/footprint.h"
#include "agent/store/transaction/claims.h"

/* The search for one statement's duplicates. The caller fills the first four fields. */
struct duplicates {
	struct run *run;
	struct statement *st;
	struct rd params;
	struct write_set *set;	      /* the request's */
	bool reports;		      /* it has run in the form that calls my_duplicate() */
	bool found;		      /* my_duplicate() was called */
	bool stops;		      /* the first call ends the statement */
	const struct write_set *redo; /* changes of the repeated statement so far */
};

/* Runs the write by calling execute(), and adds the duplicates that it reports to the write set. */
int duplicates_execute(struct duplicates *d, run_step *execute, struct err *e);
/* Adds the others, after it has succeeded or `failed` with ERR_SQL. `targets_n`: the rows that an
 * UPDATE has matched, or UINT64_MAX. Errors come from the connection. */
int duplicates_find(struct duplicates *d, bool failed, uint64_t targets_n, struct err *e);

#endif

/* Guards protect the absence of rows, in place of gap locks.
 *
 * A guard is a finder (footprint.h) with its parameters and a checksum of the rows that it found.
 * Those rows are locked, so only a phantom can change the checksum.
 *
 *   - At COMMIT the guards whose tables have changed run again (validate.h), and a phantom ends the
 *     transaction. This alone is the guarantee.
 *   - To make that rare, a writer runs the guards of others, and waits if one finds its rows. A
 *     large or offloaded write skips this, and any other runs only a limited number of guards.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_GUARDS_H
#define DROVER_AGENT_STORE_TRANSACTION_GUARDS_H

#include "agent/store/footprint/footprint.h"
#include "agent/store/transaction/transact.h"

#define GUARDS_MAX 256 /* of a transaction */

struct guard {
	struct buf query; /* the text, then the parameters */
	size_t text_n;
	struct finder_keys keys;
	struct table_list tables; /* all that it reads */
	uint64_t sum;		  /* checksum of the lock names of the rows that it found */
	uint64_t stamp, records;  /* the history's stamp and the record count when it ran */
	bool timed;
	bool undone; /* some of those records were rolled back, so it cannot be repeated */
};

/* false: too many, too large, or no memory. */
bool guards_add(struct transaction *t, const struct footprint *of, const struct finder *f,
		struct rd params, uint64_t sum);
/* Frees all but the first `keep`. */
void guards_cut(struct transaction *t, uint32_t keep);
/* Takes the locks that stand for the guards from `first` on. Like a gap lock, a guard never waits:
 * it does without its lock on a table that another transaction holds exclusively. */
int guards_lock(struct transaction *t, uint32_t first, struct err *e);

/* Whether others have guards on tables that the request has inserted into. */
bool guards_concern(const struct run *run);
/* Call after a request's statements. Returns as claims_refuse() if it has made a phantom. */
int guards_admit(struct run *run, struct err *e);

bool guards_is_due(const struct transaction *t, const struct guard *g);
/* Reruns the guard's query on the writer's current state. ERR_CONFLICT: there is a phantom. */
int guards_check(struct transaction *t, const struct guard *g, struct err *e);

#endif

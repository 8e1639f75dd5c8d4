/* Checks a transaction's earlier reads against the newest state.
 *
 * The client's node sends the non-locking reads as a log: each query with a hash of its result. A
 * read or a guard is checked by running it again on the writer, with exactly those of the
 * transaction's records applied that it saw the first time. That is needed only if one of its
 * tables has changed. What cannot be repeated, or not within VALIDATE_MS_MAX, counts as changed.
 *
 * Errors: ERR_CONFLICT must end the transaction. Others come from the connection, and may leave the
 * namespace broken.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_VALIDATE_H
#define DROVER_AGENT_STORE_TRANSACTION_VALIDATE_H

#include "agent/store/transaction/transact.h"

#define VALIDATE_MS_MAX 1000
/* A table name that stands for all views. Logged queries contain their text, not their names. */
#define VALIDATE_VIEWS table_hash("drover_views")

/* Rows that a step overwrites, and that others may have changed since the snapshot. */
struct suspects {
	struct suspect *rows;
	size_t n;
	bool by_table; /* each stands for any row of its table */
};

/* Takes the new entries of the read log from a step. */
int validate_take_reads(struct transaction *t, const struct sql_request *q, struct err *e);
/* The transaction has undone all but its first `records`. */
void validate_undo(struct transaction *t, uint64_t records);

/* Call before the write set is locked. In a native transaction, any suspect is a conflict. */
int validate_find_suspects(struct transaction *t, const struct write_set *set,
			   struct suspects *ret_suspects, struct err *e);
/* Call once the step's records are the transaction's. ERR_CONFLICT: it has read one of the rows. */
int validate_suspects(struct transaction *t, const struct suspects *s, struct err *e);
/* Checks the guards, and at SERIALIZABLE all reads. */
int validate_commit(struct transaction *t, struct err *e);

#endif

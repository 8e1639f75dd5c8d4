/* A non-locking read of an isolated transaction that has written or locked (SQL_NONLOCKING).
 *
 * At READ COMMITTED it runs on the writer. At the higher levels it does so if none of its tables
 * has changed since the snapshot, or if it finds by unique keys only rows that are unchanged or its
 * own. Otherwise, or if it is slow, the answer tells the client's node to read its snapshot, and
 * has the transaction's own rows if the query needs them.
 *
 * Own rows are sent whole and by primary key, so they replace whatever version the snapshot has.
 * Rows of a table that was redefined since, as by TRUNCATE, do not belong with the snapshot's: a
 * query that needs both fails with REASON_REDEFINED. A temporary table that is newer than the
 * snapshot has only the transaction's rows, so it is created there.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_NONLOCKING_H
#define DROVER_AGENT_STORE_TRANSACTION_NONLOCKING_H

#include "agent/store/transaction/transact.h"

/* Sets r->status. *ret_done is false if the step must run like a write, so that it can continue
 * offloaded. A returned error concerns the whole batch. */
int nonlocking_read(struct transaction *t, struct store_request *r, bool *ret_done, struct err *e);

/* Fills r's results (isolation_rows) with the definitions of temporary tables and, if `own`, the
 * rows of the records from `from` on. Errors are those of transact_resume(). */
int nonlocking_put_rows(struct transaction *t, uint64_t from, bool own, struct store_request *r,
			struct err *e);
bool nonlocking_has_written(const struct transaction *t, uint64_t table);

#endif

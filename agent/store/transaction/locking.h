/* SQL_LOCK: locks the rows that a step's queries return, as if the transaction had written them.
 *
 * For a query on one table with rowids, the query is run again for the rowids. If that is not
 * possible (joins, GROUP BY, tables without rowid …), all tables that the query reads are locked as
 * a whole; SQLite's bytecode for the query shows which they are.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_LOCKING_H
#define DROVER_AGENT_STORE_TRANSACTION_LOCKING_H

#include "agent/store/transaction/transact.h"

/* Runs on the writer, right after the request. ERR_LOCKED: another transaction holds some rows. */
int locking_take(struct transaction *t, const struct sql_request *q, struct err *e);

/* Call around the request: in between, my_unlocked(table, rowid) is 0 for rows that transactions
 * other than `t` hold. NULL: it is always 1, as on other connections. */
void locking_watch(struct transaction *t);

#endif

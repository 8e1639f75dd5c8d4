/* Lends the snapshots of open transactions to other threads (transaction.h).
 *
 * Until its first write a transaction only reads its snapshot, and other threads can do that
 * without the store's thread. A snapshot can be borrowed from its creation until the transaction
 * writes or ends. If a thread is reading it at that moment, this thread closes it when it has
 * finished.
 *
 * Threads: the store's; store_transaction_lends() and store_transaction_read() any.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_LEND_H
#define DROVER_AGENT_STORE_TRANSACTION_LEND_H

#include "agent/store/transaction/transact.h"

/* Offers t->view to other threads, starting with lend_return(). If there is no memory for that,
 * only the store uses it. */
void lend_begin(struct transaction *t);
/* Reserves the snapshot for the store's own read. false: another thread is reading it. */
bool lend_take(struct transaction *t);
void lend_return(struct transaction *t);
/* Ends the offer and returns the snapshot to the caller. NULL: the thread that is reading it will
 * close it. */
struct reader_view *lend_end(struct transaction *t);
/* When any thread last used the transaction; monotonic ms. */
uint64_t lend_used_ms(const struct transaction *t);
/* Waits until no thread is reading a snapshot. */
void lend_wait(struct store *s);

/* Any thread: whether this step only reads the snapshot of an open transaction, so that the store's
 * thread is not needed. */
bool store_transaction_lends(struct store *s, uint64_t ns, const struct sql_request *q);
/* Any thread: answers such a step as store_execute() would. false: the step needs store_execute(),
 * because it would write, the transaction has moved on, or ms_max (0: the limit of any statement)
 * was too short. */
bool store_transaction_read(struct store *s, uint64_t ns, struct store_request *r, uint32_t ms_max);

#endif

/* Decides whether a step's answer can be sent before the entries in progress are committed.
 *
 * Normally it can if none of them has touched what the step used. A counter that all clients update
 * would then get only one transaction for each round of consensus. But suppose that every
 * uncommitted change of the row came from a transaction that ran the very same request on it, and
 * got the same answer. Then that answer is right whichever of those entries are lost, and it is
 * sent early.
 *
 * The transaction's own version of the row does depend on them. Its later steps are therefore held
 * until they are committed, and the early answer has index 0, so that the client's node sends such
 * a step before it takes a snapshot.
 *
 * Threads: the store's. */
#ifndef DROVER_AGENT_STORE_TRANSACTION_EARLY_H
#define DROVER_AGENT_STORE_TRANSACTION_EARLY_H

#include "agent/store/transaction/transact.h"

/* Sets r->settled and r->early for a successful step, before its write set is locked. */
void early_decide(struct transaction *t, const struct write_set *set, struct store_request *r);
/* Call last for every step on the writer. */
void early_hold(const struct transaction *t, struct store_request *r);

#endif

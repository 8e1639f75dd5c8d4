/* Describes a store's open transactions and lock waits, as rows of system.transactions and
 * system.lock_waits.
 *
 * Rows never contain a client id, with which one could act as that client, but inspect_id() of it.
 * Only native clients have a user and a statement here; sessions know those of the others.
 * Statements may still contain passwords.
 *
 * Threads: the store's; inspect_id() any.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_INSPECT_H
#define DROVER_AGENT_STORE_TRANSACTION_INSPECT_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"
#include "agent/store/lock/waits.h"

#include <jansson.h>

#define INSPECT_BLOCKERS_MAX 32 /* listed for one waiter */

struct transaction;

/* A hash that is never 0, and small enough for every JSON parser. */
json_int_t inspect_id(uint64_t client);
/* The request's client id, or a substitute if it has none. */
uint64_t inspect_client(const struct store_request *r);
/* Records the request as the transaction's latest. */
void inspect_note(struct transaction *t, const struct store_request *r);
/* Adds REASON_BLOCKED and the blocker's id to the error, if the lock is not available. */
void inspect_name_blocker(struct locks *l, struct asker who, const struct lock_request *q,
			  struct err *e);

void inspect_transactions(struct store *s, json_t *rows);
/* The row of a request that is not part of a transaction. */
json_t *inspect_request(const struct store_request *r, uint64_t ns);
/* The row of a request that got ERR_LOCKED; NULL: it is no longer blocked. "waits" has an entry for
 * each blocker, or one without a blocker if the request is not in the lock queue. */
json_t *inspect_waiting(const struct store_request *r, uint64_t ns, uint64_t waited_ms);
/* Rolls back an interactive transaction. false: none has this id. */
bool inspect_kill(struct store *s, json_int_t id);

#endif

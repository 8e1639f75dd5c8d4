/* Fences a client: none of its requests can take effect in the namespace any more, whoever still
 * holds one. This lets a MySQL session leave a node that may be only frozen or cut off.
 *
 * A fence is a transaction without rows in the log. It repeats the client's last sequence number,
 * with SQL_FENCED added, and the response to that write. Every node therefore applies it like any
 * other, and run/retry.h then rejects the client's requests. A request with exactly that number
 * gets the stored response. The client's open transaction is rolled back.
 *
 * The fence's own result is a struct fence_result (common/proto/legacy_done.h). Its
 * `forgotten_until` is stored in place of a response, so fencing again gives the same result on
 * every node.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_FENCE_H
#define DROVER_AGENT_STORE_FENCE_H

#include "agent/store/execute.h"

/* For REQUEST_FENCE and REQUEST_FENCE_META. An error leaves the namespace broken. */
int fence_execute(struct batch *b, struct store_request *r, struct err *e);

#endif

/* Settles a queued transaction whose request the cluster has executed too, because the replica had
 * forwarded it and lost the response, or because its client has sent it to another node as well.
 *
 * It must not be applied again. But its client has the replica's response, and may have stored the
 * keys in it anywhere. So a forwarded write leaves a receipt, which names the rows that it has
 * inserted. The merge gives these rows the keys that the replica has generated, and lists each as
 * overwritten. A client that has turned to another node has the cluster's keys, so those stay.
 *
 * The transaction is listed as "executed" if its response cannot be made true in this way: a count
 * or a returned value differs, or a row needs another key but has no receipt, or has since been
 * changed or referred to.
 *
 * Bounds: one receipt for each client, for MERGE_LIFETIME_US, of up to RECEIPT_BYTES_MAX.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_EXECUTED_H
#define DROVER_AGENT_STORE_MERGE_EXECUTED_H

#include "agent/store/merge/resolve.h"

#define RECEIPT_BYTES_MAX (64u << 10)

bool executed_needs_receipt(const struct run *run);
/* `inserted` has the table and the versions_key() of each inserted row that has a key. */
int executed_put_receipt(struct run *run, struct slice inserted, struct err *e);

/* Whether this stored response says that the request was never executed, and now cannot be: a
 * client asked for its outcome first (common/proto/outcome.h). */
bool executed_is_cancelled(struct slice answer);
/* As resolve_transaction(), for a transaction that the cluster has executed with `answer`. */
int executed_settle(struct resolver *m, struct slice answer, struct err *e);

#endif

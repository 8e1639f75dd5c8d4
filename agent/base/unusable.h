/* Gives up a node's data as a whole, for damage that cannot be repaired in place. The node then
 * restarts, moves its data to the quarantine, and fetches it again (agent/startup/data_repair.h).
 *
 * There are three ways to report such damage, each with an error that has REASON_DAMAGED:
 *
 *   - at the start, node_start returns it;
 *   - code that cannot go on passes it to agent_fatal, which restarts at once;
 *   - code that can go on calls unusable_request, and reports a problem. The node keeps running
 *     until the other nodes allow the repair.
 *
 * This module holds the requests. Threads: any; nothing waits.
 */
#ifndef DROVER_AGENT_BASE_UNUSABLE_H
#define DROVER_AGENT_BASE_UNUSABLE_H

#include "common/err.h"

enum unusable_part { UNUSABLE_LOG, UNUSABLE_STORE, UNUSABLE_PARTS };

void unusable_request(enum unusable_part part, const struct err *why);
/* The damage has been repaired in another way. */
void unusable_withdraw(enum unusable_part part);
bool unusable_requested(struct err *ret_why);

#endif

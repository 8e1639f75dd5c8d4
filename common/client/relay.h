/* Functions of the cluster client that only a node needs, which forwards others' requests. */
#ifndef DROVER_COMMON_CLIENT_RELAY_H
#define DROVER_COMMON_CLIENT_RELAY_H

#include "common/client.h"

bool client_is_connected(struct client *c); /* to any node */

/* Any thread, while the caller exists: ends the pending request as if its deadline were about to
 * pass. It can miss a try that is just starting, so repeat it until `done` is called. */
void caller_expire(struct caller *k);

/* For an idle caller: its next request was first sent `age_us` ago, and may have been executed. */
void caller_continue(struct caller *k, uint64_t age_us);

/* These two are for an idle caller, about its last request. */

/* Did it fail for want of a final response from the cluster? */
bool caller_was_unanswered(const struct caller *k);
/* If it ended with ERR_UNKNOWN_OUTCOME because this group's leader refused a repetition with
 * ERR_OUTDATED: the index of that response. Otherwise 0. */
uint64_t caller_outdated_index(const struct caller *k, uint64_t group);

#endif

/* The leader of group 0 raises the cluster's feature level (features.h).
 *
 * It does so when all members, learners and replicas included, are connected and understand a
 * higher level. Members with links to the leader have announced theirs on them (peers.h); replicas
 * have no such links, and are asked one after another. The write fails if the members have changed
 * in the meantime (member_raise). A member that was downgraded after its answer is refused by the
 * others.
 *
 * Threads: one, the background's.
 */
#ifndef DROVER_AGENT_NODE_FEATURES_RAISE_H
#define DROVER_AGENT_NODE_FEATURES_RAISE_H

#include "common/err.h"

#include <stdint.h>

struct raise;
struct service;

int raise_new(struct raise **ret_raise, struct service *svc, struct err *e);
/* Does this node lead group 0, and has it applied all that is committed there? */
bool raise_leads_meta(struct service *svc);
/* Call about once a second. */
void raise_step(struct raise *r, uint64_t now_ms);

#endif

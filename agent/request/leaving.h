/* Nodes that are about to be removed, as announced by CHUNK_DRAIN (common/proto/chunk.h).
 *
 * An announcement is a lease in memory: if the removal is interrupted, it expires and the node is
 * an ordinary member again. Together with the member list it answers the store's questions about
 * the holders of chunks (agent/store/fs/holders.h).
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_LEAVING_H
#define DROVER_AGENT_REQUEST_LEAVING_H

#include "common/err.h"

#include <stddef.h>
#include <stdint.h>

struct leaving;
struct member_list;

/* One for the process; it exists until the process ends. */
int leaving_new(struct leaving **ret_leaving, struct member_list *members, struct err *e);
/* Starts or renews a node's lease; 0 ends it. ERR_LIMIT: CONF_NODES_MAX others have one. */
int leaving_announce(struct leaving *l, uint32_t node, uint32_t lease_ms, struct err *e);
/* Sets the members that have been away for longer than files_away_s; at most CONF_NODES_MAX. */
void leaving_set_lost(struct leaving *l, const uint32_t *nodes, size_t n);
/* Is the node being removed, or removed already? */
bool leaving_has(struct leaving *l, uint32_t node);

#endif

/* What the proxy stores for the nodes without understanding it (common/proto/relay.h): the items
 * that make up each session's state, and the log positions that its clients have seen.
 *
 * Threads: the event loop.
 */
#ifndef DROVER_CONSOLE_PROXY_STATE_H
#define DROVER_CONSOLE_PROXY_STATE_H

#include "common/proto/relay.h"

/* All zero at first. */
struct state_items {
	struct state_item *sorted;
	size_t n, capacity;
};
void items_done(struct state_items *all);
/* false: the changes are malformed or memory is lacking, and the items are of no use any more. */
bool items_update(struct state_items *all, struct slice changes);
void items_put(const struct state_items *all, struct buf *b);

/* All zero at first. */
struct proxy_positions {
	uint64_t version; /* counts the changes */
	uint64_t changed[RELAY_GROUPS_MAX];
	struct relay_position of[RELAY_GROUPS_MAX];
	struct shared_positions *shared; /* with the proxy's other processes; may be NULL */
};
void positions_update(struct proxy_positions *all, struct slice seen);
/* Appends those that have changed since *version, and updates that. */
void positions_put(struct proxy_positions *all, uint64_t *version, struct buf *b);

#endif

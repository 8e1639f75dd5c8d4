/* A node without threads: the simulator runs its parts, one at a time and in any order.
 *
 * After node_open() and step_begin(), each part is stepped when something waits for it, and at the
 * time that its last step returned. A step does everything that can be done now and never blocks.
 * It does the same as the part's thread between two waits, so every order of steps is one that can
 * occur with threads.
 */
#ifndef DROVER_AGENT_NODE_STEP_H
#define DROVER_AGENT_NODE_STEP_H

#include "agent/node/node.h"

/* The parts are: the loop, the fetcher, all readers together, background work, snapshots, the two
 * threads that answer requests for snapshots and copy them, the streams to replicas, the replica,
 * offline writes and repairs. Then come each group's executor, and each group's digests. */
#define STEP_PARTS_MAX (11 + 2 * CORE_GROUPS_MAX)

void step_begin(struct node *n);
unsigned step_parts(const struct node *n);
const char *step_part_name(const struct node *n, unsigned part, char *ret_name, size_t size);
/* Is there anything for the part to do? */
bool step_waits(struct node *n, unsigned part);
/* Returns the monotonic time in us at which it must be stepped again; UINT64_MAX: only when
 * something waits. `choice` selects among equal parts, such as the readers. */
uint64_t step_run(struct node *n, unsigned part, unsigned choice);

#endif

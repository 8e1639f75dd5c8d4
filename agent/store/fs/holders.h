/* Which nodes may hold copies of chunks. The metadata name nodes by id, and the store knows nothing
 * of the cluster's members, so the agent supplies a function for that.
 *
 * Only the node that runs an operation calls it; the others apply the resulting rows. The answers
 * need therefore not be the same on all nodes.
 *
 * Threads: any. One function for the whole process; without one every node is a member. */
#ifndef DROVER_AGENT_STORE_FS_HOLDERS_H
#define DROVER_AGENT_STORE_FS_HOLDERS_H

#include <stdint.h>

enum holder_state {
	HOLDER_MEMBER,
	HOLDER_LEAVING, /* its copies count, but a new chunk must have one elsewhere */
	HOLDER_LOST,	/* a member that has been away too long: its copies do not count */
	HOLDER_REMOVED, /* no new chunk may rely on it, and its copies do not count */
};

struct chunk_holders {
	enum holder_state (*state)(void *ctx, uint32_t node);
	void *ctx;
};

/* `h` must exist until the process ends. */
void holders_set(const struct chunk_holders *h);
enum holder_state holders_state(uint32_t node);
/* Whether good copies on this node count. Every report of missing and lost chunks follows this. */
bool holders_count(uint32_t node);

#endif

/* Shows each group's lease to the threads that read.
 *
 * The index is stored before the lease's end and loaded after it, and never falls. So a reader gets
 * an index at least as new as the lease that it saw. */
#include "agent/consensus/core_state.h"

void core_set_lease(struct core *c, uint32_t lease_ms)
{
	for (uint32_t i = 0; i < c->o.groups_n; i++)
		raft_set_lease(&c->groups[i].raft, lease_ms);
}

void core_publish_lease(struct core_group *g)
{
	uint64_t until_ms = raft_lease_until_ms(&g->raft), index = raft_commit(&g->raft);

	if (until_ms != 0 && index != atomic_load(&g->lease_index))
		atomic_store(&g->lease_index, index);
	if (until_ms != atomic_load(&g->lease_until_ms))
		atomic_store(&g->lease_until_ms, until_ms);
}

uint64_t core_lease_index(const struct core *c, uint32_t group, uint64_t boot_ms)
{
	const struct core_group *g = &c->groups[group];

	return boot_ms < atomic_load(&g->lease_until_ms) ? atomic_load(&g->lease_index) : 0;
}

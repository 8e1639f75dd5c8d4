/* Worlds with a leader lease. Each node has its own lease_ms, which changes. Clocks drift as far as
 * the lease allows, and a pause may be a suspension, which stops the monotonic clock. Besides the
 * rules here, the clients' histories would show a stale read. */
#include "tests/sim/agent_world.h"

#include <inttypes.h>

/* In 1/1024. The slowest is just over four fifths of the fastest. */
#define RATE_MIN 922
#define RATE_MAX 1126
#define LEASE_MS_MAX 900

void lease_draw(struct process *p)
{
	struct world *w = p->world;

	p->conf.lease_ms = world_chance(w, 150) ? 0 : (uint32_t)world_between(w, 100, LEASE_MS_MAX);
	process_set_rate(p, world_between(w, RATE_MIN, RATE_MAX));
	if (!p->boot_rate)
		p->boot_rate = p->rate;
}

void lease_suspend(struct process *p)
{
	process_set_rate(p, p->rate);
	p->true_base_us = p->paused_until_us;
}

static uint64_t index_of(struct process *p, uint32_t group)
{
	struct process *before = p->world->at_work;
	uint64_t spent_us = p->spent_us;

	p->world->at_work = p;
	p->spent_us = 0;
	uint64_t index = loop_lease_index(p->node->service.loop, group);
	p->spent_us = spent_us;
	p->world->at_work = before;
	return index;
}

/* Few of the world's suspensions last until another leader commits, so this one is imagined. */
static bool outlasts_suspension(struct process *p, uint32_t group)
{
	const uint64_t length_us = 10 * LEASE_MS_MAX * UINT64_C(1000);

	p->world->now_us += length_us;
	p->true_base_us += length_us;
	uint64_t index = index_of(p, group);
	p->world->now_us -= length_us;
	p->true_base_us -= length_us;
	return index != 0;
}

/* Paused nodes count too: a thread that reads may continue before the one that runs consensus. */
void lease_check(struct world *w, uint32_t group, uint64_t commit)
{
	for (unsigned i = 0; w->leases && i < w->nodes_n; i++) {
		struct process *p = &w->nodes[i];
		uint64_t index = p->node && !p->opening ? index_of(p, group) : 0;
		if (index && index < commit)
			world_fail(w,
				   "group %u: node %u has a lease to read at %" PRIu64
				   ", but %" PRIu64 " is committed",
				   group, p->id, index, commit);
		else if (index && outlasts_suspension(p, group))
			world_fail(w, "group %u: node %u's lease would outlast a suspension", group,
				   p->id);
	}
}

/* A step that reads does not run consensus, so the lease is as the read found it. */
void lease_check_reads(struct process *p)
{
	for (uint32_t g = 0; p->world->leases && p->node && !p->opening && g < p->world->groups_n;
	     g++) {
		uint64_t reads = atomic_exchange(&p->node->service.lease_reads[g], 0);
		agent_counters[COUNT_LEASE_READS] += reads;
		if (reads && !index_of(p, g))
			world_fail(p->world, "group %u: node %u has read by a lease that had ended",
				   g, p->id);
	}
}

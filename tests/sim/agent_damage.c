/* Damaged databases: a crash or a power failure must never look like one. */
#include "tests/sim/agent_world.h"

#include "agent/store/namespace/damage.h"
#include "agent/store/sqlite/layer.h"

#include <inttypes.h>

static void observe(void *ctx, const struct layer_damage *d)
{
	(void)ctx;
	world_fail(world, "node %u reports damage in an intact file: %s: %s", world->at_work->id,
		   d->path, d->error->text);
}

void damage_observe(void)
{
	layer_observe(VFS_FAULTY_NAME, observe, NULL);
}

void damage_check(struct process *p)
{
	for (uint32_t g = 0; g < p->world->groups_n; g++) {
		struct store *s = executor_store(p->node->executors.of[g]);
		for (struct copy_status c = {0}; store_is_damaged(s) && store_next_copy(s, &c);)
			if (c.damage.kind)
				world_fail(p->world,
					   "node %u takes its intact namespace %" PRIu64
					   " for damaged: %s",
					   p->id, c.ns, c.damage.text);
	}
}

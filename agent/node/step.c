#include "agent/node/step.h"

#include "agent/consensus/fetch.h"
#include "agent/node/background.h"
#include "agent/repair/repair.h"
#include "agent/request/offline/offline.h"
#include "agent/request/read/pool.h"
#include "common/clock.h"

#include <stdio.h>

enum {
	LOOP,
	FETCH,
	POOL,
	BACKGROUND,
	SNAPSHOTS,
	ANSWERS,
	COPIES,
	STREAM,
	REPLICA,
	OFFLINE,
	REPAIR,
	EXECUTORS
};

void step_begin(struct node *n)
{
	if (n->service.replica)
		replica_begin(n->service.replica);
}

unsigned step_parts(const struct node *n)
{
	return EXECUTORS + 2 * n->service.groups_n;
}

const char *step_part_name(const struct node *n, unsigned part, char *ret_name, size_t size)
{
	static const char *const names[] = {"loop",
					    "fetch",
					    "pool",
					    "background",
					    "snapshots",
					    "snapshot answers",
					    "snapshot copies",
					    "stream",
					    "replica",
					    "offline",
					    "repair"};

	if (part < EXECUTORS)
		snprintf(ret_name, size, "%s", names[part]);
	else if (part < EXECUTORS + n->service.groups_n)
		snprintf(ret_name, size, "executor %u", part - EXECUTORS);
	else
		snprintf(ret_name, size, "digest %u", part - EXECUTORS - n->service.groups_n);
	return ret_name;
}

bool step_waits(struct node *n, unsigned part)
{
	switch (part) {
	case LOOP:
		return loop_waits(n->service.loop);
	case FETCH:
		return fetcher_waits(loop_fetcher(n->service.loop));
	case POOL:
		return pool_waits(n->service.pool);
	case BACKGROUND:
		return false;
	case SNAPSHOTS:
		return snapshots_waits(n->service.snapshots);
	case ANSWERS:
		return snapshot_source_waits(snapshots_source(n->service.snapshots));
	case COPIES:
		return snapshot_source_copy_waits(snapshots_source(n->service.snapshots));
	case STREAM:
		return stream_source_waits(n->service.stream);
	case REPLICA:
		return n->service.replica && replica_waits(n->service.replica);
	case OFFLINE:
		return offline_waits(n->service.offline);
	case REPAIR:
		return repair_waits(n->repair);
	default:
		break;
	}
	unsigned g = part - EXECUTORS;
	return g < n->service.groups_n
		       ? executor_waits(n->executors.of[g])
		       : executor_digest_waits(n->executors.of[g - n->service.groups_n]);
}

uint64_t step_run(struct node *n, unsigned part, unsigned choice)
{
	switch (part) {
	case LOOP:
		return loop_step(n->service.loop);
	case FETCH:
		fetcher_step(loop_fetcher(n->service.loop));
		return UINT64_MAX;
	case POOL:
		pool_step(n->service.pool, choice);
		return UINT64_MAX;
	case BACKGROUND:
		return background_step(n->background);
	case SNAPSHOTS:
		return snapshots_step(n->service.snapshots);
	case ANSWERS:
		while (snapshot_source_step(snapshots_source(n->service.snapshots)))
			;
		return clock_mono_us() + 1000000;
	case COPIES:
		snapshot_source_copy_step(snapshots_source(n->service.snapshots));
		return UINT64_MAX;
	case STREAM:
		return stream_source_step(n->service.stream);
	case REPLICA:
		return n->service.replica ? replica_step(n->service.replica) : UINT64_MAX;
	case OFFLINE:
		return offline_step(n->service.offline);
	case REPAIR:
		return repair_step(n->repair);
	default:
		break;
	}
	unsigned g = part - EXECUTORS;
	if (g < n->service.groups_n)
		return executor_step(n->executors.of[g]);
	executor_digest_step(n->executors.of[g - n->service.groups_n]);
	return UINT64_MAX;
}

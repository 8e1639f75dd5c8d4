/* Brings user shards in line with the definitions of per-user tables in their parent (route.h).
 *
 * A shard gets a copy of each definition, and loses the users' tables that have none. This is
 * idempotent and keeps no state, so any node may do it at any time: it reads the shard's schema,
 * then the parent's, and writes the difference only if the shard's schema has not changed since
 * (SQL_SCHEMA). So a slow run cannot drop tables that were made after it read the parent.
 *
 * It runs after a change of a definition, before a definition is created, before a user's table is
 * created, and in the background, which completes a change that a crash has interrupted. A shard
 * that is being restored is left alone.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_PER_USER_RECONCILE_H
#define DROVER_AGENT_REQUEST_PER_USER_RECONCILE_H

#include "agent/request/base/local_api.h"

struct reconciled {
	struct err err;	       /* code 0: none */
	bool skipped;	       /* a shard is being restored */
	uint64_t parent_index; /* the shards reflect the parent at this entry or a later one */
};

/* For the shards `first` to `last` of a namespace. Calls done() once, perhaps before it returns. */
void reconcile_shards(struct service *svc, const char *parent, unsigned first, unsigned last,
		      uint64_t deadline_ms,
		      void (*done)(void *ctx, const struct reconciled *result), void *ctx);

/* Passes over the sharded namespaces whose group this node leads. Zeroed at first; it must live as
 * long as the service. */
struct reconcile_sweep {
	atomic_bool running;
	bool failed;
	uint64_t namespace; /* the last one of this pass */
	/* By group, the applied index when this pass and the last complete one began; 0: this node
	 * did not lead it. */
	uint64_t begun[LOCAL_GROUPS_MAX], complete[LOCAL_GROUPS_MAX];
};
/* Starts on the next namespace whose schema has changed. One thread calls it periodically. */
void reconcile_sweep_step(struct reconcile_sweep *s, struct service *svc);

#endif

/* Routes requests in a namespace with USER_SHARDS.
 *
 * Each shard is a namespace of its own (common/proto/user_shard.h), created and dropped with its
 * parent, so stores, snapshots and replication know nothing of shards. The parent has the shared
 * tables and the definitions of the per-user tables (agent/request/own_tables.h). A shard has its
 * users' tables and copies of the definitions.
 *
 * A request begins in the parent. It moves to a shard, as a whole, if it fails there for lack of a
 * per-user table, names a user's table (notes@ann), or drops one of the user's indexes or triggers.
 * If it also needs the parent or another shard, it is rejected. The MySQL planner chooses the shard
 * itself (agent/planner/user_shards.h).
 *
 * Invariants:
 *   - The parent's definition decides whether a per-user table exists. Creating or dropping it is
 *     one transaction there, which the shards then follow (reconcile.h). What a crash leaves in a
 *     shard is out of reach, and is removed before the name is defined again.
 *   - Clients keep one log position and one leader for a namespace, so they are told only the
 *     parent's. A moved request is forwarded instead of redirected, and its reads are linearizable.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_USER_SHARDS_ROUTE_H
#define DROVER_AGENT_REQUEST_USER_SHARDS_ROUTE_H

#include "agent/members/namespace_list.h"
#include "agent/shard/job.h"

/* Routes a request of any namespace that has not run yet, and whose names are resolved. */
void user_shards_route(struct job *take_job);
/* For a request that has failed for lack of this table. false: its namespace has no user shards,
 * and the caller keeps the job. */
bool user_shards_try(struct job *take_job, const char *missing);
/* May the request run in this namespace? Only admins can address a shard directly. */
bool user_shards_admit(const struct job *job, const struct namespace_list_row *row);

#endif

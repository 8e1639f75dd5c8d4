/* Resolves per-user tables before a request is routed: CREATE TABLE notes(…) WITH (TYPE = 'USER').
 *
 * All users write and read `notes`, but each has a separate table. The namespace has the definition
 * as `notes@`, which is always empty, and Alice's table as `notes@alice`. The first request that
 * needs her table waits until the node has created it, with the node's rights and in a transaction
 * of its own. The request then runs with the stored names and its user's rights. DROP TABLE notes
 * drops the definition and the tables of all users.
 *
 * Names are resolved with this node's directory (directory.h), so that needs no leader. If the
 * directory was outdated, the request fails for a missing table, and is resolved again. A query
 * whose data is older than the user's table, in a stale read or a snapshot, reads the empty
 * definition.
 *
 * Only admins may use names with an @. The MySQL planner, which needs a table's columns, puts in
 * the user's own (agent/planner/per_user.h). Statements that would give others access to a user's
 * table are rejected (agent/sql/names.h), and the store lets no shared table or view take its name.
 * Each user also has their own names for indexes and triggers (agent/sql/own_names.h).
 *
 * USER SHARDS. Each is a namespace of its own (common/proto/user_shard.h), created and dropped with
 * its parent, so stores, snapshots and replication know nothing of shards. The parent has the
 * shared tables and the definitions. A shard has its users' tables and copies of the definitions.
 *
 * A request moves from the parent to a shard, as a whole, if it uses a per-user table, names a
 * user's table (notes@ann), or drops one of the user's indexes or triggers. If it also needs the
 * parent or another shard, it is rejected. The MySQL planner chooses the shard itself
 * (agent/planner/user_shards.h).
 *
 *   - The parent's definition decides whether a per-user table exists. Creating or dropping it is
 *     one transaction there, which the shards then follow (reconcile.h). What a crash leaves in a
 *     shard is out of reach, and is removed before the name is defined again.
 *   - Clients keep one log position and one leader for a namespace, so they are told only the
 *     parent's. A moved request is forwarded instead of redirected, and its session reads are
 *     linearizable.
 *   - A transaction's first step is not moved. It fails with REASON_USER_SHARD, and the
 *     client sends all steps to that shard.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_PER_USER_ROUTE_H
#define DROVER_AGENT_REQUEST_PER_USER_ROUTE_H

#include "agent/members/namespace_list.h"
#include "agent/executor/job.h"

#define PER_USER_TABLES_MAX 16 /* in one request */

/* Resolves a request in which no namespace is named, and routes it. */
void per_user_route(struct job *take_job);

/* Call it after a request has failed, with the error in job->request. true: the job was taken,
 * since an outdated directory may be the cause. */
bool per_user_retry(struct job *job);

/* May the request run in this namespace? Only admins can freely address a shard. */
bool per_user_admit(const struct job *job, const struct namespace_list_row *row);

#endif

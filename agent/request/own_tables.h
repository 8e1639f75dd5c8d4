/* Tables that are kept per user: CREATE TABLE notes(…) WITH (TYPE = 'USER').
 *
 * All users write and read `notes`, but each has a separate table. The namespace's file contains
 * the definition as `notes@`, which is always empty, and Alice's table as `notes@alice`, made when
 * she first needs it. SQLite therefore finds no `notes`, and this is where the code here starts: if
 * a request fails because a table is missing and there is such a definition, it runs again with the
 * user's table instead. DROP TABLE notes drops the definition and the tables of all users.
 *
 * A request runs again with its user's rights, also a DROP. Only the user's table is created with
 * the node's. Statements that would give others access to it are rejected (agent/sql/names.h), and
 * the store lets no shared table or view take its name.
 *
 * Each user also has their own names for indexes and triggers (agent/sql/own_names.h).
 *
 * Only admins may use names with an @. The MySQL planner puts in the user's own names itself
 * (agent/planner/per_user.h).
 *
 * With USER_SHARDS, the users' tables are in other namespaces (agent/request/user_shards/route.h).
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_OWN_TABLES_H
#define DROVER_AGENT_REQUEST_OWN_TABLES_H

#include "agent/shard/job.h"

#define OWN_TABLES_MAX 16 /* in one request */

/* Call it after the request has failed, with its error in job->request. false: as far as can be
 * told at once, such a table is not the reason, and the caller keeps the job. */
bool own_tables_try(struct job *take_job);
/* The same for a request that has been moved to its user shard. */
bool own_tables_try_here(struct job *take_job);
/* Call it before a request is routed. true: it drops an index or a trigger, and is routed once the
 * stored names are known. */
bool own_tables_look_first(struct job *take_job);

#endif

/* Runs a request that creates, changes or drops the definition of a per-user table in a namespace
 * with user shards (route.h), and then has the shards follow it.
 *
 * Before a definition is created, all shards must have lost the tables of an earlier one with that
 * name. The request runs only if the parent's schema is still the one that they were checked
 * against.
 *
 * If a shard cannot be updated afterwards, the result is ERR_UNKNOWN_OUTCOME, with a text that says
 * that the change is committed. The background sweep completes it (reconcile.h).
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_PER_USER_DEFINE_H
#define DROVER_AGENT_REQUEST_PER_USER_DEFINE_H

#include "agent/members/namespace_list.h"
#include "agent/executor/job.h"

void user_shards_define(struct job *take_job, const struct namespace_list_row *parent,
			bool creates);

#endif

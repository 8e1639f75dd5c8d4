/* USERS, USER_SET and USER_DROP of RPC_MEMBER: member.h takes the jobs and passes them on.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_USER_CHANGES_H
#define DROVER_AGENT_REQUEST_ADMIN_USER_CHANGES_H

#include "agent/shard/job.h"

#include <jansson.h>

/* The users with keys. NULL: no memory. */
json_t *user_changes_list(struct service *svc);
/* Makes the change in job->member. ERR_NOT_FOUND, ERR_LIMIT, ERR_NOMEM. */
void user_changes_write(struct job *take_job);

#endif

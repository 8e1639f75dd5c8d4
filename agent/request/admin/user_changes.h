/* USERS, USER_SET and USER_DROP of RPC_MEMBER: member.h takes the jobs and passes them on.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_USER_CHANGES_H
#define DROVER_AGENT_REQUEST_ADMIN_USER_CHANGES_H

#include "agent/executor/job.h"

#include <jansson.h>
#include <stdint.h>

/* The users with keys. NULL: no memory. */
json_t *user_changes_list(struct service *svc);
/* Makes the change in job->member. ERR_NOT_FOUND, ERR_LIMIT, ERR_NOMEM. */
void user_changes_write(struct job *take_job);
/* Adds the statements that make this user an admin with this key, and replace the key of HTTP
 * tokens. ERR_NOMEM. */
int user_changes_regain(struct job *job, const char *name, const uint8_t *key);

#endif

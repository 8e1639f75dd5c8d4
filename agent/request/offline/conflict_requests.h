/* Requests about conflicts, on any node: the statements of agent/sql/command_conflict.h, the
 * merges that replicas send, and the rows of system.conflict_policies.
 *
 * A statement becomes a request of agent/store/merge/merge.h on the node where its user is known,
 * and is forwarded in that form. Only nodes and an admin's `drover offline merge` may send one.
 *
 * Admins see and handle all conflicts; other users those of their own transactions.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_CONFLICT_REQUESTS_H
#define DROVER_AGENT_REQUEST_OFFLINE_CONFLICT_REQUESTS_H

#include "agent/request/base/service.h"
#include "agent/executor/job.h"
#include "agent/sql/command_conflict.h"

/* Routes a statement on conflicts, or with NULL a merge. */
void conflict_requests_begin(struct job *take_job, const struct conflict_statement *c);

bool conflict_requests_has_account(struct service *svc, struct slice user);
/* What the account may do in the table, or with NULL in any; 0 if there is no such account. */
uint32_t conflict_requests_privileges(struct service *svc, struct slice user,
				      struct slice namespace, const struct slice *table);

/* The namespaces whose conflicts and policies this user sees at this node. Free *ret_rows. */
int conflict_requests_namespaces(struct service *svc, const struct system_asker *who,
				 struct namespace_list_row **ret_rows, size_t *ret_n);
/* An array of objects; NULL: a namespace could not be read. */
json_t *conflict_requests_list_policies(struct service *svc, const struct system_asker *who);

#endif

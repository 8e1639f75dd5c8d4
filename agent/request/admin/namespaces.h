/* Namespaces in a client's SQL: turns CREATE, ALTER, DROP and SHOW NAMESPACES into statements on
 * group 0's tables, and handles tables that are prefixed with a namespace (shop.orders).
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_NAMESPACES_H
#define DROVER_AGENT_REQUEST_ADMIN_NAMESPACES_H

#include "agent/members/namespace_list.h"
#include "agent/executor/job.h"
#include "agent/sql/command_namespace.h"

void namespaces_run(struct job *take_job, const struct namespace_statement *s);

/* Does any statement contain the name of a namespace? */
bool namespaces_are_named(const struct sql_request *q);
/* Replaces the client's statements by those for SQLite. 1: a namespace is not known here, and may
 * have been created on another node a moment ago; nothing was changed. */
int namespaces_resolve(struct job *job, struct err *e);

#endif

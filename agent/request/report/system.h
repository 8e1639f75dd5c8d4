/* The tables of `system`: information about the node and the cluster, as SQL.
 *
 * A SELECT that names them runs on a database in memory, which is made for it and contains only the
 * tables it names: namespaces, tables, users, cluster, cluster_groups, stats, settings, jobs,
 * sessions, scheduled_events, server_logs, table_sizes, conflicts, conflict_policies and replicas.
 * They show this node's view, as the status does, and cannot be joined with a namespace's own
 * tables. transactions, lock_waits and statements cover the whole cluster.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_SYSTEM_H
#define DROVER_AGENT_REQUEST_REPORT_SYSTEM_H

#include "agent/request/base/service.h"

/* Whether the statement may read this table. */
bool system_names(struct slice sql, const char *table);
bool system_needs_activity(struct slice sql);
/* Stores the results or the error in *r. */
void system_select(struct service *svc, const struct system_asker *who,
		   const struct sql_statement *s, struct store_request *r);

#endif

/* Rejects changes of a namespace whose ACCESS is not READ_WRITE, and of a migration's own tables
 * (common/proto/own_tables.h).
 *
 * The leader sets store_request.read_only each time that it executes a request. Such a request may
 * still change temporary tables, gather statistics and take the table locks that a dump needs.
 * Statements that ran earlier, in a transaction or offloaded, are rejected when they commit.
 * Together with the executor's part (agent/executor/executor_options.h), this ensures that nothing
 * commits after ALTER NAMESPACE has returned.
 *
 * Threads: the request's.
 */
#ifndef DROVER_AGENT_STORE_RUN_READ_ONLY_H
#define DROVER_AGENT_STORE_RUN_READ_ONLY_H

#include "agent/store/base/request.h"
#include "agent/store/sqlite/statement.h"

/* Returns ERR_REFUSED with REASON_ACCESS. */
int read_only_refuse(struct slice namespace, struct err *e);
/* These return 0, read_only_refuse()'s error, or ERR_AUTH for a migration's table. */
int read_only_check(const struct store_request *r, const struct statement *st, struct err *e);
int read_only_check_schema(const struct store_request *r, struct slice sql, struct err *e);

#endif

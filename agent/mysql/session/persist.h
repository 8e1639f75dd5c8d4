/* SET PERSIST and RESET PERSIST: changes the variables that the cluster stores
 * (agent/request/admin/variable_rows.h).
 *
 * A change is committed first. The statement then waits until every member has applied it, so that
 * the next connection sees it at any node and through any proxy. If a member does not confirm in
 * time, the client gets a warning, and the member applies the change when it catches up.
 *
 * The change is no part of the session's transaction, and may be repeated after a failover.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_PERSIST_H
#define DROVER_AGENT_MYSQL_SESSION_PERSIST_H

#include "common/err.h"
#include "common/mysql/parse/tree.h"

#include <jansson.h>

struct mysql_session;

/* failure NULL: the changes are stored. It must end the statement. */
typedef void persist_then(struct mysql_session *s, const struct err *failure);

/* What a statement keeps while it waits. */
struct persist {
	persist_then *then;
	struct slice values; /* the row of a SET, in the plan's memory */
};

/* For an admin's changes (agent/planner/context/persisted.h). */
void persist_store(struct mysql_session *s, const json_t *changes, persist_then *then);
void persist_reset(struct mysql_session *s, const struct ast *statement);

#endif

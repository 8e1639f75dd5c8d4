/* The tables that a session's transaction may have written. A query of other tables needs only the
 * snapshot, and no request to the leader.
 *
 * The list has the targets of the statements and the tables that foreign keys cascade to. After a
 * trigger, a schema change or a statement without a clear target, any table may have been written.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_WRITTEN_H
#define DROVER_AGENT_MYSQL_SESSION_WRITTEN_H

#include "agent/planner/plan.h"
#include "common/mysql/schema/catalog.h"

/* Begins zeroed. */
struct written_set {
	struct table_set tables;
	uint64_t schema; /* the index of the catalog with which they were found */
};

/* `c` is the newest catalog of the plan's database, or NULL. */
void written_add(struct written_set *w, const struct plan *write, const struct catalog *c);
bool written_concerns(const struct written_set *w, const struct plan *query,
		      const struct catalog *c);

#endif

/* The tables that a session's transaction may have written. A query of other tables needs only the
 * snapshot, and no request to the leader.
 *
 * The list has the targets of the statements and the tables that foreign keys cascade to. After a
 * trigger, a schema change or a statement without a clear target, any table may have been written.
 * A query counts as using a table if its SQL contains the name anywhere.
 *
 * Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_TRANSACTION_WRITTEN_H
#define DROVER_AGENT_MYSQL_SESSION_TRANSACTION_WRITTEN_H

#include "agent/planner/plan.h"
#include "agent/planner/schema/catalog.h"

#define WRITTEN_MAX 32

/* Begins zeroed. */
struct written {
	bool any;
	uint64_t schema;	      /* the index of the catalog that `tables` refers to */
	uint32_t tables[WRITTEN_MAX]; /* positions in it */
	uint32_t n;
};

/* `c` is the newest catalog of the plan's database, or NULL. */
void written_add(struct written *w, const struct plan *write, const struct catalog *c);
bool written_concerns(const struct written *w, struct plan *query, const struct catalog *c);

#endif

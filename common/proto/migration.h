/* What the agent and the console share for `drover import` and `drover export`.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_MIGRATION_H
#define DROVER_COMMON_PROTO_MIGRATION_H

#include "common/buf.h"

#include <strings.h>

/* Tables whose names begin with this hold a migration's state. They are never copied, followed or
 * compared. Only admins write them, and MySQL sessions list them only with the replication role. */
#define MIGRATION_TABLE "_drover_migration"

static inline bool migration_owns(struct slice table)
{
	size_t n = sizeof MIGRATION_TABLE - 1;

	return table.n >= n && strncasecmp((const char *)table.p, MIGRATION_TABLE, n) == 0;
}

#endif

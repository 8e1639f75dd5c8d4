/* A server's identity, and positions in its binary log, as changes.h describes them.
 *
 * Positions are all zero if the server has no log or, unless m->follows, the user may not read it.
 *
 * MariaDB knows the position of a snapshot. MySQL's writes must be blocked to find it: each attempt
 * waits about a second for a lock, and after ten the result is ERR_BUSY. A snapshot lacks prepared
 * XA transactions, although they are logged before it; decoder.h stops at their commit.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_POSITION_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_POSITION_H

#include "console/data/migrate/migration.h"

int binlog_identify(struct remote *source, char ret_identity[MIGRATION_IDENTITY_SIZE],
		    struct err *e);
int binlog_end(const struct migration *m, struct remote *source, struct positions *ret_end,
	       struct err *e);
int binlog_snapshot(const struct migration *m, struct remote *source, struct positions *ret_at,
		    struct err *e);

#endif

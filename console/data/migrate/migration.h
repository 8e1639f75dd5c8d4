/* A migration moves databases from a source to a target. One side is the cluster, and the other a
 * MySQL or MariaDB server. A database has the same name on both.
 *
 * All that must outlive the command is in the target, beside the rows (bookmark.h). So there is one
 * way to recover from any failure: close everything, and begin again from the bookmarks.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_MIGRATION_H
#define DROVER_CONSOLE_DATA_MIGRATE_MIGRATION_H

#include "common/proto/own_tables.h"
#include "console/data/migrate/remote.h"
#include "console/text/progress.h"

#define MIGRATION_DATABASES_MAX 64
#define MIGRATION_TOKEN_SIZE 64
#define MIGRATION_IDENTITY_SIZE 512

/* A place between two transactions of a source's log. In a binary log it is the number of a file
 * and the offset of the next event. In the cluster, `file` is 0 and `offset` the last entry before
 * it in the database's group. All zero: the source has no log. */
struct source_position {
	uint64_t file, offset;
	/* Tells this file from one that has got its number later, as after RESET MASTER. */
	uint64_t stamp;
};

static inline int position_compare(struct source_position a, struct source_position b)
{
	if (a.file != b.file)
		return a.file < b.file ? -1 : 1;
	return (a.offset > b.offset) - (a.offset < b.offset);
}

/* One for each database of a migration. */
struct positions {
	struct source_position of[MIGRATION_DATABASES_MAX];
};

struct migration {
	const struct side *source, *target;
	const char *databases[MIGRATION_DATABASES_MAX];
	size_t databases_n;
	bool follows, copies_users, copies_settings;
	/* The position before a schema change that is skipped, because the operator has made it in
	 * the target; or all zero. */
	struct source_position skipped;
	/* This process's token, with which it claims the right to write (claim.h). */
	char token[MIGRATION_TOKEN_SIZE];
	struct progress *progress;
	/* If `locker` is not NULL, taking a server's snapshot also runs `lock_sql` on that
	 * connection, timed so that non-transactional tables are locked in their state at the
	 * snapshot's position. */
	struct remote *locker;
	const char *lock_sql;
};

static inline bool migration_exports(const struct migration *m)
{
	return m->source->flavor == FLAVOR_DROVER;
}

static inline struct migration migration_reversed(struct migration m)
{
	const struct side *source = m.source;

	m.source = m.target;
	m.target = source;
	m.follows = false;
	return m;
}

#endif

/* The state of a database's migration: the only row of the target's table MIGRATION_TABLE. It is in
 * that database, so that it commits together with the rows.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BOOKMARK_H
#define DROVER_CONSOLE_DATA_MIGRATE_BOOKMARK_H

#include "console/data/migrate/migration.h"

enum migration_phase { MIGRATION_NONE, MIGRATION_COPYING, MIGRATION_COPIED, MIGRATION_CUT_OVER };

/* How far the source's log is applied. */
struct applied_position {
	struct source_position position;
	uint64_t parts; /* this database's changes of the next transaction that are applied too */
	/* Not 0: the next change is a schema change that may already have been made. This is the
	 * object's fingerprint from before it (apply_schema.h). */
	uint64_t fingerprint;
};

struct bookmark {
	enum migration_phase phase;
	char source[MIGRATION_IDENTITY_SIZE];
	char target[MIGRATION_IDENTITY_SIZE]; /* at the cutover; a restored copy has another */
	struct applied_position applied;
	struct source_position verified; /* where both sides were last equal; all zero: nowhere */
	struct source_position
		verified_own;	       /* a target server's position in its own log at that time */
	struct source_position opened; /* the end of the target's own log at the cutover */
	uint64_t round; /* counts the migrations of the database, in both directions */
	/* Tokens (claim.h) of the commands that may write now, that wait to do so, and that copy or
	 * follow the source. */
	char owner[MIGRATION_TOKEN_SIZE], waiter[MIGRATION_TOKEN_SIZE],
		follower[MIGRATION_TOKEN_SIZE];
};

/* Without the database, the table or its row, the phase is MIGRATION_NONE. */
int bookmark_read(struct remote *r, const char *database, struct bookmark *ret_bookmark,
		  struct err *e);
/* Adds one in the phase MIGRATION_NONE, unless there is one. */
int bookmark_create(struct remote *r, const char *database, struct err *e);
/* Stores all but the tokens. ERR_CONFLICT: `token` is not the owner's. */
int bookmark_write(struct remote *r, const char *database, const char *token,
		   const struct bookmark *b, struct err *e);
/* Stores `verified` and `verified_own`. The caller need not be the owner, because a run with
 * --follow may resume applying changes long before a comparison ends. */
int bookmark_set_verified(struct remote *r, const char *database, struct source_position at,
			  struct source_position own, struct err *e);

/* Appends an UPDATE for the selected database. It matches a row only if `token` is the owner's;
 * otherwise its transaction must not commit. */
void bookmark_put_applied(const char *token, const struct applied_position *a, struct buf *b);

/* "binary log 12 at 4711" or "log entry 815". */
struct position_text {
	char text[64];
};
struct position_text bookmark_position_text(struct source_position p);

#endif

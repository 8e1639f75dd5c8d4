/* Plans MySQL's statements: parses them (common/mysql/parse), resolves names and types against the
 * tables' definitions (catalog.h), and writes SQLite's SQL.
 *
 * What it does not cover is taken as SQLite's own SQL, or drover's (plan.h).
 *
 * Threads: the MySQL server's. Bounds: those of parse.h and plan.h.
 */
#ifndef DROVER_AGENT_PLANNER_PLANNER_H
#define DROVER_AGENT_PLANNER_PLANNER_H

#include "agent/planner/context/locked_tables.h"
#include "agent/planner/context/temporary_tables.h"
#include "agent/planner/plan.h"
#include "common/mysql/schema/catalog.h"

struct plan_context {
	const struct plan_session *session;
	/* A database's tables. NULL: they have to be read first. */
	const struct catalog *(*catalog)(void *ctx, const char *database);
	/* The session's own; NULL: it cannot have any. */
	const struct temporaries *temporaries;
	const struct locked *locked; /* by LOCK TABLES; NULL: nothing */
	bool seeks_duplicate;	     /* see plan.hides_duplicate */
	struct lifting *lifting;     /* expr/lift.h; NULL: literals stay in the SQL */
	void *ctx;
	struct shard_choice *shard; /* set by plan_next(): user_shards.h */
	/* Set during planning: a stored function that is called for each row assigns user
	 * variables, so planning must begin again and look for them. */
	bool *functions_assign;
};

enum plan_result {
	PLAN_NOT = 0,	/* not covered; nothing was taken, and *e says why */
	PLAN_DONE = 1,	/* *d has the statement, and *at is past it and its semicolon */
	PLAN_WAITS = 2, /* read the tables of d->database, then try again */
};

/* Plans the statement that begins at *at. Errors are the client's, and final. */
int plan_next(struct plan *d, struct slice sql, size_t *at, const struct plan_context *c,
	      struct err *e);

#endif

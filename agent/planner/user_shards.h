/* Plans a statement for the user shard that has its per-user tables
 * (agent/request/per_user/route.h).
 *
 * Planning begins with the database's own catalog. When it meets a table that is in a shard, it
 * stops, and starts again with the shard's tables in place of the database's. The rest of the
 * planner still sees the database's name and routines. The finished plan names the shard, which the
 * session treats as another database: with its own catalog, snapshot and transaction.
 *
 * Invariant: a plan for a shard uses and creates nothing that belongs in the parent or in another
 * shard. Such a statement fails with 1235.
 *
 * Threads: the planner's.
 */
#ifndef DROVER_AGENT_PLANNER_USER_SHARDS_H
#define DROVER_AGENT_PLANNER_USER_SHARDS_H

#include "agent/planner/emit.h"

/* For one statement; zeroed at first. */
struct shard_choice {
	char name[SQL_NAMESPACE_MAX]; /* of the shard; "": none is needed */
	char cause[200];	      /* the table or trigger that is there */
	const struct catalog *parent;
	/* For the second attempt: */
	const struct plan_context *outer;
	struct plan *d;
	struct catalog *shown;
};

/* Returns the context for the second attempt. */
struct plan_context user_shards_enter(struct shard_choice *choice, const struct plan_context *c,
				      struct plan *d);
/* After it: directs the plan to the shard. */
void user_shards_leave(const struct shard_choice *choice);

/* The parent's catalog, if `c` stands for its shard; else NULL. */
const struct catalog *user_shards_parent(const struct emit *m, const struct catalog *c);
/* Stops planning, for `cause` in the shard of `owner`. `c` must have user shards. */
void user_shards_choose(struct emit *m, const struct catalog *c, struct slice owner,
			struct slice cause);
/* Fails the statement, which needs `table` besides the shard that was chosen. */
void user_shards_refuse(struct emit *m, struct slice table);
/* Call it before planning: chooses the shard of tables like notes@ann, and checks what a statement
 * in a shard defines or locks. */
void user_shards_check(struct emit *m, const struct ast *x);

/* The catalog of one of c's shards; NULL: it is not loaded yet. */
const struct catalog *user_shards_catalog(struct emit *m, const struct catalog *c, unsigned shard);
/* For listings: the catalog of the next shard after *at (0 at first) in which the caller may see
 * tables. NULL: there are no more, or it is not loaded yet. */
const struct catalog *user_shards_next(struct emit *m, const struct catalog *c, unsigned *at);
/* Is it a user's table whose definition the parent has? */
bool user_shards_holds(const struct catalog *parent, struct slice table);

#endif

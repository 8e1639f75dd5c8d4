/* Per-user tables (agent/request/per_user/route.h) in the planner.
 *
 * The catalog has the definition `notes@` and the users' tables `notes@ann`, but no `notes`. The
 * planner writes the caller's stored name, so these tables work wherever others do, also in
 * transactions. Such a plan is never cached, since all users share the cache.
 *
 * Invariant: a user's stored name never gets into a definition that serves other users (a view, a
 * foreign key, a trigger's body), and a user's table is never renamed. Both are rejected.
 */
#ifndef DROVER_AGENT_PLANNER_PER_USER_H
#define DROVER_AGENT_PLANNER_PER_USER_H

#include "agent/planner/emit.h"

/* Is `name` what clients call a per-user table? */
bool per_user_is(const struct catalog *c, struct slice name);
/* The table of this name, which is the caller's if it is a per-user table. NULL: there is none, or
 * the caller's has to be created first (m->waits). */
const struct catalog_table *per_user_table(struct emit *m, const struct catalog *c,
					   struct slice name);
/* Is the stored table another user's, and so left out of SHOW and information_schema? */
bool per_user_hides(struct emit *m, struct slice stored);
/* The stored name of the trigger that the caller means (agent/sql/own_names.h). `creates`: the
 * name is for a new trigger on the caller's own table. */
struct slice per_user_trigger(struct emit *m, const struct catalog *c, struct slice name,
			      bool creates);
/* The index in SQLite's SQL that has this name on the stored table; or NULL. */
const struct catalog_index *per_user_index(const struct catalog *c, struct slice table,
					   struct slice name);
/* Call it before planning: rejects what would break the invariant, and plans CREATE and DROP TABLE
 * of such a name. false: the statement needs no more planning. */
bool per_user_check(struct emit *m, const struct ast *x);

#endif

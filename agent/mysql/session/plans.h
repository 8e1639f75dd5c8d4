/* Plans of statements that were seen before, so that they need not be parsed and resolved again:
 * prepared or not, by their text, for all sessions.
 *
 * A plan is used again only where planning would give the same:
 *   - the text, the session's database and all its settings are the same, byte by byte;
 *   - the definitions that it was resolved with are still the newest ones known (catalogs.h);
 *   - nothing in it is `fleeting` (plan.h), and the parameters are what it took them for;
 *   - the session has no temporary tables, which its names could mean, and has locked none.
 * A plan owns what it tells, and a copy of it is given out.
 *
 * Bounds: PLANS_MAX plans of at most PLAN_BYTES_MAX. Of PLANS_WAYS plans the one that was not used
 * for longest makes room. A plan is kept when its text comes for the second time, since most texts
 * with literals come once.
 *
 * They stay as long as the process. Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_PLANS_H
#define DROVER_AGENT_MYSQL_SESSION_PLANS_H

#include "agent/planner/planner.h"

#define PLANS_MAX 1024
#define PLANS_WAYS 4 /* places that a text may have */
#define PLANS_SEEN_MAX 4096
#define PLAN_BYTES_MAX 8192

struct plans_row {
	uint64_t hash, used;
	struct cached_plan *plan; /* NULL: free */
};

struct plans {
	struct plans_row rows[PLANS_MAX];
	uint64_t seen[PLANS_SEEN_MAX]; /* hashes of texts that have come once */
	uint64_t uses;
};

/* Translates the next statement and moves *l behind it: the planner, or what it does not cover
 * translate_next(), unless the plan is there already. Returns as translate_next does, or
 * PLAN_WAITS. c->ctx is the session. `all` is NULL on other threads than the server's. */
int plans_next(struct plans *all, struct plan *d, struct lexer *l, const struct plan_context *c,
	       struct err *e);

struct mysql_session;
/* Must the current statement see the cluster's newest definitions, and has not requested them? */
bool plans_need_newest(const struct mysql_session *s);

#endif

/* Gets the plan for a session's next statement: from the cache (agent/planner/cache.h), from the
 * planner, or by translating it as SQLite's SQL (agent/planner/translate/fallback.h).
 *
 * The cache is not used in routines, or while the session has temporary or locked tables, since
 * these change what names mean.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_PLANS_H
#define DROVER_AGENT_MYSQL_SESSION_PLANS_H

#include "agent/planner/cache.h"
#include "common/mysql/parse/lexeme.h"

struct mysql_session;

/* Moves *l past the statement. Returns as translate_next() does, or PLAN_WAITS. c->ctx is the
 * session. `cache` is NULL on other threads than the server's. */
int plans_next(struct plan_cache *cache, struct plan *d, struct lexer *l,
	       const struct plan_context *c, struct err *e);

/* Must the current statement see the cluster's newest definitions, and has not requested them? */
bool plans_need_newest(const struct mysql_session *s);

#endif

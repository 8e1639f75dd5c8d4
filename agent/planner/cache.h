/* The plans of statements that were seen before, by their shape (parse/shape.h), for all sessions.
 *
 * A plan is used again only if planning would give the same:
 *   - the shape, the session's database and all its settings are the same, byte by byte;
 *   - the literals (expr/lift.h) and parameters are as the plan assumes;
 *   - its catalog is still the newest one known, and the user has the privileges that it needs.
 * A shape can have several plans, for literals that are pinned or of another size. The cache owns
 * them, and hands out copies.
 *
 * If a shape's plans are not used again, as when a pinned literal changes every time, it runs out
 * of credit. Most of its statements are then planned without lifting and not cached.
 *
 * Bounds: below. A new shape replaces the least recently used one of PLAN_CACHE_WAYS, and a full
 * cache is emptied. Threads: one at a time.
 */
#ifndef DROVER_AGENT_PLANNER_CACHE_H
#define DROVER_AGENT_PLANNER_CACHE_H

#include "agent/planner/expr/lift.h"
#include "agent/planner/planner.h"

#define PLAN_CACHE_SHAPES 2048
#define PLAN_CACHE_WAYS 4
#define PLAN_CACHE_VARIANTS 16 /* plans of one shape */
#define PLAN_CACHE_PLAN_BYTES 65536
#define PLAN_CACHE_BYTES (32u << 20)

/* The catalog that a plan was resolved with. */
struct plan_origin {
	char database[SQL_NAMESPACE_MAX]; /* "": it needed none */
	uint64_t namespace, group, index;
};

struct plan_cache_entry {
	uint64_t hash, used;
	int credit;
	struct cached_plan *plans; /* the most recently used comes first */
};

/* Begins zeroed. */
struct plan_cache {
	struct plan_cache_entry entries[PLAN_CACHE_SHAPES];
	size_t bytes;
	uint64_t hits, misses;
	/* Of the statement at hand. */
	struct shape shape;
	struct lifting lifting;
	struct plan_cache_entry *entry;
};

enum plan_cache_result {
	PLAN_CACHE_HIT,	 /* *d has the plan, and the statement ends at shape.end */
	PLAN_CACHE_MISS, /* plan it with `lifting`, and offer the plan to plan_cache_add() */
	PLAN_CACHE_SKIP,
};

/* Looks for the first statement of `sql`. */
enum plan_cache_result plan_cache_find(struct plan_cache *cache, struct slice sql,
				       const struct plan_context *c, struct plan *d);

/* After PLAN_CACHE_MISS: has the shape been planned before, without getting a cached plan? */
bool plan_cache_tries_again(const struct plan_cache *cache);
/* Can the plan be reused for later statements? */
bool plan_cache_accepts(const struct plan *d);
void plan_cache_add(struct plan_cache *cache, const struct plan *d, const struct plan_session *s,
		    const struct plan_origin *origin);

#endif

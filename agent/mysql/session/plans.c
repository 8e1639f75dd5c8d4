#include "agent/mysql/session/plans.h"

#include "agent/mysql/session/session.h"
#include "agent/mysql/session/time_limit.h"
#include "agent/planner/authorize.h"
#include "agent/planner/finish.h"
#include "agent/planner/translate/fallback.h"
#include "agent/sql/normalize.h"
#include "common/allowance.h"

#include <string.h>
#include <strings.h>

#define LIFTING_ROUNDS 3

/* Records which catalogs the planner uses. */
struct catalog_watch {
	const struct plan_context *c;
	struct plan_origin origin;
	bool several;
	struct plan *d;
	bool unchecked; /* it asked for a database whose tables the statement does not read */
	const struct catalog *used[CATALOGS_MAX];
	unsigned used_n;
};

/* Another thread may apply a schema change at any time, which outdates the catalog. The planner
 * relies on getting it again, and the store rejects a plan that is outdated. */
static const struct catalog *stable_catalog(struct catalog_watch *w, const char *database)
{
	for (unsigned i = 0; i < w->used_n; i++)
		if (strcasecmp(w->used[i]->database, database) == 0) {
			w->d->schema = w->used[i]->index; /* like catalogs_for_plan() */
			return w->used[i];
		}
	const struct catalog *found = w->c->catalog(w->c->ctx, database);
	if (found && w->used_n < CATALOGS_MAX)
		w->used[w->used_n++] = found;
	return found;
}

static const struct catalog *watch(void *ctx, const char *database)
{
	struct catalog_watch *w = ctx;
	const struct catalog *found = stable_catalog(w, database);

	if (found) {
		struct plan_origin o = {.namespace = found->namespace,
					.group = found->group,
					.index = found->index};
		memcpy(o.database, found->database, sizeof o.database);
		w->several |= w->origin.database[0] && strcmp(w->origin.database, o.database) != 0;
		w->origin = o;
		const char *first = w->d->database[0] ? w->d->database : w->c->session->database;
		w->unchecked |= !w->d->names_tables || (strcasecmp(first, database) != 0 &&
							!plan_source(w->d, slice_str(database)));
	}
	return found;
}

/* Anything unusual, from an error to a warning, is left to a planning with all literals in place.
 */
static int plan_lifted(struct plan *d, struct slice sql, size_t *ret_end, struct plan_context *c,
		       struct err *e)
{
	struct lifting *l = c->lifting;

	for (int round = 0; l && round < LIFTING_ROUNDS; round++) {
		int rc = plan_next(d, sql, ret_end, c, e);
		bool settled = lift_settle(l), usual = rc == PLAN_DONE && plan_cache_accepts(d);
		if (!l->any || (rc == PLAN_WAITS && !d->uncacheable) ||
		    (settled && usual && lift_bind(l->lifts, l->shape, d)))
			return rc;
		*ret_end = 0;
		if (settled)
			break;
	}
	if (l)
		lift_begin(l, l->shape);
	c->lifting = NULL;
	return plan_next(d, sql, ret_end, c, e);
}

static int translate(struct plan *d, struct lexer *l, struct plan_context *c, struct err *e)
{
	size_t end = 0;
	int rc = plan_lifted(d, slice_of(l->p, (size_t)(l->end - l->p)), &end, c, e);

	c->lifting = NULL;

	if (!allowance_spend(0)) /* the caller discards the plan */
		return ERR_TIMEOUT;
	if ((rc == PLAN_NOT || rc < 0) && (rc = fallback_next(d, l, c, rc, e)) == 1)
		rc = authorize_fallback(d, c, e);
	l->p += end;
	return rc == 1 && finish_descriptors(d, e) ? ERR_LIMIT : rc;
}

bool plans_need_newest(const struct mysql_session *s)
{
	return (s->variables.read_consistency == SQL_LINEARIZABLE || s->run.plans_whole ||
		s->failover) &&
	       s->run.tries == 0 && !(read_views_active(s) && s->read_views.consistent);
}

/* Will the statement's request be rejected if its definitions are outdated (SQL_SCHEMA)? */
static bool is_checked(const struct plan *d, const struct catalog_watch *w)
{
	const char *database = d->database[0] ? d->database : w->c->session->database;

	if (d->attached_n)
		return !w->unchecked;
	return d->schema && d->statements_n && !w->several &&
	       strcasecmp(database, w->origin.database) == 0;
}

/* An error such as "no such table" comes from this node's definitions alone, so a linearizable
 * or a proxy's session reads them again first. Calls of routines have a cheaper check in
 * procedure.c. */
static int translate_watched(struct plan *d, struct lexer *l, struct catalog_watch *w,
			     struct err *e)
{
	struct plan_context watched = *w->c;

	watched.catalog = watch;
	watched.ctx = w;
	int rc = translate(d, l, &watched, e);
	bool unchecked = rc < 0 || (rc == 1 && d->kind != PLAN_SESSION && !is_checked(d, w));
	if (!unchecked || !w->origin.database[0] || !plans_need_newest(w->c->ctx))
		return rc;
	plan_clear(d);
	memcpy(d->database, w->origin.database, sizeof d->database);
	return PLAN_WAITS;
}

static bool may_cache(const struct plan_context *c)
{
	const struct plan_session *s = c->session;

	return s->functions && !s->frame && s->variables->plan_cache &&
	       buf_ok(&s->variables->settings) && !temporaries_any(c->temporaries) &&
	       !(c->locked && c->locked->database[0]);
}

int plans_next(struct plan_cache *cache, struct plan *d, struct lexer *l,
	       const struct plan_context *c, struct err *e)
{
	struct slice sql = slice_of(l->p, (size_t)(l->end - l->p));
	enum plan_cache_result found = cache && !l->executable && may_cache(c)
					       ? plan_cache_find(cache, sql, c, d)
					       : PLAN_CACHE_SKIP;
	char digest[NORMALIZE_BYTES_MAX];

	if (cache && found == PLAN_CACHE_SKIP)
		cache->entry = NULL;
	if (found == PLAN_CACHE_HIT) {
		l->p += cache->shape.end;
		return 1;
	}
	struct plan_context own = *c;
	struct catalog_watch w = {.c = &own, .d = d};
	own.lifting = found == PLAN_CACHE_MISS ? &cache->lifting : NULL;
	int rc = translate_watched(d, l, &w, e);
	d->hinted_ms = time_limit_hinted_ms(sql);
	if (rc == 1 && own.lifting && allowance_spend(0) && !w.several && plan_cache_accepts(d) &&
	    l->p == sql.p + cache->shape.end) {
		lift_settle(own.lifting);
		d->digest = ast_keep(&d->memory, query_timing_digest(c->ctx, sql, digest));
		plan_cache_add(cache, d, c->session, &w.origin);
	}
	return rc;
}

#include "agent/planner/cache.h"

#include "agent/planner/expr/compare.h"
#include "agent/planner/context/param.h"
#include "agent/planner/context/sql_mode.h"

#include <stdlib.h>
#include <string.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#define CREDIT_MAX (2 * PLAN_CACHE_VARIANTS)
/* A hit earns a shape one credit, and a miss costs one. A shape that runs out of credit is not
 * planned for the cache again until after this many misses. */
#define RETRY_EVERY 64

struct cached_plan {
	struct cached_plan *next;
	size_t bytes;
	struct plan d; /* its memory also has all of the following */
	struct plan_origin origin;
	struct slice key, database, settings;
	struct lift *lifts;
};

/* --- copies --- */

struct copier {
	struct ast_memory *memory;
	bool failed;
};

static void *copy_bytes(struct copier *c, const void *from, size_t n)
{
	void *to = n && !c->failed ? ast_allocate(c->memory, n) : NULL;

	c->failed |= n && !to;
	return to ? memcpy(to, from, n) : NULL;
}

static void copy_text(struct copier *c, struct slice *s)
{
	if (s->p)
		s->p = s->n ? copy_bytes(c, s->p, s->n) : (const uint8_t *)"";
}

/* *to must be empty, except for its values. */
static bool copy_plan(struct plan *to, const struct plan *from)
{
	struct buf sql = to->sql, names = to->names;
	struct ast_memory memory = to->memory;
	const struct value *values = to->values;
	struct copier c = {&to->memory, false};

	*to = *from;
	to->sql = sql;
	to->names = names;
	to->memory = memory;
	to->values = values;
	buf_append(&to->sql, from->sql.data, from->sql.len);
	copy_text(&c, &to->target);
	copy_text(&c, &to->digest);
	copy_text(&c, &to->permissions);
	to->descriptors =
		copy_bytes(&c, from->descriptors, from->descriptors_n * sizeof *from->descriptors);
	for (unsigned i = 0; to->descriptors && i < to->descriptors_n; i++) {
		copy_text(&c, &to->descriptors[i].notes);
		copy_text(&c, &to->descriptors[i].hints);
		copy_text(&c, &to->descriptors[i].access);
	}
	to->columns = copy_bytes(&c, from->columns, from->columns_n * sizeof *from->columns);
	for (uint32_t i = 0; to->columns && i < to->columns_n; i++) {
		copy_text(&c, &to->columns[i].name);
		copy_text(&c, &to->columns[i].original);
		copy_text(&c, &to->columns[i].table);
		copy_text(&c, &to->columns[i].original_table);
		copy_text(&c, &to->columns[i].database);
	}
	if (from->notes && (to->notes = copy_bytes(&c, from->notes, sizeof *from->notes)))
		copy_text(&c, &to->notes->text);
	return !c.failed && buf_ok(&to->sql);
}

static void copy_lift(struct copier *c, struct lift *l)
{
	struct slice *values = copy_bytes(c, l->type.values, l->type.values_n * sizeof *values);

	for (uint32_t i = 0; values && i < l->type.values_n; i++)
		copy_text(c, &values[i]);
	l->type.values = values;
	if (l->use != LIFT_PINNED)
		l->token = (struct slice){0};
	copy_text(c, &l->token);
}

/* Frees the plans from *first on. */
static void drop(struct plan_cache *cache, struct cached_plan **first)
{
	for (struct cached_plan *p; (p = *first); free(p)) {
		*first = p->next;
		cache->bytes -= p->bytes;
		plan_done(&p->d);
	}
}

/* --- finding --- */

static bool suits_param(const struct plan *d, uint64_t bit, const struct param *p)
{
	return (!(d->text_params & bit) || params_suits_text(p)) &&
	       (!(d->number_params & bit) || params_suits_number(p)) &&
	       (!(d->sum_params & bit) || params_suits_sum(p)) &&
	       (!(d->bytes_params & bit) || params_suits_bytes(p)) &&
	       (!(d->date_params & bit) || compare_suits_time(p, false)) &&
	       (!(d->time_params & bit) || compare_suits_time(p, true)) &&
	       !(d->no_decimal_params & bit && params_is_decimal(p)) &&
	       !(d->stringless_params & bit && params_is_string(p)) &&
	       !((params_is_double(p) ? d->realless_params : d->real_params) & bit) &&
	       !((params_is_large(p) ? d->no_large_params : d->no_lookalike_params) & bit &&
		 params_looks_large(p)) &&
	       !(d->unambiguous_params & bit &&
		 (params_is_text_with_zero(p) || params_looks_large(p)));
}

static bool has_class(const struct plan *d, uint32_t i, const struct param *p)
{
	return i >= PLAN_CLASSED_PARAMS_MAX || !(d->classed_params >> i & 1) ||
	       d->param_classes[i] == params_class(p);
}

static bool applies(const struct cached_plan *p, struct slice key, const struct plan_session *s)
{
	for (uint32_t i = 0; i < s->params_n; i++)
		if (!suits_param(&p->d, plan_param_bit(i), &s->params[i]) ||
		    !has_class(&p->d, i, &s->params[i]))
			return false;
	return slice_eq(p->key, key) && slice_eq(p->database, slice_str(s->database)) &&
	       slice_eq(p->settings, buf_slice(&s->variables->settings));
}

static bool is_current(const struct plan_origin *o, const struct plan_context *c)
{
	const struct catalog *now = o->database[0] ? c->catalog(c->ctx, o->database) : NULL;

	return !o->database[0] || (now && now->index == o->index &&
				   now->namespace == o->namespace && now->group == o->group);
}

static struct plan_cache_entry *entry_of(struct plan_cache *cache, const struct plan_session *s)
{
	const struct buf *settings = &s->variables->settings;
	uint64_t hash = XXH3_64bits(cache->shape.key.p, cache->shape.key.n) +
			3 * XXH3_64bits(s->database, strlen(s->database)) +
			5 * XXH3_64bits(settings->data, settings->len);
	struct plan_cache_entry
		*ways = &cache->entries[hash % (PLAN_CACHE_SHAPES / PLAN_CACHE_WAYS) *
					PLAN_CACHE_WAYS],
		*oldest = ways;

	for (size_t i = 0; i < PLAN_CACHE_WAYS; i++) {
		if (ways[i].hash == hash)
			return &ways[i];
		if (ways[i].used < oldest->used)
			oldest = &ways[i];
	}
	drop(cache, &oldest->plans);
	*oldest = (struct plan_cache_entry){.hash = hash, .credit = CREDIT_MAX};
	return oldest;
}

/* A prepared statement with parameters is its own shape, and needs no lexing. */
static bool read_shape(struct shape *shape, struct slice sql, const struct plan_session *s)
{
	if (!s->params_n)
		return sql.n && shape_scan(shape, sql, sql_mode_of_parser(s->variables->modes)) &&
		       !shape->has_params;
	shape->key = sql;
	shape->end = sql.n;
	shape->has_params = true;
	shape->literals_n = 0;
	return sql.n <= SHAPE_BYTES_MAX;
}

static bool use_entry(struct plan_cache *cache, const struct plan_context *c, struct plan *d)
{
	struct plan_cache_entry *entry = cache->entry;
	struct permission_checker checker = plan_checker(c->session);
	struct err ignored;

	plan_clear(d);
	for (struct cached_plan **at = &entry->plans, *p; (p = *at); at = &p->next) {
		if (!applies(p, cache->shape.key, c->session) ||
		    !lift_bind(p->lifts, &cache->shape, d) || !is_current(&p->origin, c))
			continue;
		*at = p->next;
		p->next = entry->plans;
		entry->plans = p;
		return permission_check_list(p->d.permissions, &checker, &ignored) == 0 &&
		       copy_plan(d, &p->d);
	}
	return false;
}

enum plan_cache_result plan_cache_find(struct plan_cache *cache, struct slice sql,
				       const struct plan_context *c, struct plan *d)
{
	struct plan_cache_entry *entry = cache->entry =
		read_shape(&cache->shape, sql, c->session) ? entry_of(cache, c->session) : NULL;
	bool hit = entry && use_entry(cache, c, d);

	cache->hits += hit;
	cache->misses += !hit;
	if (!entry)
		return PLAN_CACHE_SKIP;
	entry->used = cache->hits + cache->misses;
	if (hit) {
		entry->credit += entry->credit < CREDIT_MAX;
		return PLAN_CACHE_HIT;
	}
	if (--entry->credit == -RETRY_EVERY)
		entry->credit = 0;
	if (entry->credit < 0)
		return PLAN_CACHE_SKIP;
	lift_begin(&cache->lifting, &cache->shape);
	return PLAN_CACHE_MISS;
}

bool plan_cache_tries_again(const struct plan_cache *cache)
{
	const struct plan_cache_entry *entry = cache->entry;

	return entry && !entry->plans && entry->credit >= 0 && entry->credit < CREDIT_MAX - 1;
}

/* --- adding --- */

bool plan_cache_accepts(const struct plan *d)
{
	return (d->kind == PLAN_READ || d->kind == PLAN_WRITE || d->kind == PLAN_BEGIN ||
		d->kind == PLAN_COMMIT || d->kind == PLAN_ROLLBACK) &&
	       !d->uncacheable && !d->names_n && !d->tree &&
	       (!d->notes || (d->falls_back && !d->notes->next));
}

void plan_cache_add(struct plan_cache *cache, const struct plan *d, const struct plan_session *s,
		    const struct plan_origin *origin)
{
	struct cached_plan *p = d->sql.len < PLAN_CACHE_PLAN_BYTES ? malloc(sizeof *p) : NULL;
	uint32_t n = cache->shape.literals_n;

	if (!p)
		return;
	*p = (struct cached_plan){.origin = *origin,
				  .key = cache->shape.key,
				  .database = slice_str(s->database),
				  .settings = buf_slice(&s->variables->settings)};
	plan_init(&p->d);
	struct copier c = {&p->d.memory, !copy_plan(&p->d, d)};
	copy_text(&c, &p->key);
	copy_text(&c, &p->database);
	copy_text(&c, &p->settings);
	p->lifts = copy_bytes(&c, cache->lifting.lifts, n * sizeof *p->lifts);
	for (uint32_t i = 0; p->lifts && i < n; i++)
		copy_lift(&c, &p->lifts[i]);
	cache->bytes += p->bytes = sizeof *p + ast_bytes(&p->d.memory) + p->d.sql.cap;
	if (c.failed) {
		drop(cache, &p);
		return;
	}
	if (cache->bytes > PLAN_CACHE_BYTES)
		for (size_t i = 0; i < PLAN_CACHE_SHAPES; i++)
			drop(cache, &cache->entries[i].plans);
	p->next = cache->entry->plans;
	cache->entry->plans = p;
	for (unsigned i = 1; p->next && i < PLAN_CACHE_VARIANTS; i++)
		p = p->next;
	drop(cache, &p->next);
}

#include "agent/planner/plan.h"

#include <string.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

static bool has_hash(const struct table_set *set, uint64_t hash)
{
	for (uint32_t i = 0; i < set->n; i++)
		if (set->hashes[i] == hash)
			return true;
	return set->any;
}

bool table_set_has(const struct table_set *set, struct slice name)
{
	return has_hash(set, XXH3_64bits(name.p, name.n));
}

void table_set_add(struct table_set *set, struct slice name)
{
	if (table_set_has(set, name))
		return;
	if (set->n == TABLE_SET_MAX)
		set->any = true;
	else
		set->hashes[set->n++] = XXH3_64bits(name.p, name.n);
}

bool table_set_meets(const struct table_set *a, const struct table_set *b)
{
	for (uint32_t i = 0; i < a->n; i++)
		if (has_hash(b, a->hashes[i]))
			return true;
	return a->any || b->any;
}

void plan_init(struct plan *d)
{
	memset(d, 0, sizeof *d);
	buf_init(&d->sql, PLAN_SQL_BYTES_MAX);
	buf_init(&d->names, VARIABLES_MAX * (VARIABLE_NAME_MAX + 32));
}

void plan_done(struct plan *d)
{
	buf_done(&d->sql);
	buf_done(&d->names);
	ast_release(&d->memory);
}

void plan_clear(struct plan *d)
{
	struct buf sql = d->sql, names = d->names;
	struct ast_memory memory = d->memory;

	buf_clear(&sql);
	buf_clear(&names);
	ast_clear(&memory);
	memset(d, 0, sizeof *d);
	d->sql = sql;
	d->names = names;
	d->memory = memory;
}

void plan_end_statement(struct plan *d)
{
	d->sql.failed |= d->statements_n == PLAN_STATEMENTS_MAX;
	d->statements_n -= d->statements_n == PLAN_STATEMENTS_MAX;
	if (d->descriptors_n > d->statements_n)
		d->descriptors_n = d->statements_n;
	d->params_of[d->statements_n] = 0;
	d->ends[d->statements_n++] = d->sql.len;
}

void plan_add(struct plan *d, struct slice sql)
{
	buf_append(&d->sql, sql.p, sql.n);
	plan_end_statement(d);
}

struct slice plan_statement(const struct plan *d, unsigned i)
{
	size_t begin = i ? d->ends[i - 1] : 0;

	return slice_of(d->sql.data + begin, d->ends[i] - begin);
}

unsigned plan_source(const struct plan *d, struct slice database)
{
	unsigned i = d->attached_n;

	while (i > 0 && !my_name_eq(slice_str(d->attached[i - 1].database), database))
		i--;
	return i;
}

static bool has_all(void *ctx, struct slice account, struct slice database, struct slice table,
		    uint32_t *ret_privileges)
{
	(void)ctx, (void)account, (void)database, (void)table;
	*ret_privileges = PRIVILEGES_ALL;
	return true;
}

struct permission_checker plan_checker(const struct plan_session *s)
{
	return (struct permission_checker){.lookup = s->privileges ? s->privileges : has_all,
					   .ctx = s->ctx,
					   .caller = s->account ? s->account : s->user};
}

uint32_t plan_privileges(const struct plan_session *s, const char *database, struct slice table)
{
	uint32_t held = 0;

	plan_checker(s).lookup(s->ctx, slice_str(""), slice_str(database), table, &held);
	return held;
}

uint32_t plan_denied(const struct plan_session *s, const char *database)
{
	return PRIVILEGES_ALL & ~plan_privileges(s, database, slice_str(""));
}

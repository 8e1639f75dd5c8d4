/* Turns the foreign keys of a table into links that agree on shared columns (key_part.h). Its
 * parents have been planned before. */
#include "console/testing/load/datagen/schema_reading.h"

struct key_part *schema_add_part(const struct schema_reading *r, struct data_table *t,
				 struct key_part part)
{
	struct key_part **end = &t->parts;

	while (*end)
		end = &(*end)->next;
	*end = pool_take(r->pool, sizeof **end);
	if (*end)
		**end = part;
	return *end;
}

static bool overlap(const struct data_columns *a, const struct data_columns *b)
{
	for (uint32_t i = 0; i < a->n; i++) {
		if (schema_columns_find(b, a->at[i]) >= 0)
			return true;
	}
	return false;
}

/* Replaces each column of `list` that is in `from` by the one at the same place in `to`. false: one
 * is not in `from`. */
static bool translate(struct data_columns *list, const struct data_columns *from,
		      const struct data_columns *to)
{
	for (uint32_t i = 0; i < list->n; i++) {
		int place = schema_columns_find(from, list->at[i]);
		if (place < 0)
			return false;
		list->at[i] = to->at[place];
	}
	return true;
}

/* Whether rows that satisfy `by` satisfy `f` too: directly, or by the foreign keys of its parent.
 */
static bool is_implied(struct data_foreign f, const struct data_foreign *by)
{
	if (by->always_null || !translate(&f.columns, &by->columns, &by->referenced))
		return false;
	if (by->parent == f.parent &&
	    memcmp(f.columns.at, f.referenced.at, f.columns.n * sizeof f.columns.at[0]) == 0)
		return true;
	for (uint32_t i = 0; i < by->parent->foreigns_n; i++) {
		const struct data_foreign *next = &by->parent->foreigns[i];
		if (next->parent != by->parent && is_implied(f, next))
			return true;
	}
	return false;
}

static bool needs_link(const struct data_table *t, const struct data_foreign *f)
{
	for (const struct data_foreign *by = t->foreigns; by < t->foreigns + t->foreigns_n; by++) {
		/* Of two equal keys the first stays. */
		if (by != f && (by->parent != t || f->parent == t) && is_implied(*f, by) &&
		    (by < f || !is_implied(*by, f)))
			return false;
	}
	return !f->always_null;
}

static bool is_same_link(const struct key_part *a, const struct key_part *b)
{
	struct data_columns columns = a->columns;

	return a->parent == b->parent && columns.n == b->columns.n &&
	       translate(&columns, &b->columns, &b->referenced) &&
	       memcmp(columns.at, a->referenced.at, columns.n * sizeof columns.at[0]) == 0;
}

/* If the first digit of the parent's key is itself a link, and `link` refers to all its columns,
 * makes the corresponding link of t (adding it if needed) the scope of `link`. */
static int add_scope(const struct schema_reading *r, struct data_table *t, struct key_part *link)
{
	for (const struct key_part *d = link->parent->parts; d; d = d->next) {
		struct key_part scope = {
			.columns = d->columns, .parent = d->parent, .referenced = d->referenced};
		if (d->role != KEY_DIGIT || d->after || !d->parent || d->parent == t ||
		    !translate(&scope.columns, &link->referenced, &link->columns))
			continue;
		for (link->scope = t->parts; link->scope; link->scope = link->scope->next) {
			if (is_same_link(link->scope, &scope))
				return 0;
		}
		link->scope = schema_add_part(r, t, scope);
		return link->scope ? 0 : schema_no_memory(r);
	}
	return 0;
}

static bool is_outermost(const struct data_table *t, const struct key_part *p)
{
	return !p->scope && p->parent != t;
}

/* Finds two links that would choose the same column independently, the narrower one first. */
static bool find_clash(const struct data_table *t, struct key_part **ret_a, struct key_part **ret_b)
{
	for (struct key_part *a = t->parts; a; a = a->next) {
		for (struct key_part *b = a->next; b && is_outermost(t, a); b = b->next) {
			if (!is_outermost(t, b) || !overlap(&a->columns, &b->columns))
				continue;
			bool swap = a->columns.n != b->columns.n
					    ? a->columns.n > b->columns.n
					    : a->parent->rank > b->parent->rank;
			*ret_a = swap ? b : a;
			*ret_b = swap ? a : b;
			return true;
		}
	}
	return false;
}

static int refuse_shared(const struct schema_reading *r, const struct data_table *t,
			 const struct key_part *a, const struct key_part *b)
{
	char of_a[SCHEMA_NAMES_MAX], of_b[SCHEMA_NAMES_MAX];

	return schema_refuse(r, &(struct data_tree){.line = t->line},
			     "the foreign keys (%s) and (%s) of '%s' share a column; that is only "
			     "supported if the keys of '%s' and '%s' both begin with a foreign key "
			     "to one table",
			     schema_columns_text(t, &a->columns, of_a),
			     schema_columns_text(t, &b->columns, of_b), t->name, a->parent->name,
			     b->parent->name);
}

static int add_scopes(const struct schema_reading *r, struct data_table *t)
{
	struct key_part *narrow, *wide;
	int rc = 0;

	while (!rc && find_clash(t, &narrow, &wide)) {
		rc = add_scope(r, t, wide);
		if (!rc && !wide->scope)
			rc = add_scope(r, t, narrow);
		if (!rc && !wide->scope && !narrow->scope)
			rc = refuse_shared(r, t, narrow, wide);
	}
	/* A link that partly overlaps the primary key gets a scope too, so that the shared columns
	 * can become a digit of that key. */
	for (struct key_part *p = t->parts; p && !rc; p = p->next) {
		if (is_outermost(t, p) && overlap(&p->columns, &t->primary) &&
		    !schema_columns_within(&p->columns, &t->primary))
			rc = add_scope(r, t, p);
	}
	return rc;
}

/* Lets a link generate its columns, except those of its scope and those that refer to
 * themselves. */
static int take_columns(const struct schema_reading *r, struct data_table *t, struct key_part *link)
{
	for (uint32_t i = 0; i < link->columns.n; i++) {
		uint32_t at = link->columns.at[i];
		struct data_column *c = &t->columns[at];
		const struct column_draft *d = &r->drafts[t - r->schema->tables][at];
		if ((link->scope && schema_columns_find(&link->scope->columns, at) >= 0) ||
		    (link->parent == t && link->referenced.at[i] == at))
			continue;
		if (c->generator->part)
			return refuse_shared(r, t, c->generator->part, link);
		if (d->generator || d->references)
			return schema_refuse(
				r, d->node,
				"a foreign key determines the values of '%s'; remove %s", c->name,
				d->generator ? "the generator" : "'references'");
		c->references = (int)(link->parent - r->schema->tables);
		c->referenced = link->referenced.at[i];
		c->generator->kind = GENERATOR_REFERENCE;
		c->generator->part = link;
		if (c->generator->skew > link->skew)
			link->skew = c->generator->skew;
	}
	return 0;
}

int schema_link(const struct schema_reading *r, struct data_table *t)
{
	for (const struct data_foreign *f = t->foreigns; f < t->foreigns + t->foreigns_n; f++) {
		struct key_part link = {
			.columns = f->columns, .parent = f->parent, .referenced = f->referenced};
		if (needs_link(t, f) && !schema_add_part(r, t, link))
			return schema_no_memory(r);
	}
	int rc = add_scopes(r, t);
	for (struct key_part *p = t->parts; p && !rc; p = p->next)
		rc = take_columns(r, t, p);
	return rc;
}

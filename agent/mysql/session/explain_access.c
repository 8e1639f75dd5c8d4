/* Derives the columns of MySQL's EXPLAIN from the way in which SQLite reads a table.
 *
 * SQLite names only the alias, which tables in different subqueries may share. So a row is derived
 * for each table that fits, and only what they agree on is kept. */
#include "agent/mysql/session/explain_state.h"

#include "common/mysql/marks.h"
#include "common/mysql/temporary.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define TEXT(s) (int)(s).n, (const char *)(s).p

[[gnu::format(printf, 2, 3)]] static struct slice printed(struct explain_plan *p,
							  const char *format, ...)
{
	char text[1024];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	struct slice copy = ast_keep(&p->memory, slice_str(text));
	p->failed |= !copy.p;
	return copy;
}

static void append(struct explain_plan *p, struct explain_names *names, struct slice name)
{
	struct slice *all = explain_allocate(p, (names->n + 1) * sizeof *all);

	if (!all)
		return;
	for (uint32_t i = 0; i < names->n; i++)
		all[i] = names->of[i];
	all[names->n++] = name;
	names->of = all;
}

static bool includes(struct explain_names names, struct slice name)
{
	for (uint32_t i = 0; i < names.n; i++)
		if (slice_eq_nocase(names.of[i], name))
			return true;
	return false;
}

static bool are_equal(struct explain_names a, struct explain_names b)
{
	for (uint32_t i = 0; i < a.n && a.n == b.n; i++)
		if (!slice_eq(a.of[i], b.of[i]))
			return false;
	return a.n == b.n;
}

/* --- keys --- */

/* An index is called table.key. Returns `key`, or all of a name that has another form. */
static struct slice without_table(struct slice index, struct slice table)
{
	return table.n && index.n > table.n + 1 && index.p[table.n] == '.' &&
			       slice_eq_nocase(slice_of(index.p, table.n), table)
		       ? slice_from(index, table.n + 1)
		       : index;
}

static bool is_unnamed_of(struct slice index, struct slice table)
{
	const uint8_t *number = index.n ? memrchr(index.p, '_', index.n) : NULL;

	index.n = number ? (size_t)(number - index.p) : 0;
	return slice_take(&index, "sqlite_autoindex_") && slice_eq_nocase(index, table);
}

/* NULL: it uses none of the table's keys. */
static const struct explained_key *key_of(const struct explained_table *t,
					  const struct explain_read *s)
{
	struct slice name = without_table(s->index, t->stored);

	if (s->by == EXPLAIN_BY_ROWID)
		return t->rowid;
	if (s->by == EXPLAIN_BY_PRIMARY)
		return t->keys_n ? t->keys : NULL;
	if (s->by != EXPLAIN_BY_INDEX)
		return NULL;
	if (is_unnamed_of(s->index, t->stored))
		return t->unnamed;
	if (name.n < s->index.n && slice_ends(name, MARK_COLLATED))
		name.n -= strlen(MARK_COLLATED);
	for (uint32_t i = 0; i < t->keys_n; i++)
		if (slice_eq_nocase(t->keys[i].name, name))
			return &t->keys[i];
	return NULL;
}

/* The name of an index that is no key of a known table. Empty: it uses no index. */
static struct slice index_name(struct explain_plan *p, const struct explained_table *t,
			       const struct explain_read *s)
{
	struct slice name = without_table(s->index, t->stored.n ? t->stored : s->alias);

	if (s->by == EXPLAIN_BY_AUTOMATIC && !t->stored.n)
		return slice_str("<auto_key0>");
	if (s->by == EXPLAIN_BY_ROWID)
		return slice_str("<rowid>");
	if (s->by == EXPLAIN_BY_PRIMARY)
		return slice_str("PRIMARY");
	return name.n && (slice_ends(name, MARK_COUNT) || slice_ends(name, MARK_PREFIX) ||
			  slice_ends(name, MARK_LETTERS))
		       ? printed(p, "<%.*s>", TEXT(name))
		       : name;
}

static bool may_serve(const struct explained_table *t, const struct explained_key *key)
{
	for (const struct explained_condition *c = t->conditions; c && key->parts_n; c = c->next)
		if (c->test != EXPLAINED_OTHER && (c->test == EXPLAINED_MATCH) == key->fulltext &&
		    slice_eq_nocase(c->column, key->parts[0].column))
			return true;
	return false;
}

static int64_t estimate_of(const struct explain_plan *p, const struct explained_table *t,
			   struct slice index, uint32_t parts)
{
	struct rd values = p->estimates.values;

	for (uint64_t i = 0; i < p->estimates.rows_n; i++) {
		struct value row[4];
		for (int k = 0; k < 4; k++)
			row[k] = value_get(&values);
		if (row[0].i == t->estimate && row[2].i == parts &&
		    (!parts || slice_eq_nocase(row[1].s, index)))
			return row[3].i;
	}
	return EXPLAIN_UNKNOWN;
}

/* --- conditions --- */

/* Is the table read after this access, or by it? Its values are then not available. */
static bool comes_later(const struct explain_access *a, const struct explained_table *t)
{
	while (t && a && !slice_eq(a->search->alias, t->alias))
		a = a->next;
	return t && a;
}

/* The condition that gives the column its value in a search, or NULL. */
static const struct explained_condition *
source_of(const struct explain_access *a, const struct explained_table *t, struct slice column)
{
	const struct explained_condition *best = NULL;
	int best_rank = 0;

	for (const struct explained_condition *c = t->conditions; c; c = c->next) {
		if (c->test > EXPLAINED_SUBQUERY || !slice_eq_nocase(c->column, column) ||
		    comes_later(a, c->other))
			continue;
		int rank = c->alternative || c->test >= EXPLAINED_LIST ? 1
			   : c->constant			       ? 4
			   : c->other				       ? 3
								       : 2;
		if (rank > best_rank) {
			best = c;
			best_rank = rank;
		}
	}
	return best;
}

static struct slice ref_of(struct explain_plan *p, const struct explained_condition *c)
{
	const struct explained_table *t = c->other;

	if (!t)
		return slice_str(c->constant ? "const" : "func");
	return printed(p, "%.*s%s%.*s.%.*s", TEXT(t->database), t->database.n ? "." : "",
		       TEXT(t->name), TEXT(c->other_column));
}

/* For a search by equalities: sets `type` and `refs`. SQLite describes IN and = alike. */
static void describe_lookup(struct explain_plan *p, struct explain_access *a,
			    const struct explained_table *t, bool unique)
{
	bool constant = true, known = a->parts.n > 0, list = false;

	for (uint32_t i = 0; i < a->parts.n; i++) {
		const struct explained_condition *c = source_of(a, t, a->parts.of[i]);
		known &= c && !c->alternative;
		constant &= c && c->constant;
		list |= c && (c->test == EXPLAINED_LIST || (c->alternative && c->constant));
		unique &= !c || c->test != EXPLAINED_NULL;
		if (c)
			append(p, &a->refs, ref_of(p, c));
	}
	a->type = list		      ? EXPLAIN_RANGE
		  : !unique	      ? EXPLAIN_REF
		  : known && constant ? EXPLAIN_CONST
				      : EXPLAIN_EQ_REF;
	if (list || !known)
		a->refs.n = 0;
}

static bool has_filter(const struct explain_access *a, const struct explained_table *t)
{
	for (const struct explained_condition *c = t->conditions; c; c = c->next)
		if (c->test == EXPLAINED_OTHER || (c->constant && !includes(a->parts, c->column)))
			return true;
	return false;
}

/* --- rows --- */

static void describe_key(struct explain_plan *p, struct explain_access *a,
			 const struct explained_table *t, const struct explain_read *s)
{
	const struct explained_key *key = key_of(t, s);
	struct slice name = key ? key->name : index_name(p, t, s);
	uint32_t used = s->equal_n + s->range_n ?: UINT32_MAX, bytes = 0;
	bool known = key != NULL;

	for (uint32_t i = 0; key && i < key->parts_n && i < used; i++) {
		if (used != UINT32_MAX && !includes(a->parts, key->parts[i].column))
			append(p, &a->parts, key->parts[i].column);
		bytes += key->parts[i].bytes;
		known &= key->parts[i].bytes > 0;
	}
	for (uint32_t i = 0; s->by == EXPLAIN_BY_AUTOMATIC && i < s->equal_n; i++)
		append(p, &a->parts, s->columns[i]);
	if (!name.n || includes(a->keys, name))
		return;
	append(p, &a->keys, name);
	if (known)
		append(p, &a->key_lengths, printed(p, "%u", bytes));
}

/* Does it look up rowids that no condition names? They come from a subquery of the planner's or
 * SQLite's own, which may have applied the conditions, or from a full-text index. */
static bool has_given_rowids(const struct explain_access *a, const struct explained_table *t)
{
	return a->search->by == EXPLAIN_BY_ROWID && a->search->equal_n &&
	       !(t->rowid && source_of(a, t, t->rowid->parts[0].column));
}

static const struct explained_key *fulltext_key(const struct explain_access *a,
						const struct explained_table *t)
{
	if (!has_given_rowids(a, t))
		return NULL;
	for (uint32_t i = 0; i < t->keys_n; i++)
		if (t->keys[i].fulltext && may_serve(t, &t->keys[i]))
			return &t->keys[i];
	return NULL;
}

static void describe_type(struct explain_plan *p, struct explain_access *a,
			  const struct explained_table *t)
{
	const struct explain_read *s = a->search;
	const struct explained_key *key = key_of(t, s);
	bool unique =
		s->by == EXPLAIN_BY_ROWID || (key && key->unique && s->equal_n >= key->parts_n);

	if (s->next)
		a->type = a->keys.n > 1 ? EXPLAIN_INDEX_MERGE : EXPLAIN_RANGE;
	else if (s->answers_in)
		a->type = unique ? EXPLAIN_UNIQUE_SUBQUERY : EXPLAIN_INDEX_SUBQUERY;
	else if (s->by == EXPLAIN_BY_AUTOMATIC && t->stored.n) /* it is built from all rows */
		a->type = EXPLAIN_ALL;
	else if (s->range_n || slice_is(s->alias, " walk")) /* agent/planner/query/range.h */
		a->type = EXPLAIN_RANGE;
	else if (s->equal_n)
		describe_lookup(p, a, t, unique);
	else if (a->keys.n)
		a->type = EXPLAIN_INDEX;
	else if (s->scans || a->derived) /* otherwise MIN or MAX may read one row or all */
		a->type = EXPLAIN_ALL;

	if (a->type == EXPLAIN_CONST || a->type == EXPLAIN_EQ_REF ||
	    a->type == EXPLAIN_UNIQUE_SUBQUERY)
		a->rows = 1;
	else if (a->type == EXPLAIN_REF || a->type == EXPLAIN_INDEX_SUBQUERY)
		a->rows = estimate_of(p, t, s->index, s->equal_n);
	else if (a->type == EXPLAIN_ALL || (a->type == EXPLAIN_INDEX && s->scans && key))
		a->rows = estimate_of(p, t, s->index, 0);
}

/* The row, if the access reads this table. */
static struct explain_access describe(struct explain_plan *p, struct explain_access a,
				      const struct explained_table *t)
{
	const struct explained_key *fulltext = fulltext_key(&a, t);

	a.table = t->name;
	a.rows = EXPLAIN_UNKNOWN;
	if (fulltext) {
		a.type = EXPLAIN_FULLTEXT;
		append(p, &a.keys, fulltext->name);
	} else {
		for (const struct explain_read *s = a.search; s; s = s->next)
			describe_key(p, &a, t, s);
		describe_type(p, &a, t);
	}
	if (a.key_lengths.n != a.keys.n)
		a.key_lengths.n = 0;
	for (const struct explained_key *key = t->keys; key && key < t->keys + t->keys_n; key++)
		if (may_serve(t, key) || (a.parts.n && includes(a.keys, key->name)))
			append(p, &a.possible_keys, key->name);
	a.filters = has_filter(&a, t) && !has_given_rowids(&a, t);
	return a;
}

static void keep_common(struct explain_access *a, const struct explain_access *b)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < a->possible_keys.n; i++)
		if (includes(b->possible_keys, a->possible_keys.of[i]))
			a->possible_keys.of[n++] = a->possible_keys.of[i];
	a->possible_keys.n = n;
	if (!are_equal(a->refs, b->refs))
		a->refs.n = 0;
	if (!are_equal(a->key_lengths, b->key_lengths))
		a->key_lengths.n = 0;
	if (!are_equal(a->keys, b->keys))
		a->keys.n = a->parts.n = 0;
	if (a->type != b->type) /* these differ only by the conditions */
		a->type = a->rows == 1 && b->rows == 1 ? EXPLAIN_EQ_REF : EXPLAIN_TYPE_UNKNOWN;
	if (a->rows != b->rows)
		a->rows = EXPLAIN_UNKNOWN;
	a->filters &= b->filters;
}

/* How well the table fits; 0: not at all. The planner's own subqueries, and those of IN, may not
 * have the client's alias. */
static int fit_of(const struct explained_table *t, const struct explain_read *s)
{
	const struct explained_key *key = key_of(t, s);
	bool owns_index = t->stored.n && (without_table(s->index, t->stored).n < s->index.n ||
					  is_unnamed_of(s->index, t->stored));

	if (s->answers_in || !slice_eq(t->alias, s->alias))
		return owns_index || (t->stored.n && slice_eq(t->stored, s->alias));
	/* Conditions decide between tables of the same alias: a key that could be used mostly is.
	 */
	return 2 + 2 * owns_index + (key && !s->scans && may_serve(t, key));
}

/* For a table that the planner has not noted. Its own names begin with a space. */
static struct slice shown_name(struct explain_plan *p, struct slice alias)
{
	if (slice_take(&alias, " "))
		return printed(p, "<%.*s>", TEXT(alias));
	if (slice_take(&alias, "(") && alias.n) /* (subquery-2), (join-1) */
		return printed(p, "<%.*s>", (int)alias.n - 1, (const char *)alias.p);
	return temporary_shown(alias);
}

static void complete_access(struct explain_plan *p, struct explain_access *a)
{
	const struct explain_access given = *a;
	int best = 0;

	for (const struct explained_table *t = p->x->tables; t; t = t->next) {
		int fit = a->derived && t->stored.n ? 0 : fit_of(t, a->search);
		if (!fit || fit < best)
			continue;
		struct explained_table bare = *t;
		if (fit == 1)
			bare.conditions = NULL;
		struct explain_access row = describe(p, given, &bare);
		if (fit > best)
			*a = row;
		else
			keep_common(a, &row);
		best = fit;
	}
	if (!best)
		*a = describe(p, given,
			      &(struct explained_table){.name = explain_cte_name(a->search->alias),
							.estimate = UINT32_MAX});
	a->table = shown_name(p, a->table);
}

void explain_complete(struct explain_plan *p, struct explain_block *b)
{
	for (struct explain_access *a = b->accesses; a && !p->failed; a = a->next)
		complete_access(p, a);
	for (b = b->first; b; b = b->next)
		explain_complete(p, b);
}

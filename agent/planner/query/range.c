#include "agent/planner/query/range.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/block.h"

#define PARTS_MAX 8  /* of AND and OR, whose bounds are put together */
#define HEIGHT_MAX 6 /* of an OR that is looked into */

/* --- keys --- */

static bool begins_index(const struct my_table *t, const struct my_column *c)
{
	for (uint32_t i = 0; i < t->keys_n; i++) {
		const struct my_key *key = &t->keys[i];
		if ((key->kind == MY_PRIMARY || define_has_index(key)) && key->parts_n &&
		    key->parts[0].column == (uint32_t)(c - t->columns))
			return true;
	}
	return false;
}

static bool key_of(struct emit *m, const struct scope_table *table, const struct scope_column *c,
		   struct range_key *ret)
{
	struct range_key k = {.table = table, .column = c};

	if (m->function_limit || !(c->flags & MY_FIRST_IN_KEY) || !my_type_text(c->type))
		return false;
	k.typed = resolve_column(m, table, c);
	if (!spelling_place(m, k.typed, &k.place) || !begins_index(k.place.table, k.place.column) ||
	    my_table_column(k.place.table, slice_str("rowid")) != UINT32_MAX)
		return false;
	*ret = k;
	return true;
}

static const struct scope_column *column_of(struct emit *m, const struct ast *x,
					    const struct scope_table **ret_table)
{
	return x->kind == AST_COLUMN && m->scope ? scope_column(m, m->scope, x, ret_table) : NULL;
}

bool range_key_of(struct emit *m, const struct ast *x, struct range_key *ret)
{
	const struct scope_table *table;
	const struct scope_column *c = column_of(m, x, &table);

	return c && key_of(m, table, c, ret);
}

static bool is_key(struct emit *m, const struct ast *x, const struct range_key *k)
{
	const struct scope_table *table;

	return column_of(m, x, &table) == k->column;
}

static unsigned order_of(const struct range_key *k)
{
	return collation_order(collation_of(k->place.column->type.collation));
}

/* --- bounds --- */

/* Has it the same value for all rows, however often it is written? */
static bool is_steady(const struct emit *m, const struct ast *x)
{
	if (x->kind == AST_TEXT || x->kind == AST_INTEGER || x->kind == AST_PARAM)
		return true;
	if (x->kind == AST_VARIABLE)
		return m->assigned_n == 0;
	if (x->kind != AST_INTRODUCED && (x->kind != AST_OP || x->word != S_CONCAT) &&
	    (x->kind != AST_CALL || !call_is(x, "CONCAT LOWER UPPER TRIM")))
		return false;
	for (x = x->first; x; x = x->next)
		if (!is_steady(m, x))
			return false;
	return true;
}

static const struct term *side(struct emit *m, const struct range_key *k, const struct ast *x)
{
	return is_steady(m, x) ? spelling_side(m, resolve_raw(m, x), k->typed) : NULL;
}

/* The walk treats a bound as a prefix. A space after the upper one excludes most longer strings. */
static const struct term *bound(struct emit *m, const struct term *value, bool most)
{
	return value ? TERM(m, most ? "%||' '" : "%||''", value) : NULL;
}

static bool begins_open(const struct ast *pattern)
{
	while (pattern->kind != AST_TEXT && pattern->first)
		pattern = pattern->first;
	return pattern->kind == AST_TEXT && pattern->text.n > 0 &&
	       (*pattern->text.p == '%' || *pattern->text.p == '_');
}

/* LIKE's pattern and its escape, as arguments; NULL: they give no prefix to search for. */
static const struct term *pattern_of(struct emit *m, const struct range_key *k,
				     const struct ast *like)
{
	const struct ast *pattern = like->first->next, *escape = pattern->next;

	if (begins_open(pattern) || !side(m, k, pattern) || (escape && escape->kind != AST_TEXT))
		return NULL;
	return operands_list(m, resolve_each(m, pattern, NULL, resolve_shown));
}

static struct range_bounds of_pattern(struct emit *m, const struct term *pattern)
{
	const struct term *start = pattern ? TERM(m, "my_like_start(%)", pattern) : NULL;

	return (struct range_bounds){start, start, pattern != NULL};
}

/* Of rows, (a, b) > (1, 2), the first values decide. */
static struct range_bounds of_comparison(struct emit *m, const struct range_key *k,
					 const struct ast *x)
{
	const struct ast *a = x->first, *b = a->next;
	bool above = x->word == S_GT || x->word == S_GE, equal = x->word == S_EQ;
	struct range_bounds r = {0};

	if (a->kind == AST_ROW && b->kind == AST_ROW) {
		a = a->first;
		b = b->first;
	}
	bool turned = !is_key(m, a, k);
	if (turned && !is_key(m, b, k))
		return r;
	const struct term *value = side(m, k, turned ? a : b);
	if (equal || above != turned)
		r.least = bound(m, value, false);
	if (equal || above == turned)
		r.most = bound(m, value, true);
	return r;
}

static const struct term *choose(struct emit *m, const struct range_key *k, const char *function,
				 const struct term *a, const struct term *b)
{
	return TERM(m, "%((%)%,%)", function, a, collate_order(k->typed), b);
}

/* AND: each part's bounds hold, and the closest are taken. */
static struct range_bounds of_all(struct emit *m, const struct range_key *k, const struct ast *x)
{
	struct range_bounds all = {0};
	unsigned n = 0;

	for (x = x->first; x && n < PARTS_MAX; x = x->next) {
		struct range_bounds one = range_bounds_of(m, k, x);
		if (one.least)
			all.least =
				all.least ? choose(m, k, "max", all.least, one.least) : one.least;
		if (one.most)
			all.most = all.most ? choose(m, k, "min", all.most, one.most) : one.most;
		all.like |= one.like;
		n += one.least || one.most;
	}
	return all;
}

/* OR: takes the widest bounds. LIKE prefixes cannot be combined so: "a" covers more than "ab". */
static struct range_bounds of_any(struct emit *m, const struct range_key *k, const struct ast *x)
{
	struct range_bounds all = range_bounds_of(m, k, x->first);
	unsigned n = 1;

	for (x = x->first->next; x && (all.least || all.most); x = x->next) {
		struct range_bounds one = range_bounds_of(m, k, x);
		if (all.like || one.like || n++ == PARTS_MAX)
			return (struct range_bounds){0};
		all.least =
			all.least && one.least ? choose(m, k, "min", all.least, one.least) : NULL;
		all.most = all.most && one.most ? choose(m, k, "max", all.most, one.most) : NULL;
	}
	return all;
}

struct range_bounds range_bounds_of(struct emit *m, const struct range_key *k, const struct ast *x)
{
	struct range_bounds none = {0};

	if (x->kind != AST_OP || x->flags & AST_F_NOT || !emit_ok(m))
		return none;
	switch (x->word) {
	case W_AND:
		return of_all(m, k, x);
	case W_OR:
		return x->height <= HEIGHT_MAX ? of_any(m, k, x) : none;
	case W_LIKE:
		return is_key(m, x->first, k) ? of_pattern(m, pattern_of(m, k, x)) : none;
	case W_BETWEEN: {
		if (!is_key(m, x->first, k))
			return none;
		struct range_bounds b = {.least = bound(m, side(m, k, x->first->next), false),
					 .most = bound(m, side(m, k, x->first->next->next), true)};
		return b.least && b.most ? b : none; /* one number makes both numeric */
	}
	case S_EQ:
	case S_LT:
	case S_LE:
	case S_GT:
	case S_GE:
		return of_comparison(m, k, x);
	default:
		return none;
	}
}

/* --- other keys --- */

/* Is `x` a column whose key finds what it is compared with? */
static bool serves(struct emit *m, const struct ast *x, const struct ast *with, bool equal,
		   const struct range_key *own)
{
	const struct scope_table *table;
	struct range_key k;

	x = x->kind == AST_ROW ? x->first : x;
	const struct scope_column *c = column_of(m, x, &table);
	if (!c || !(c->flags & MY_FIRST_IN_KEY) || column_of(m, with, &table))
		return false;
	return equal || !range_key_of(m, x, &k) || (own && own->column != c);
}

bool range_is_served(struct emit *m, const struct ast *x, const struct range_key *own)
{
	if (x->kind != AST_OP || x->flags & AST_F_NOT)
		return false;
	const struct ast *a = x->first, *b = a->next;
	bool equal = x->word == S_EQ || x->word == S_NULL_SAFE;

	switch (x->word) {
	case W_AND:
	case W_OR:
		for (; a; a = a->next)
			if (range_is_served(m, a, own) == (x->word == W_AND))
				return x->word == W_AND;
		return x->word == W_OR;
	case W_IN:
		return serves(m, a, b, true, own);
	case W_IS:
		return b->kind == AST_NULL && serves(m, a, b, true, own);
	case W_LIKE:
		return !begins_open(b) && serves(m, a, b, false, own);
	case W_BETWEEN:
		return serves(m, a, b, false, own);
	default:
		return compare_sign(x->word) && x->word != S_NE &&
		       (serves(m, a, b, equal, own) || serves(m, b, a, equal, own));
	}
}

/* --- conditions --- */

static const struct term *or_null(struct emit *m, const struct term *value)
{
	return value ? value : term_word(m, "NULL");
}

const struct term *range_walk(struct emit *m, const struct range_key *k, const char *way,
			      struct range_bounds b, const struct term *wanted)
{
	const struct term *key = TERM(m, "%,%,%", term_text(m, k->place.table->name),
				      term_text(m, k->place.column->name), order_of(k));

	return TERM(m, "` walk`(%,'%',%,%%)", key, way, or_null(m, b.least), or_null(m, b.most),
		    wanted ? TERM(m, ",%", wanted) : NULL);
}

/* Tests one end of the range. A missing end is marked as always true, for SQLite's estimates. */
static const struct term *end(struct emit *m, const struct range_key *k, const char *is,
			      const struct term *value)
{
	const struct term *test = TERM(m, "%%(%,%)", k->typed, is, order_of(k), or_null(m, value));

	return value ? test : TERM(m, "likelihood(%,1.0)", test);
}

static const struct term *span(struct emit *m, const struct range_key *k, struct range_bounds b)
{
	return TERM(m, "% AND %", end(m, k, ">=my_span_from", b.least),
		    end(m, k, "<my_span_to", b.most));
}

/* The strings outside the span; `where` may be NULL. */
static const struct term *rest(struct emit *m, const struct range_key *k, struct range_bounds b,
			       const struct term *where)
{
	return TERM(m, "% IN (SELECT value FROM %%)", k->typed, range_walk(m, k, "rest", b, NULL),
		    where);
}

const struct term *range_where(struct emit *m, struct scope *scope, const struct ast *condition)
{
	struct range_key k;

	scope->where = condition;
	const struct term *all = block_resolve_where(m, condition);
	for (const struct scope_table *t = scope->tables; t; t = t->next) {
		for (uint32_t i = 0; i < t->columns_n; i++) {
			if (!key_of(m, t, &t->columns[i], &k))
				continue;
			struct range_bounds b = range_bounds_of(m, &k, condition);
			if ((b.least || b.most) && !b.like && !range_is_served(m, condition, NULL))
				all = TERM(m, "(%) AND (% OR %)", all, span(m, &k, b),
					   rest(m, &k, b, NULL));
		}
	}
	return all;
}

/* The result is NULL whenever LIKE is, so that it may stand anywhere in a condition. */
const struct term *range_like(struct emit *m, const struct ast *x)
{
	struct range_key k;

	if (!scope_in_condition(m) || !range_key_of(m, x->first, &k))
		return NULL;
	/* Only a literal is known not to begin with %, which would make the walk return all
	 * rows. */
	if (x->first->next->kind != AST_TEXT && m->scope->where &&
	    range_is_served(m, m->scope->where, NULL))
		return NULL;
	const struct term *pattern = pattern_of(m, &k, x);
	if (!pattern)
		return NULL;

	struct range_bounds b = of_pattern(m, pattern);
	const struct term *match = TERM(m, "my_like_ci(%,%)", k.typed, pattern);
	return TERM(m, "(% AND % OR % AND %)", span(m, &k, b), match, match,
		    rest(m, &k, b, TERM(m, " WHERE my_like_ci(value,%) IS NOT 0", pattern)));
}

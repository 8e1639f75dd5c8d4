#include "agent/planner/query/range.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"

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
	size_t at = m->out->len;

	if (m->plain || !(c->flags & MY_FIRST_IN_KEY) || !my_type_text(c->type))
		return false;
	k.typed = emit_column(m, table, c);
	k.sql = emit_take(m, at);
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

static struct slice side(struct emit *m, const struct range_key *k, const struct ast *x)
{
	return is_steady(m, x) ? spelling_side(m, x, k->typed) : (struct slice){0};
}

/* What a bound begins with is within it, so a blank ends the upper one. */
static struct slice bound(struct emit *m, struct slice value, bool most)
{
	size_t at = m->out->len;

	if (!value.p)
		return value;
	emit_slice(m, value);
	emit_put(m, most ? "||' '" : "||''");
	return emit_take(m, at);
}

static bool begins_open(const struct ast *pattern)
{
	while (pattern->kind != AST_TEXT && pattern->first)
		pattern = pattern->first;
	return pattern->kind == AST_TEXT && pattern->text.n > 0 &&
	       (*pattern->text.p == '%' || *pattern->text.p == '_');
}

/* LIKE's pattern and its escape, as arguments; .p NULL: they tell no beginning. */
static struct slice pattern_of(struct emit *m, const struct range_key *k, const struct ast *like)
{
	const struct ast *pattern = like->first->next, *escape = pattern->next;
	size_t at = m->out->len;

	if (begins_open(pattern) || !side(m, k, pattern).p || (escape && escape->kind != AST_TEXT))
		return (struct slice){0};
	struct typed t = operand_write(m, pattern);
	typed_as_text(m, at, &t);
	if (escape) {
		emit_put(m, ",");
		operand_write(m, escape);
	}
	return emit_take(m, at);
}

static struct range_bounds of_pattern(struct emit *m, struct slice pattern)
{
	size_t at = m->out->len;

	if (!pattern.p)
		return (struct range_bounds){0};
	emit_slice(m, pattern);
	emit_wrap(m, at, "my_like_start(", ")");
	struct slice start = emit_take(m, at);
	return (struct range_bounds){start, start, true};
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
	struct slice value = side(m, k, turned ? a : b);
	if (equal || above != turned)
		r.least = bound(m, value, false);
	if (equal || above == turned)
		r.most = bound(m, value, true);
	return r;
}

static struct slice choose(struct emit *m, const struct range_key *k, const char *function,
			   struct slice a, struct slice b)
{
	size_t at = m->out->len;

	emit_printf(m, "%s((", function);
	emit_slice(m, a);
	emit_printf(m, ")%s,", collate_order(k->typed));
	emit_slice(m, b);
	emit_put(m, ")");
	return emit_take(m, at);
}

/* AND: each part's bounds hold, and the closest are taken. */
static struct range_bounds of_all(struct emit *m, const struct range_key *k, const struct ast *x)
{
	struct range_bounds all = {0};
	unsigned n = 0;

	for (x = x->first; x && n < PARTS_MAX; x = x->next) {
		struct range_bounds one = range_bounds_of(m, k, x);
		if (one.least.p)
			all.least =
				all.least.p ? choose(m, k, "max", all.least, one.least) : one.least;
		if (one.most.p)
			all.most = all.most.p ? choose(m, k, "min", all.most, one.most) : one.most;
		all.like |= one.like;
		n += one.least.p || one.most.p;
	}
	return all;
}

/* OR: the widest. Those of patterns have no such order: "a" reaches further than "ab". */
static struct range_bounds of_any(struct emit *m, const struct range_key *k, const struct ast *x)
{
	struct range_bounds all = range_bounds_of(m, k, x->first);
	struct slice none = {0};
	unsigned n = 1;

	for (x = x->first->next; x && (all.least.p || all.most.p); x = x->next) {
		struct range_bounds one = range_bounds_of(m, k, x);
		if (all.like || one.like || n++ == PARTS_MAX)
			return (struct range_bounds){0};
		all.least = all.least.p && one.least.p ? choose(m, k, "min", all.least, one.least)
						       : none;
		all.most =
			all.most.p && one.most.p ? choose(m, k, "max", all.most, one.most) : none;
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
		return b.least.p && b.most.p ? b : none; /* one number makes numbers of all */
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

static void put_bound(struct emit *m, struct slice value)
{
	emit_put(m, ",");
	emit_slice(m, value.p ? value : slice_str("NULL"));
}

void range_begin_walk(struct emit *m, const struct range_key *k, const char *way,
		      struct range_bounds b)
{
	emit_put(m, "` walk`(");
	emit_text(m, k->place.table->name);
	emit_put(m, ",");
	emit_text(m, k->place.column->name);
	emit_printf(m, ",%u,'%s'", order_of(k), way);
	put_bound(m, b.least);
	put_bound(m, b.most);
}

/* An end that no bound gives must not make SQLite expect fewer rows. */
static void put_end(struct emit *m, const struct range_key *k, const char *is, struct slice value)
{
	emit_put(m, value.p ? "" : "likelihood(");
	emit_slice(m, k->sql);
	emit_printf(m, "%s(%u", is, order_of(k));
	put_bound(m, value);
	emit_put(m, value.p ? ")" : "),1.0)");
}

static void put_span(struct emit *m, const struct range_key *k, struct range_bounds b)
{
	put_end(m, k, ">=my_span_from", b.least);
	emit_put(m, " AND ");
	put_end(m, k, "<my_span_to", b.most);
}

/* Without the parenthesis at its end. */
static void begin_rest(struct emit *m, const struct range_key *k, struct range_bounds b)
{
	emit_slice(m, k->sql);
	emit_put(m, " IN (SELECT value FROM ");
	range_begin_walk(m, k, "rest", b);
	emit_put(m, ")");
}

void range_where(struct emit *m, struct scope *scope, const struct ast *condition)
{
	size_t at = m->out->len;
	struct range_key k;

	scope->where = condition;
	compare_where(m, condition);
	for (const struct scope_table *t = scope->tables; t; t = t->next)
		for (uint32_t i = 0; i < t->columns_n; i++) {
			if (!key_of(m, t, &t->columns[i], &k))
				continue;
			struct range_bounds b = range_bounds_of(m, &k, condition);
			if ((!b.least.p && !b.most.p) || b.like)
				continue;
			if (range_is_served(m, condition, NULL))
				return;
			emit_wrap(m, at, "(", ") AND (");
			put_span(m, &k, b);
			emit_put(m, " OR ");
			begin_rest(m, &k, b);
			emit_put(m, "))");
		}
}

static void put_like(struct emit *m, struct slice text, struct slice pattern)
{
	emit_put(m, "my_like_ci(");
	emit_slice(m, text);
	emit_put(m, ",");
	emit_slice(m, pattern);
	emit_put(m, ")");
}

/* It is NULL where LIKE is, so that it may stand anywhere in a condition. */
bool range_like(struct emit *m, const struct ast *x)
{
	struct range_key k;

	if (!spelling_is_condition(m) || !range_key_of(m, x->first, &k))
		return false;
	/* Only a literal is known not to begin with %, for which the walk has all rows. */
	if (x->first->next->kind != AST_TEXT && m->scope->where &&
	    range_is_served(m, m->scope->where, NULL))
		return false;
	struct slice pattern = pattern_of(m, &k, x);
	if (!pattern.p)
		return false;
	struct range_bounds b = of_pattern(m, pattern);
	emit_put(m, "(");
	put_span(m, &k, b);
	emit_put(m, " AND ");
	put_like(m, k.sql, pattern);
	emit_put(m, " OR ");
	put_like(m, k.sql, pattern);
	emit_put(m, " AND ");
	begin_rest(m, &k, b);
	emit_put(m, " WHERE ");
	put_like(m, slice_str("value"), pattern);
	emit_put(m, " IS NOT 0))");
	return true;
}

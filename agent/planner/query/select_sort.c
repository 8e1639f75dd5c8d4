/* GROUP BY, ORDER BY and LIMIT. */
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

/* GROUP BY 2 and ORDER BY 2 mean the second column. */
static bool position(struct select *s, const struct ast *x, enum clause clause, uint32_t *ret_at)
{
	if (x->kind != AST_INTEGER)
		return false;
	int64_t at = number_read_int(x->text);
	if (at <= 0 || at > s->n)
		emit_fail(s->m, 1054, "42S22", "Unknown column '%.*s' in '%s'", (int)x->text.n,
			  (const char *)x->text.p, scope_clause_name(clause));
	*ret_at = (uint32_t)at - 1;
	return true;
}

/* The item that is meant by its name alone. */
static bool item(struct select *s, const struct ast *x, uint32_t *ret_at)
{
	const struct scope_table *table;
	const struct scope_item *found = NULL;

	if (x->kind != AST_COLUMN || ast_find(x, AST_QUALIFIER))
		return false;
	if (!s->scope.items_first && scope_count(&s->scope, x)) {
		if (s->m->c->session->variables->defaults.compat && !s->m->views)
			scope_item(s->m, &s->scope, x); /* fails if it is ambiguous */
		/* GROUP BY prefers a column to an alias, and of several columns the selected one.
		 */
		for (*ret_at = 0; *ret_at < s->n; ++*ret_at)
			if (select_is_column(s->items[*ret_at].x, s->items[*ret_at].name, x->text))
				return s->scope.tables->next != NULL;
		for (*ret_at = 0; *ret_at < s->n; ++*ret_at)
			if (slice_eq_nocase(s->items[*ret_at].name, x->text))
				return scope_count(&s->scope, x) != 1;
		return false;
	}
	scope_find(s->m, x, &table, &found);
	if (!found)
		return false;
	*ret_at = (uint32_t)(found - s->items);
	return *ret_at < s->n;
}

static bool sorts_as_number(struct my_type t)
{
	return t.base == MY_ENUM || t.base == MY_SET || t.base == MY_TIME;
}

/* Does item i need a sort key that differs from the value that it returns? */
static bool sorts_apart(const struct select *s, uint32_t i)
{
	return sorts_as_number(s->items[i].type) || s->items[i].type.base == MY_JSON ||
	       typed_is_long(s->values ? s->values[i] : (struct typed){.type = s->items[i].type});
}

const struct ast *sort_written(const struct select *s, const struct ast *x)
{
	int64_t at = x->kind == AST_INTEGER ? number_read_int(x->text) - 1 : -1;

	for (uint32_t i = 0; i < s->n && x->kind == AST_COLUMN && !x->first && at < 0; i++)
		if (slice_eq_nocase(s->items[i].name, x->text))
			at = i;
	return at >= 0 && at < s->n && s->items[at].x && sorts_apart(s, (uint32_t)at)
		       ? s->items[at].x
		       : x;
}

/* Sorts by a column of a UNION. SQLite renames columns with duplicate names to name:1, name:2 … */
static const struct term *by_united(struct select *s, uint32_t i)
{
	struct emit *m = s->m;
	struct slice name = s->items[i].name;
	unsigned repeated = 0;

	for (uint32_t k = 0; k < i; k++)
		repeated += slice_eq_nocase(s->items[k].name, name);
	if (repeated)
		name = term_print(m, TERM(m, "%:%", name, repeated));
	return convert_to_sorted(m, (struct typed){.term = term_name(m, name),
						   .type = s->items[i].type,
						   .coercion = 2})
		.term;
}

/* In a time zone with a fixed offset, a TIMESTAMP sorts as its stored value and index do. */
static bool sorts_as_stored(const struct select *s, uint32_t i)
{
	const struct scope_item *item = &s->items[i];

	return s->values && item->x->kind == AST_COLUMN && item->type.base == MY_TIMESTAMP &&
	       clock_is_fixed(s->m) && !s->scope.outer && !select_is_grouped(s->x);
}

static const struct term *by_item(struct select *s, uint32_t i, bool order)
{
	const struct scope_item *item = &s->items[i];
	struct typed t =
		s->values ? s->values[i] : (struct typed){.type = item->type, .coercion = 2};
	struct emit *m = s->m;

	if (!order && item->x && select_aggregates(item->x))
		emit_fail(m, 1056, "42000", "Can't group on '%.*s'", (int)item->name.n,
			  (const char *)item->name.p);
	if (t.literal &&
	    s->values) /* with a window function, SQLite would take it for a position */
		return term_word(m, "NULL");
	if (order && item->x && (s->apart || sorts_apart(s, i) || sorts_as_stored(s, i)))
		return resolve_sorted(m, item->x).term;
	s->by_texts |= sorts_apart(s, i);
	if (order && !s->values && !m->function_limit && sorts_apart(s, i))
		return by_united(s, i);
	if (!order && item->x && (typed_is_long(t) || typed_is_json(m, t)) &&
	    !assigned_within(item->x))
		return resolve_sorted(m, item->x).term;
	/* The item has its collation already, and without a second COLLATE, SQLite uses one sort
	 * for both DISTINCT and ORDER BY. */
	if (order && s->values && s->x->flags & AST_F_DISTINCT && !s->wish.compared &&
	    !(t.column && t.column->sorts_lower))
		return term_number(m, i + 1);
	return collate_sorted(m, typed_with(t, term_number(m, i + 1))).term;
}

static const struct term *by(struct select *s, const struct ast *x, enum clause clause, bool order)
{
	bool items_first = s->scope.items_first;
	struct emit *m = s->m;
	uint32_t i = 0;

	while (x->kind == AST_OP && x->word == S_PLUS && !x->first->next) /* MySQL drops it */
		x = x->first;
	if (position(s, x, clause, &i) || item(s, x, &i))
		return emit_ok(m) ? by_item(s, i, order) : NULL;

	s->scope.items_first = false; /* within an expression, a column goes before an alias */
	struct typed t = (order ? resolve_sorted : resolve_value)(m, x);
	s->scope.items_first = items_first;
	if (order)
		return t.term;
	if (t.literal) /* not a position */
		return term_word(m, "NULL");
	s->by_texts |= sorts_as_number(t.type) || typed_is_long(t);
	if (typed_is_json(m, t))
		return convert_to_sorted(m, t).term;
	return typed_is_long(t) ? TERM(m, "my_order(%)", t) : collate_sorted(m, t).term;
}

const struct ast *sort_meant(struct select *s, const struct ast *x, enum clause clause)
{
	uint32_t i;

	return (position(s, x, clause, &i) || item(s, x, &i)) && emit_ok(s->m) ? s->items[i].x : x;
}

static const struct term *list(struct select *s, const struct ast *of, enum clause clause,
			       bool order)
{
	uint32_t n = !order && s->wish.rolled ? s->wish.keys_n : UINT32_MAX;
	struct term *keys = term_list(s->m, ", ");

	s->scope.clause = clause;
	for (const struct ast *x = of->first; x && emit_ok(s->m) && n > 0; x = x->next, n--)
		term_add(s->m, keys,
			 TERM(s->m, x->flags & AST_F_DESC && order ? "% DESC" : "%",
			      by(s, x->first, clause, order)));
	return keys;
}

const struct ast *sort_wanted(const struct ast *select)
{
	const struct ast *order = ast_find(select, AST_ORDER), *group = ast_find(select, AST_GROUP);

	for (const struct ast *by = group && !order ? group->first : NULL; by; by = by->next)
		if (by->flags & AST_F_DESC)
			return group;
	return order;
}

const struct term *sort_group(struct select *s, const struct ast *group)
{
	if (!group)
		return NULL;
	return TERM(s->m, " GROUP BY %%", s->wish.rolled && !s->wish.keys_n ? "NULL" : "",
		    list(s, group, CLAUSE_GROUP, false));
}

const struct term *sort_order(struct select *s, const struct ast *order)
{
	if (!order)
		return NULL;
	s->scope.order = order;
	return TERM(s->m, " ORDER BY %", list(s, order, CLAUSE_ORDER, true));
}

static const struct ast *required_match(const struct ast *x)
{
	if (x->kind != AST_OP || x->word != W_AND)
		return hint_match_of(x);
	for (x = x->first; x; x = x->next) {
		const struct ast *match = required_match(x);
		if (match)
			return match;
	}
	return NULL;
}

const struct ast *sort_search(const struct ast *select)
{
	const struct ast *where = ast_find(select, AST_WHERE);
	const struct ast *match = where ? required_match(where->first) : NULL;

	return match && !sort_wanted(select) && !select_is_grouped(select) ? match : NULL;
}

static const struct term *limit_value(struct emit *m, const struct ast *x)
{
	/* 18446744073709551615 stands for all. */
	return x->kind == AST_INTEGER && number_read_int(x->text) < 0 ? term_number(m, INT64_MAX)
								      : resolve_value(m, x).term;
}

const struct term *sort_limit(struct emit *m, const struct ast *limit, bool nested)
{
	if (!limit)
		return NULL;
	if (limit->flags & AST_F_TIES)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'FETCH ... WITH TIES'");

	const struct term *count = TERM(m, " LIMIT %", limit_value(m, limit->first));
	if (limit->first->next)
		return TERM(m, "% OFFSET %", count, limit_value(m, limit->first->next));
	/* Without an offset, SQLite would apply the limit after the outer query's ORDER BY. */
	return nested ? TERM(m, "% OFFSET 0", count) : count;
}

const struct term *sort_change(struct emit *m, struct scope *scope, const struct ast *x)
{
	const struct ast *order = ast_find(x, AST_ORDER), *limit = ast_find(x, AST_LIMIT);

	if (!order)
		return sort_limit(m, limit, false);

	struct term *keys = term_list(m, ",");
	scope->clause = CLAUSE_ORDER;
	for (const struct ast *key = order->first; key; key = key->next)
		term_add(m, keys,
			 TERM(m, key->flags & AST_F_DESC ? "% DESC" : "%",
			      resolve_sorted(m, key->first)));
	return TERM(m, " ORDER BY %%", keys, sort_limit(m, limit, false));
}

bool sort_has_ties(const struct select *s)
{
	const struct ast *limit = ast_find(s->x, AST_LIMIT);

	return limit && limit->flags & AST_F_TIES && !s->wish.unlimited &&
	       !(s->x->flags & AST_F_DISTINCT);
}

void sort_ranks(struct select *s)
{
	const struct ast *order = ast_find(s->x, AST_ORDER);
	struct scope was = s->scope;

	if (!order)
		emit_fail(s->m, 4180, "HY000",
			  "FETCH ... WITH TIES requires ORDER BY clause to be present");
	s->scope.items = s->items;
	s->scope.items_n = s->n;
	s->scope.list = ast_find(s->x, AST_ITEMS);
	s->scope.items_first = s->apart = true;
	const struct term *keys = sort_order(s, order);
	term_add(s->m, s->extra, TERM(s->m, ",rank() OVER (%),row_number() OVER (%)", keys, keys));
	s->apart = false;
	s->scope = was;
}

const struct term *sort_ties(struct select *s, const struct term *query)
{
	const struct ast *n = ast_find(s->x, AST_LIMIT)->first;
	struct emit *m = s->m;
	const struct term *count = limit_value(m, n),
			  *offset = n->next ? limit_value(m, n->next) : NULL;

	return TERM(m,
		    "SELECT % FROM (WITH ` ties`(%,r,n) AS (%) SELECT * FROM ` ties`) WHERE r<=%% "
		    "ORDER BY n",
		    queries_rename(m, "`%`", 0, s->columns, s->n), term_series(m, "`%`", 0, s->n),
		    query, count, offset ? TERM(m, "+% AND n>%", offset, offset) : NULL);
}

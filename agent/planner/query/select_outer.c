/* References from a subquery to its outer query, in places where SQLite does not allow them.
 *
 * In SQLite, a subquery's ORDER BY and GROUP BY cannot use outer columns, and its conditions cannot
 * use the outer query's aggregates. Its select list can use both. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/select.h"

static bool has_column(const struct scope *s, const struct ast *column)
{
	const struct ast *of = ast_find(column, AST_QUALIFIER);

	for (const struct scope_table *t = s->tables; of && t; t = t->next)
		if (scope_same_table(t->name, of->text) &&
		    (!of->first || slice_eq_nocase(t->database, of->first->text)))
			return true;
	return !of && scope_count(s, column);
}

static bool names_column_of(const struct scope *s, const struct ast *x)
{
	if (x->kind == AST_COLUMN)
		return has_column(s, x);
	for (const struct ast *child = x->first; child; child = child->next)
		if (names_column_of(s, child))
			return true;
	return false;
}

/* --- functions of groups --- */

static bool belongs_outside(const struct scope *s, const struct ast *aggregate)
{
	bool allowed = false;

	while (s && !names_column_of(s, aggregate)) {
		s = s->outer;
		allowed |= s && s->allows_aggregates;
	}
	return s && allowed;
}

struct typed outer_call(struct emit *m, const struct ast *x)
{
	const struct scope *s = m->scope;

	if (!s || !s->outer || !scope_is_aggregate(x) || names_column_of(s, x))
		return call_resolve(m, x);
	if (belongs_outside(s, x)) {
		struct typed t = call_resolve(m, x);
		m->unrepeatable++; /* it groups a query that has no aggregate in its own clauses */
		return VALUE(m, t, "(SELECT %)", t);
	}

	struct scope *tied = emit_memory(m, sizeof *tied);
	if (!tied)
		return typed_of(MY_UNKNOWN);
	*tied = *s;
	tied->ties = s->select != NULL;
	m->scope = tied;
	struct typed t = call_resolve(m, x);
	m->scope = s;
	return t;
}

struct typed outer_tied(struct emit *m, struct typed t)
{
	const struct scope *s = m->scope;

	if (!s || !s->ties)
		return t;
	s->select->needs_row = !s->tables;
	t.bare = t.literal = false;
	return VALUE(m, t, "iif(typeof(%)<>'',%,NULL)",
		     s->tables ? scope_term(m, s->tables, s->tables->columns)
			       : term_word(m, "` one`"),
		     t);
}

static bool has_own_aggregate(const struct scope *s, const struct ast *x)
{
	if (x->kind == AST_CALL && scope_is_aggregate(x))
		return !belongs_outside(s, x);
	for (const struct ast *child = x->first; child; child = child->next)
		if (select_aggregates(child) && has_own_aggregate(s, child))
			return true;
	return false;
}

bool outer_is_grouped(const struct select *s)
{
	const struct ast *having = ast_find(s->x, AST_HAVING), *order = ast_find(s->x, AST_ORDER);

	return ast_find(s->x, AST_GROUP) ||
	       has_own_aggregate(&s->scope, ast_find(s->x, AST_ITEMS)) ||
	       (having && has_own_aggregate(&s->scope, having)) ||
	       (order && has_own_aggregate(&s->scope, order));
}

const struct term *outer_tie(struct emit *m)
{
	const struct scope_table *t = m->beside && m->scope ? m->scope->tables : NULL;

	return t && t->columns_n
		       ? TERM(m, " FILTER(WHERE typeof(%)<>'')", scope_term(m, t, t->columns))
		       : NULL;
}

const struct term *outer_again(struct select *s, const struct term *from)
{
	struct emit *m = s->m;
	const struct scope *outer = s->scope.outer;

	if (!outer || s->wish.apart || m->function_limit || m->locals ||
	    !(function_is_random(s->x) || assigned_used(m, s->x)))
		return from;
	while (outer && !outer->tables)
		outer = outer->outer;
	const struct scope_table *t = outer ? outer->tables : NULL;
	while (t && t->next)
		t = t->next;
	if (!t || !t->columns_n)
		return from;
	/* Only in a derived table is the column not hidden by a table of the same name. */
	return TERM(m, from ? "%,(SELECT % AS ` outer`)" : "% FROM (SELECT % AS ` outer`)", from,
		    scope_term(m, t, t->columns));
}

/* --- keys --- */

static bool is_item(const struct scope_item *items, uint32_t n, const struct ast *column)
{
	for (uint32_t i = 0; i < n && !column->first; i++)
		if (slice_eq_nocase(items[i].name, column->text))
			return true;
	return false;
}

static bool names_outer(const struct select *s, const struct ast *x)
{
	if (x->kind == AST_COLUMN && !has_column(&s->scope, x) && !is_item(s->items, s->n, x))
		for (const struct scope *outer = s->scope.outer; outer; outer = outer->outer)
			if (has_column(outer, x) || is_item(outer->items, outer->items_n, x))
				return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (names_outer(s, child))
			return true;
	return false;
}

static const struct ast *key_of(const struct select *s, const struct ast *clause,
				const struct ast *by)
{
	return clause->kind == AST_ORDER ? sort_written(s, by->first) : by->first;
}

static bool has_outer_key(const struct select *s, const struct ast *clause)
{
	if (clause->kind != AST_GROUP && clause->kind != AST_ORDER)
		return false;
	for (const struct ast *by = clause->first; by; by = by->next)
		if (names_outer(s, key_of(s, clause, by)))
			return true;
	return false;
}

/* A copy of the node with copies of its children, which may be changed. */
static struct ast *copy(struct emit *m, const struct ast *x)
{
	size_t n = 1 + ast_count(x);

	struct ast *all = emit_memory(m, n * sizeof *all), *last = all;
	if (!all)
		return NULL;
	*all = *x;
	all->first = n > 1 ? all + 1 : NULL;
	for (const struct ast *child = x->first; child; child = child->next) {
		*++last = *child;
		last->next = child->next ? last + 1 : NULL;
	}
	return all;
}

/* Adds the sort key as a hidden select item, and makes `by` refer to it by position. */
static void move_key(struct select *s, struct ast *by, const struct ast *key, bool order)
{
	struct emit *m = s->m;
	struct ast *number = emit_memory(m, sizeof *number);

	if (!number)
		return;
	if (key->kind == AST_COLUMN) { /* an outer column is constant here */
		number->kind = AST_NULL;
		by->first = number;
		return;
	}
	if (s->x->flags & AST_F_DISTINCT || s->wish.rolled)
		return; /* an extra item would change the resulting rows */
	s->scope.clause = order ? CLAUSE_ORDER : CLAUSE_GROUP;
	select_add_key(s, key, resolve_sorted(m, key).term);
	s->scope.clause = CLAUSE_FIELDS;
	*number = (struct ast){.kind = AST_INTEGER, .text = term_print(m, term_number(m, s->n))};
	by->first = number;
}

/* Adds the ORDER BY that a full-text search implies, if it searches for a function's parameter. */
static void state_relevance(struct select *s)
{
	const struct ast *match =
		s->scope.outer && ast_find(s->x, AST_LIMIT) ? sort_search(s->x) : NULL;

	if (!match || !names_outer(s, match))
		return;
	struct ast *x = copy(s->m, s->x), *order = emit_memory(s->m, 3 * sizeof *order);
	if (!x || !order)
		return;
	order[0] = (struct ast){.kind = AST_ORDER, .first = &order[1], .next = x->first->next};
	order[1] = (struct ast){.kind = AST_BY, .flags = AST_F_DESC, .first = &order[2]};
	order[2] = *match;
	order[2].next = NULL;
	x->first->next = order;
	s->x = x;
}

uint32_t outer_keys(struct select *s)
{
	uint32_t shown = s->n;
	struct ast *x = NULL;

	state_relevance(s);
	for (const struct ast *c = s->x->first; c && s->scope.outer && !x; c = c->next)
		if (has_outer_key(s, c))
			x = copy(s->m, s->x);
	for (struct ast *clause = x ? x->first : NULL; clause; clause = clause->next) {
		struct ast *keys = clause->kind == AST_GROUP || clause->kind == AST_ORDER
					   ? copy(s->m, clause)
					   : NULL;
		for (struct ast *by = keys ? keys->first : NULL; by; by = by->next)
			if (names_outer(s, key_of(s, clause, by)))
				move_key(s, by, key_of(s, clause, by), clause->kind == AST_ORDER);
		if (keys)
			clause->first = keys->first;
	}
	s->x = x ? x : s->x;
	return emit_ok(s->m) ? s->n - shown : 0;
}

const struct term *outer_hide_keys(struct select *s, const struct term *query, uint32_t keys_n)
{
	struct emit *m = s->m;
	const struct term *all = term_series(m, "`%`", 0, s->n);

	s->n -= keys_n;
	return TERM(m, "SELECT % FROM (WITH ` keyed`(%) AS (%) SELECT * FROM ` keyed`)",
		    queries_rename(m, "`%`", 0, s->columns, s->n), all, query);
}

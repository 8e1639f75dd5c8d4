/* GROUP BY, ORDER BY and LIMIT. */
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

/* GROUP BY 2 and ORDER BY 2 mean the second column. */
static bool position(struct select *s, const struct ast *x, const char *clause, uint32_t *ret_at)
{
	if (x->kind != AST_INTEGER)
		return false;
	int64_t at = number_read_int(x->text);
	if (at <= 0 || at > s->n)
		emit_fail(s->m, 1054, "42S22", "Unknown column '%.*s' in '%s'", (int)x->text.n,
			  (const char *)x->text.p, clause);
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
	if (!s->scope.items_first && scope_has(&s->scope, x))
		return false;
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

/* What is sorted by another value than it shows. */
static bool sorts_apart(const struct select *s, uint32_t i)
{
	return sorts_as_number(s->items[i].type) || s->items[i].type.base == MY_JSON ||
	       typed_is_long(s->values ? s->values[i] : (struct typed){.type = s->items[i].type});
}

/* Sorts by a column of a UNION. SQLite numbers those that repeat a name. */
static void by_united(struct select *s, uint32_t i)
{
	struct typed t = {.type = s->items[i].type, .coercion = 2};
	size_t at = s->m->out->len;
	unsigned repeated = 0;

	for (uint32_t k = 0; k < i; k++)
		repeated += scope_same_name(s->items[k].name, s->items[i].name);
	emit_slice(s->m, s->items[i].name);
	if (repeated)
		emit_printf(s->m, ":%u", repeated);
	emit_name(s->m, emit_take(s->m, at));
	typed_as_sorted(s->m, at, &t);
}

static void by(struct select *s, const struct ast *x, const char *clause, bool order)
{
	struct emit *m = s->m;
	uint32_t i = 0;

	if (position(s, x, clause, &i) || item(s, x, &i)) {
		if (!emit_ok(m))
			return;
		if (!order && s->items[i].x && select_aggregates(s->items[i].x))
			emit_fail(m, 1056, "42000", "Can't group on '%.*s'",
				  (int)s->items[i].name.n, (const char *)s->items[i].name.p);
		if (order && s->items[i].x && (s->apart || sorts_apart(s, i))) {
			emit_sorted(m, s->items[i].x);
			return;
		}
		s->by_texts |= sorts_apart(s, i);
		if (order && !s->values && !m->plain && sorts_apart(s, i)) {
			by_united(s, i);
			return;
		}
		if (!order && s->items[i].x && s->values && typed_is_long(s->values[i]) &&
		    !assigned_within(s->items[i].x)) {
			emit_sorted(m, s->items[i].x);
			return;
		}
		emit_printf(m, "%u", i + 1);
		struct typed t = s->values
					 ? s->values[i]
					 : (struct typed){.type = s->items[i].type, .coercion = 2};
		if (typed_is_text(t))
			emit_put(m, collate_order(t));
	} else if (order) {
		/* Within an expression, a column goes before an alias. */
		bool items_first = s->scope.items_first;
		s->scope.items_first = false;
		emit_sorted(m, x);
		s->scope.items_first = items_first;
	} else {
		size_t at = m->out->len;
		struct typed t = emit_value(m, x);
		s->by_texts |= sorts_as_number(t.type) || typed_is_long(t);
		if (typed_is_long(t))
			emit_wrap(m, at, "my_order(", ")");
		if (typed_is_text(t))
			emit_put(m, collate_order(t));
	}
}

const struct ast *sort_meant(struct select *s, const struct ast *x, const char *clause)
{
	uint32_t i;

	return (position(s, x, clause, &i) || item(s, x, &i)) && emit_ok(s->m) ? s->items[i].x : x;
}

static void list(struct select *s, const struct ast *of, const char *clause, bool order)
{
	uint32_t n = order ? UINT32_MAX : s->wish && s->wish->rolled ? s->wish->keys_n : UINT32_MAX;

	s->scope.clause = clause;
	for (const struct ast *x = of->first; x && emit_ok(s->m) && n > 0; x = x->next, n--) {
		if (x != of->first)
			emit_put(s->m, ", ");
		by(s, x->first, clause, order);
		if (x->flags & AST_F_DESC && order)
			emit_put(s->m, " DESC");
	}
}

const struct ast *sort_wanted(const struct ast *select)
{
	const struct ast *order = ast_find(select, AST_ORDER), *group = ast_find(select, AST_GROUP);

	for (const struct ast *by = group && !order ? group->first : NULL; by; by = by->next)
		if (by->flags & AST_F_DESC)
			return group;
	return order;
}

void sort_group(struct select *s, const struct ast *group)
{
	if (!group)
		return;
	emit_put(s->m, " GROUP BY ");
	if (s->wish->rolled && !s->wish->keys_n)
		emit_put(s->m, "NULL");
	list(s, group, "group statement", false);
}

void sort_order(struct select *s, const struct ast *order)
{
	if (!order)
		return;
	emit_put(s->m, " ORDER BY ");
	s->scope.order = order;
	list(s, order, "order clause", true);
}

static const struct ast *required_match(const struct ast *x)
{
	if (x->kind != AST_OP || x->word != W_AND)
		return x->kind == AST_MATCH ? x : NULL;
	for (x = x->first; x; x = x->next) {
		const struct ast *match = required_match(x);
		if (match)
			return match;
	}
	return NULL;
}

void sort_by_relevance(struct select *s, const struct ast *where)
{
	const struct ast *match = where ? required_match(where->first) : NULL;

	if (!match)
		return;
	emit_put(s->m, " ORDER BY ");
	emit_value(s->m, match);
	emit_put(s->m, " DESC");
}

static void limit_value(struct emit *m, const struct ast *x)
{
	/* 18446744073709551615 stands for all. */
	if (x->kind == AST_INTEGER && x->text.n > 18)
		emit_put(m, "9223372036854775807");
	else
		emit_value(m, x);
}

void sort_limit(struct emit *m, const struct ast *limit)
{
	if (!limit)
		return;
	if (limit->flags & AST_F_TIES)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'FETCH ... WITH TIES'");
	emit_put(m, " LIMIT ");
	limit_value(m, limit->first);
	if (limit->first->next) {
		emit_put(m, " OFFSET ");
		limit_value(m, limit->first->next);
	}
}

bool sort_has_ties(const struct select *s)
{
	const struct ast *limit = ast_find(s->x, AST_LIMIT);

	return limit && limit->flags & AST_F_TIES && !s->wish->unlimited &&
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
	emit_put(s->m, ",rank() OVER (");
	sort_order(s, order);
	emit_put(s->m, "),row_number() OVER (");
	sort_order(s, order);
	emit_put(s->m, ")");
	s->apart = false;
	s->scope = was;
}

void sort_ties(struct select *s, size_t at)
{
	const struct ast *n = ast_find(s->x, AST_LIMIT)->first;
	struct emit *m = s->m;

	emit_put(m, ") SELECT * FROM ` ties`) WHERE r<=");
	limit_value(m, n);
	if (n->next) {
		emit_put(m, "+");
		limit_value(m, n->next);
		emit_put(m, " AND n>");
		limit_value(m, n->next);
	}
	emit_put(m, " ORDER BY n");
	size_t middle = m->out->len;
	for (uint32_t i = 0; i < s->n; i++) {
		emit_printf(m, "%s`%u` AS ", i ? "," : "SELECT ", i);
		emit_name(m, s->items[i].name);
	}
	emit_put(m, " FROM (WITH ` ties`(");
	for (uint32_t i = 0; i < s->n; i++)
		emit_printf(m, "`%u`,", i);
	emit_put(m, "r,n) AS (");
	emit_turn(m, at, middle);
}

/* GROUP BY … WITH ROLLUP: one SELECT for each number of keys, put together in the order in which
 * MySQL has them, each sum behind its parts. */
#include "agent/planner/expr/expression.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

bool rollup_is_total(const struct select *s, const struct ast *x, struct slice name)
{
	const struct ast *group = ast_find(s->x, AST_GROUP);
	uint32_t i = 0;

	for (const struct ast *by = group->first; by; by = by->next, i++) {
		const struct ast *key = by->first;
		if (i < s->wish->keys_n)
			continue;
		if (key->kind == AST_INTEGER  ? (uint32_t)number_read_int(key->text) == s->n + 1
		    : key->kind == AST_COLUMN ? !key->first && scope_same_name(key->text, name) &&
							!scope_has(&s->scope, key)
					      : full_group_is_same(key, x))
			return true;
	}
	return false;
}

/* Is x the key, or the column that it is under another spelling: t.a for a? */
static bool is_key(struct emit *m, const struct ast *key, const struct ast *x)
{
	const struct scope_table *of_key = NULL, *of_x = NULL;
	const struct scope_column *c = key->kind == AST_COLUMN && x->kind == AST_COLUMN
					       ? scope_column(m, m->scope, key, &of_key)
					       : NULL;

	return c ? c == scope_column(m, m->scope, x, &of_x) && of_key == of_x
		 : full_group_is_same(key, x);
}

struct typed rollup_grouping(struct emit *m, const struct ast *x)
{
	const struct ast *group = ast_find(m->scope->grouped, AST_GROUP);
	struct typed t = typed_whole(21, false);
	uint64_t bits = 0;
	unsigned place = 1;

	if (!group || !(group->flags & AST_F_ROLLUP)) {
		emit_fail(m, 1111, "HY000", "Invalid use of group function");
		return t;
	}
	for (const struct ast *a = x->first; a; a = a->next, place++) {
		const struct ast *by = group->first;
		uint32_t i = 0;
		for (; by && !is_key(m, by->first, a); by = by->next)
			i++;
		if (!by)
			emit_fail(m, 3602, "HY000",
				  "Argument #%u of GROUPING function is not in GROUP BY", place);
		bits = bits << 1 | (i >= m->scope->keys_n);
	}
	emit_printf(m, "(%lld)", (long long)bits);
	t.not_null = true;
	return t;
}

static void put_order(struct select *s)
{
	const struct ast *order = ast_find(s->x, AST_ORDER);
	unsigned place = 0;

	for (const struct ast *by = order ? order->first : NULL; by && emit_ok(s->m);
	     by = by->next) {
		s->scope.items_first = true;
		const struct ast *x = sort_meant(s, by->first, "order clause");
		s->scope.items_first = false;
		struct select item = *s; /* as it was when the item was written */
		for (item.n = 0; item.n < s->n && s->items[item.n].x != x;)
			item.n++;
		emit_put(s->m, ", ");
		if (rollup_is_total(&item, x,
				    item.n < s->n ? s->items[item.n].name : slice_str("")))
			emit_put(s->m, "NULL");
		else
			emit_sorted(s->m, x);
		emit_printf(s->m, " AS `o%u`", place++);
	}
}

void rollup_keys(struct select *s)
{
	const struct ast *group = ast_find(s->x, AST_GROUP);
	uint32_t i = 0;

	s->scope.items = s->items;
	s->scope.items_n = s->n;
	s->scope.list = ast_find(s->x, AST_ITEMS);
	for (const struct ast *by = group->first; by && emit_ok(s->m); by = by->next, i++) {
		bool there = i < s->wish->keys_n;
		emit_printf(s->m, ", %d AS `r%u`, ", !there, i);
		if (there)
			emit_sorted(s->m, sort_meant(s, by->first, "group statement"));
		else
			emit_put(s->m, "NULL");
		emit_printf(s->m, " AS `k%u`", i);
	}
	put_order(s);
	s->scope.items = NULL; /* WHERE does not know them */
	s->scope.items_n = 0;
}

void rollup_write(struct emit *m, const struct ast *x, const struct wish *w,
		  struct plan_columns *ret_columns)
{
	struct wish part = {
		.named = true, .types = w->types, .types_n = w->types_n, .rolled = true};
	const struct ast *group = ast_find(x, AST_GROUP);
	size_t at = m->out->len;
	uint32_t keys_n = ast_count(group);

	for (uint32_t n = keys_n + 1; n-- > 0 && emit_ok(m);) {
		struct plan_columns columns;
		part.keys_n = n;
		emit_put(m, n < keys_n ? " UNION ALL " : "");
		select_write(m, x, &part, n < keys_n ? &columns : ret_columns);
	}
	emit_put(m, ") ORDER BY ");
	const struct ast *order = ast_find(x, AST_ORDER);
	unsigned place = 0;
	for (const struct ast *by = order ? order->first : NULL; by; by = by->next)
		emit_printf(m, "`o%u`%s, ", place++, by->flags & AST_F_DESC ? " DESC" : "");
	for (uint32_t i = 0; i < keys_n; i++)
		emit_printf(m, "%s`r%u`, `k%u`", i ? ", " : "", i, i);
	if (!w->unlimited)
		sort_limit(m, ast_find(x, AST_LIMIT));
	size_t middle = m->out->len;
	const struct ast *name = w->names ? w->names->first : NULL;
	for (uint32_t i = 0; i < ret_columns->n && emit_ok(m); i++) {
		struct plan_column *c = &ret_columns->columns[i];
		emit_printf(m, "%s`%u` AS ",
			    i				? ", "
			    : x->flags & AST_F_DISTINCT ? "SELECT DISTINCT "
							: "SELECT ",
			    i + 1);
		if (name) {
			c->name = name->text;
			name = name->next;
		}
		emit_name(m, c->name);
		c->flags &= ~(uint32_t)MY_NOT_NULL;
	}
	emit_put(m, " FROM (");
	emit_turn(m, at, middle);
}

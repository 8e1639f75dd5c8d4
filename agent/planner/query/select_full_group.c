/* sql_mode ONLY_FULL_GROUP_BY: what a group returns must be the same for all its rows. */
#include "agent/planner/expr/call.h"
#include "agent/planner/query/select.h"

bool full_group_is_same(const struct ast *a, const struct ast *b)
{
	if (a->kind != b->kind || a->word != b->word || a->flags != b->flags ||
	    a->height != b->height)
		return false;
	if (a->kind == AST_PARAM ? a->number != b->number : !scope_same_name(a->text, b->text))
		return false;
	for (a = a->first, b = b->first; a && b; a = a->next, b = b->next)
		if (!full_group_is_same(a, b))
			return false;
	return !a && !b;
}

/* Is the column one of the keys? */
static bool is_key(struct select *s, const struct scope_table *t, const struct scope_column *c)
{
	const struct ast *group = ast_find(s->x, AST_GROUP);

	for (const struct ast *by = group ? group->first : NULL; by && emit_ok(s->m);
	     by = by->next) {
		const struct ast *key = sort_meant(s, by->first, "group statement");
		const struct scope_table *table = NULL;
		if (key && key->kind == AST_COLUMN &&
		    scope_column(s->m, &s->scope, key, &table) == c && table == t)
			return true;
	}
	return false;
}

/* The table's rows are as many as the groups if all columns of a unique key are keys of GROUP BY.
 */
static bool depends_on_keys(struct select *s, const struct scope_table *t,
			    const struct scope_column *c)
{
	const struct my_table *table = c->table;

	if (!table || t->columns_n != table->columns_n)
		return false;
	for (uint32_t i = 0; i < table->keys_n; i++) {
		const struct my_key *key = &table->keys[i];
		bool all = key->kind <= MY_UNIQUE;
		for (uint32_t k = 0; k < key->parts_n && all; k++) {
			uint32_t column = key->parts[k].column;
			all = column != UINT32_MAX && !key->parts[k].length &&
			      table->columns[column].flags & MY_NOT_NULL &&
			      is_key(s, t, &t->columns[column]);
		}
		if (all)
			return true;
	}
	return false;
}

static void refuse(struct select *s, const struct scope_table *t, const struct scope_column *c)
{
	if (!ast_find(s->x, AST_GROUP))
		emit_fail(s->m, 1140, "42000",
			  "Mixing of GROUP columns (MIN(),MAX(),COUNT(),...) with no GROUP columns "
			  "is illegal if there is no GROUP BY clause");
	else
		emit_fail(s->m, 1055, "42000", "'%.*s%s%.*s.%.*s' isn't in GROUP BY",
			  (int)t->database.n, (const char *)t->database.p, t->database.n ? "." : "",
			  (int)t->name.n, (const char *)t->name.p, (int)c->name.n,
			  (const char *)c->name.p);
}

static void check(struct select *s, const struct ast *x)
{
	const struct ast *group = ast_find(s->x, AST_GROUP);
	const struct scope_table *t = NULL;

	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS || x->kind == AST_ANY ||
	    x->kind == AST_OVER || x->kind == AST_QUALIFIER ||
	    (x->kind == AST_CALL && (scope_is_aggregate(x) || call_is(x, "ANY_VALUE"))))
		return;
	for (const struct ast *by = group ? group->first : NULL; by; by = by->next)
		if (full_group_is_same(x, by->first))
			return;
	if (x->kind == AST_COLUMN) {
		const struct scope_column *c = scope_column(s->m, &s->scope, x, &t);
		if (c && !is_key(s, t, c) && !depends_on_keys(s, t, c))
			refuse(s, t, c);
		return;
	}
	for (const struct ast *child = x->first; child && emit_ok(s->m); child = child->next)
		check(s, child);
}

void full_group_check(struct select *s)
{
	const struct ast *group = ast_find(s->x, AST_GROUP);
	const struct variables *v = s->m->c->session->variables;

	if ((!plan_has_mode(v, "ONLY_FULL_GROUP_BY")) || !select_is_grouped(s->x))
		return;
	for (uint32_t i = 0; i < s->n && emit_ok(s->m); i++) {
		bool key = false;
		/* GROUP BY its name or place */
		for (const struct ast *by = group ? group->first : NULL; by && !key; by = by->next)
			key = sort_meant(s, by->first, "group statement") == s->items[i].x;
		if (!key && s->items[i].x)
			check(s, s->items[i].x);
	}
}

/* GROUP BY … WITH ROLLUP: one SELECT for each number of keys, put together in the order in which
 * MySQL has them, each sum behind its parts. */
#include "agent/planner/expr/resolve.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

const struct ast *rollup_key(const struct scope *s, const struct ast *by)
{
	const struct ast *key = by->first;
	bool is_name = key->kind == AST_COLUMN && !key->first;
	int64_t place = key->kind == AST_INTEGER ? number_read_int(key->text) : 0;

	for (const struct ast *x = ast_find(s->grouped, AST_ITEMS)->first; x; x = x->next) {
		const struct ast *item = x->kind == AST_ALIAS ? x->first : x;
		bool aliased = is_name && x->kind == AST_ALIAS &&
			       slice_eq_nocase(x->text, key->text) && scope_count(s, key) != 1;
		if (x->kind == AST_STAR)
			place = 0;
		else if (--place == 0 || aliased ||
			 (is_name && select_is_column(item, x->text, key->text)))
			return item;
	}
	return key;
}

uint32_t rollup_place(const struct scope *s, const struct ast *x)
{
	uint32_t i = 0;

	if (!s || !s->grouped || s->keys_n == UINT32_MAX || x->kind == AST_COLUMN)
		return UINT32_MAX;
	for (const struct ast *by = ast_find(s->grouped, AST_GROUP)->first; by;
	     by = by->next, i++) {
		const struct ast *key = rollup_key(s, by);
		if (key == x || (x->first && full_group_is_same(key, x)))
			return scope_in_aggregate(s->grouped, x) ? UINT32_MAX : i;
	}
	return UINT32_MAX;
}

struct typed rollup_total(struct emit *m, struct typed key)
{
	return (struct typed){
		.term = term_word(m, "NULL"), .type = key.type, .coercion = key.coercion};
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
		for (; by && !is_key(m, by->first, a) && !is_key(m, rollup_key(m->scope, by), a);
		     by = by->next)
			i++;
		if (!by)
			emit_fail(m, 3602, "HY000",
				  "Argument #%u of GROUPING function is not in GROUP BY", place);
		bits = bits << 1 | (i >= m->scope->keys_n);
	}
	t.not_null = true;
	return VALUE(m, t, "(%)", (int64_t)bits);
}

static void add_order(struct select *s)
{
	const struct ast *order = ast_find(s->x, AST_ORDER);
	struct emit *m = s->m;
	unsigned n = 0;

	for (const struct ast *by = order ? order->first : NULL; by && emit_ok(m); by = by->next) {
		s->scope.items_first = true;
		const struct ast *x = sort_meant(s, by->first, CLAUSE_ORDER);
		s->scope.items_first = false;
		term_add(m, s->extra, TERM(m, ", % AS `o%`", resolve_sorted(m, x), n++));
	}
}

void rollup_keys(struct select *s)
{
	struct emit *m = s->m;
	uint32_t i = 0;

	s->scope.items = s->items;
	s->scope.items_n = s->n;
	s->scope.list = ast_find(s->x, AST_ITEMS);
	for (const struct ast *by = ast_find(s->x, AST_GROUP)->first; by && emit_ok(m);
	     by = by->next, i++) {
		bool total = i >= s->wish.keys_n;
		const struct term *key =
			total ? term_word(m, "NULL")
			      : resolve_sorted(m, sort_meant(s, by->first, CLAUSE_GROUP)).term;
		term_add(m, s->extra, TERM(m, ", % AS `r%`, % AS `k%`", total, i, key, i));
	}
	add_order(s);
	s->scope.items = NULL; /* WHERE does not know them */
	s->scope.items_n = 0;
}

const struct term *rollup_resolve(struct emit *m, const struct ast *x, const struct wish *w,
				  struct plan_columns *ret_columns)
{
	const struct ast *order = ast_find(x, AST_ORDER), *name = w->names ? w->names->first : NULL;
	struct wish part = {.named = true, .united = w->united, .rolled = true};
	struct term *parts = term_list(m, " UNION ALL "), *keys = term_list(m, ", ");
	uint32_t keys_n = ast_count(ast_find(x, AST_GROUP)), place = 0;

	if (select_has_window(ast_find(x, AST_ITEMS)) || (order && select_has_window(order)))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'window functions with "
			  "ROLLUP'; apply them to a subquery");
	for (uint32_t n = keys_n + 1; n-- > 0 && emit_ok(m);) {
		struct plan_columns columns;
		part.keys_n = n;
		term_add(m, parts,
			 select_resolve(m, x, &part, n < keys_n ? &columns : ret_columns));
	}
	for (const struct ast *by = order ? order->first : NULL; by; by = by->next)
		term_add(m, keys, TERM(m, by->flags & AST_F_DESC ? "`o%` DESC" : "`o%`", place++));
	for (uint32_t i = 0; i < keys_n; i++)
		term_add(m, keys, TERM(m, "`r%`, `k%`", i, i));

	for (uint32_t i = 0; i < ret_columns->n; i++) {
		ret_columns->columns[i].flags &= ~(uint32_t)MY_NOT_NULL;
		if (name) {
			ret_columns->columns[i].name = name->text;
			name = name->next;
		}
	}
	return TERM(m, "SELECT %% FROM (%) ORDER BY %%",
		    x->flags & AST_F_DISTINCT ? "DISTINCT " : "",
		    queries_rename(m, "`%`", 1, ret_columns->columns, ret_columns->n), parts, keys,
		    w->unlimited ? NULL : sort_limit(m, ast_find(x, AST_LIMIT), false));
}

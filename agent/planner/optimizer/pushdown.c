/* Rules that keep a view or derived table with GROUP BY or DISTINCT from computing rows that its
 * user discards. They restrict one of its keys, and so remove whole groups and change no other.
 *
 * That is not valid below LIMIT, a window function or ROLLUP, whose results depend on other groups.
 */
#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/query/select.h"

struct target {
	struct block *b, *inner;
	const struct scope_table *table;
	struct conjuncts conditions; /* a row of the table that fails one has no effect */
};

typedef void pusher(const struct target *t);

static struct block *grouping_block(const struct scope_table *t)
{
	struct block *inner = t->select && !t->shared ? t->select->scope.block : NULL;

	if (!inner || !inner->from || !inner->where_clause || !inner->repeatable ||
	    ast_find(inner->x, AST_LIMIT) || select_has_window(ast_find(inner->x, AST_ITEMS)))
		return NULL;
	if (ast_find(inner->x, AST_GROUP))
		return inner;
	return inner->x->flags & AST_F_DISTINCT && !select_is_grouped(inner->x) ? inner : NULL;
}

static bool is_group_key(const struct block *inner, struct base c)
{
	const struct ast *group = ast_find(inner->x, AST_GROUP);

	for (const struct ast *by = group ? group->first : NULL; by; by = by->next)
		if (block_group_key(inner, by).column == c.column)
			return true;
	return !group;
}

/* The indexed key that `x` names as a column of the target; .column is NULL if it is none. */
static struct base key_named(const struct target *t, const struct scope *scope, const struct ast *x,
			     const struct scope_column **ret_column)
{
	const struct scope_table *table = NULL;

	*ret_column = x->kind == AST_COLUMN ? scope_column(t->b->m, scope, x, &table) : NULL;
	if (!*ret_column || table != t->table)
		return (struct base){0};

	struct select *s = t->inner->select;
	struct base c = bounds_base(s, s->items[*ret_column - table->columns].x);
	return block_are_alike(c, c) && block_is_indexed(c) && is_group_key(t->inner, c)
		       ? c
		       : (struct base){0};
}

static void push_into(struct block *b, const struct source *s, const struct source *join,
		      pusher *push)
{
	if (!s->table) {
		push_into(b, s->left, NULL, push);
		if (s->kind != SOURCE_LEFT || s->right->table)
			push_into(b, s->right, s->kind == SOURCE_LEFT ? s : NULL, push);
		return;
	}

	struct target t = {.b = b, .inner = grouping_block(s->table), .table = s->table};
	if (!t.inner)
		return;
	/* WHERE may want the row of NULLs that a missing group leaves in a LEFT JOIN. */
	if (join)
		block_collect(join->on, &t.conditions);
	else
		block_filters(b, &t.conditions);
	push(&t);
}

/* --- conditions --- */

/* Is it compared by the key's own collation? Otherwise it could tell the rows of a group apart. */
static bool are_strings(const struct ast *x)
{
	for (; x; x = x->next)
		if (x->kind == AST_LIST ? !are_strings(x->first)
					: x->kind != AST_TEXT && x->kind != AST_PARAM)
			return false;
	return true;
}

static void push_conditions(const struct target *t)
{
	struct emit *m = t->b->m;

	for (uint32_t i = 0; i < t->conditions.n; i++) {
		const struct conjunct *c = t->conditions.of[i];
		const struct scope_column *column;
		if (!c->x || !c->repeatable || c->x->kind != AST_OP || !c->x->first->next ||
		    !(compare_sign(c->x->word) || c->x->word == W_IN || c->x->word == W_BETWEEN) ||
		    !are_strings(c->x->first->next))
			continue;
		struct base key = key_named(t, c->scope, c->x->first, &column);
		if (!key.column || !my_type_text(key.column->type))
			continue;
		const struct term *own = term_content(column->slot);
		term_fill(column->slot, scope_term(m, key.table, key.column));
		block_restrict(t->inner, term_sql(m, term_print(m, c->term)));
		term_fill(column->slot, own);
		optimizer_note(m, RULE_PUSH_CONDITION);
	}
}

/* Copies the comparisons of a string key with constants. SQLite does that for other types. */
void rule_push_condition(struct block *b)
{
	push_into(b, b->from, NULL, push_conditions);
}

/* --- join keys --- */

static const struct source *find_required(const struct source *s, const struct scope_table *t)
{
	if (s->table)
		return s->table == t ? s : NULL;
	const struct source *found = find_required(s->left, t);
	return found || s->kind == SOURCE_LEFT ? found : find_required(s->right, t);
}

/* A query for the column's values in the few rows of its table that can be in the result; or NULL.
 */
static const struct term *few_values(struct block *b, struct base c)
{
	const struct source *source = find_required(b->from, c.table);
	struct emit *m = b->m;
	struct term *tests = term_list(m, " AND ");
	struct conjuncts filters;
	struct bounds bounds;
	bool has_key = false;

	block_filters(b, &filters);
	block_bounds(b, &bounds);
	for (uint32_t i = 0; i < bounds.n && source; i++)
		for (uint32_t k = 0; k < filters.n && bounds.of[i].on.table == c.table; k++) {
			if (filters.of[k]->x != bounds.of[i].x || !filters.of[k]->repeatable)
				continue;
			has_key |= bounds.of[i].kind != BOUND_RANGE &&
				   block_is_indexed(bounds.of[i].on);
			term_add(m, tests, filters.of[k]->term);
		}
	return has_key ? TERM(m, "SELECT % FROM % WHERE %", block_key(m, c), block_print(m, source),
			      tests)
		       : NULL;
}

static void push_join_keys(const struct target *t)
{
	struct emit *m = t->b->m;

	for (uint32_t i = 0; i < t->conditions.n; i++) {
		const struct conjunct *c = t->conditions.of[i];
		const struct scope_column *column;
		for (int side = 0; side < 2 && c->link[0].column; side++) {
			const struct ast *x = side ? c->x->first->next : c->x->first;
			struct base key = key_named(t, c->scope, x, &column);
			const struct term *values =
				key.column ? few_values(t->b, c->link[!side]) : NULL;
			if (!values)
				continue;
			block_restrict(t->inner, TERM(m, "% IN (%)", block_key(m, key), values));
			optimizer_note(m, RULE_PUSH_JOIN_KEY);
			return;
		}
	}
}

/* If the key is joined to a table that an index restricts, only the groups for its rows matter. */
void rule_push_join_key(struct block *b)
{
	push_into(b, b->from, NULL, push_join_keys);
}

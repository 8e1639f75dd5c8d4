/* Rules that keep a view or derived table from computing rows that its user discards. They restrict
 * one of its base columns. With GROUP BY that must be a key, so that whole groups are removed and
 * no other changes.
 *
 * That is not valid below LIMIT, a window function or ROLLUP, whose results depend on other rows.
 */
#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/optimizer/searches.h"
#include "agent/planner/query/select.h"

struct receiver {
	struct block *b, *inner;
	const struct scope_table *table;
	struct conjuncts conditions; /* a row of the table that fails one has no effect */
};

typedef void pusher(const struct receiver *t);

static struct block *receiving_block(const struct scope_table *t)
{
	struct block *inner = block_of_table(t);

	if (!inner || ast_find(inner->x, AST_LIMIT) ||
	    select_has_window(ast_find(inner->x, AST_ITEMS)))
		return NULL;
	return ast_find(inner->x, AST_GROUP) || !select_is_grouped(inner->x) ? inner : NULL;
}

static bool is_group_key(const struct block *inner, struct base c)
{
	const struct ast *group = ast_find(inner->x, AST_GROUP);

	for (const struct ast *by = group ? group->first : NULL; by; by = by->next)
		if (block_group_key(inner, by).column == c.column)
			return true;
	return !group;
}

/* The item that `x` names as a column of the target, if it can be restricted; or NULL. */
static const struct ast *item_named(const struct receiver *t, const struct scope *scope,
				    const struct ast *x, struct base *ret_origin)
{
	const struct scope_table *table = NULL;
	const struct scope_column *c =
		x->kind == AST_COLUMN ? scope_column(t->b->m, scope, x, &table) : NULL;

	if (!c || table != t->table)
		return NULL;

	const struct ast *item = t->inner->select->items[c - table->columns].x;
	struct select s = block_as_select(t->inner);
	*ret_origin = block_column(s.m, &s.scope, item);
	return ret_origin->column && ret_origin->table->bit & ~t->inner->outer_tables &&
			       block_are_alike(*ret_origin, *ret_origin) &&
			       is_group_key(t->inner, *ret_origin)
		       ? item
		       : NULL;
}

static void push_into(struct block *b, const struct join_tree *s, const struct join_tree *join,
		      pusher *push)
{
	if (!s->table) {
		push_into(b, s->left, NULL, push);
		if (s->kind != SOURCE_LEFT || s->right->table)
			push_into(b, s->right, s->kind == SOURCE_LEFT ? s : NULL, push);
		return;
	}

	struct receiver t = {.b = b, .inner = receiving_block(s->table), .table = s->table};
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

static bool is_operator(const struct ast *x, struct base c, bool groups)
{
	if (x->word == W_IS) /* in WHERE, a base column's 0000-00-00 would match too */
		return x->first->next->kind == AST_NULL &&
		       (x->flags & AST_F_NOT || !my_type_moment(c.column->type));
	/* Unlike =, LIKE can tell apart the strings of one group. */
	return (compare_sign(x->word) || x->word == W_IN || x->word == W_BETWEEN ||
		(x->word == W_LIKE && !groups && my_type_text(c.column->type)));
}

struct translation {
	const struct receiver *t;
	const struct scope *scope; /* of the condition */
	bool indexed;		   /* some column is */
};

/* A copy of the condition with the target's items in the place of its columns; or NULL. */
static struct ast *translate(struct translation *to, const struct ast *x)
{
	struct emit *m = to->t->b->m;
	struct ast *copy =
		x->kind == AST_OP && x->first->next ? emit_memory(m, 2 * sizeof *copy) : NULL;
	struct base c;

	if (!copy)
		return NULL;
	*copy = *x;
	copy->next = NULL;
	if (x->word == W_AND || x->word == W_OR) {
		struct ast **at = &copy->first;
		for (const struct ast *part = x->first; part; part = part->next) {
			if (!(*at = translate(to, part)))
				return NULL;
			at = &(*at)->next;
		}
		return copy;
	}

	const struct ast *item = item_named(to->t, to->scope, x->first, &c);
	if (!item || !is_operator(x, c, !select_merges(to->t->inner->x)))
		return NULL;
	for (const struct ast *value = x->first->next; value && x->word != W_IS;
	     value = value->next)
		if (!block_is_ordinary(m, c.column->type, value))
			return NULL;
	to->indexed |= block_is_indexed(c);
	copy[1] = *item;
	copy[1].next = x->first->next;
	copy->first = &copy[1];
	return copy;
}

static void push_conditions(const struct receiver *t)
{
	struct emit *m = t->b->m;
	bool pushed = false;

	for (uint32_t i = 0; i < t->conditions.n; i++) {
		const struct conjunct *c = t->conditions.of[i];
		struct translation to = {.t = t, .scope = c->scope};
		const struct ast *x =
			c->x && c->repeatable && !c->was_pushed ? translate(&to, c->x) : NULL;
		if (!x || !to.indexed)
			continue;
		((struct conjunct *)c)->was_pushed = pushed = true;
		struct entered entered = block_enter(t->inner);
		block_restrict(t->inner, block_resolve_where(m, x));
		block_leave(t->inner, entered);
	}
	if (!pushed)
		return;
	optimizer_note(m, RULE_PUSH_CONDITION);
	t->inner->searches = NULL;
	if (!t->inner->subqueries)
		searches_withdraw(t->inner);
	struct entered entered = block_enter(t->inner);
	rule_inner_join(t->inner);
	rule_push_condition(t->inner);
	if (!t->inner->race.keys_n)
		rule_rare_values(t->inner);
	block_leave(t->inner, entered);
}

/* Copies the comparisons of its columns with constants. SQLite moves some itself, but they were
 * translated for columns without an index, and the other rules would not see them. */
void rule_push_condition(struct block *b)
{
	push_into(b, b->from, NULL, push_conditions);
}

/* --- join keys --- */

static const struct join_tree *find_required(const struct join_tree *s, const struct scope_table *t)
{
	if (s->table)
		return s->table == t ? s : NULL;
	const struct join_tree *found = find_required(s->left, t);
	return found || s->kind == SOURCE_LEFT ? found : find_required(s->right, t);
}

/* A query for the column's values in the few rows of its table that can be in the result; or NULL.
 */
static const struct term *few_values(struct block *b, struct base c)
{
	const struct join_tree *source = find_required(b->from, c.table);
	struct emit *m = b->m;
	struct term *tests = term_list(m, " AND ");
	struct conjuncts filters;
	struct bounds bounds;
	bool has_key = false;

	block_filters(b, &filters);
	block_bounds(b, &filters, &bounds);
	for (uint32_t i = 0; i < bounds.n && source; i++) {
		if (bounds.of[i].on.table != c.table)
			continue;
		has_key |= bounds.of[i].kind != BOUND_RANGE && block_is_indexed(bounds.of[i].on);
		term_add(m, tests, filters.of[i]->term);
	}
	return has_key ? TERM(m, "SELECT % FROM % WHERE %", block_key(m, c), block_print(m, source),
			      tests)
		       : NULL;
}

static void push_join_keys(const struct receiver *t)
{
	struct emit *m = t->b->m;

	for (uint32_t i = 0; i < t->conditions.n && !select_merges(t->inner->x); i++) {
		const struct conjunct *c = t->conditions.of[i];
		for (int side = 0; side < 2 && c->link[0].column; side++) {
			const struct ast *x = side ? c->x->first->next : c->x->first;
			struct base key;
			const struct term *values =
				item_named(t, c->scope, x, &key) && block_is_indexed(key) &&
						key.table->bit & block_tables(t->inner->from)
					? few_values(t->b, c->link[!side])
					: NULL;
			if (!values)
				continue;
			block_restrict(t->inner, TERM(m, "% IN (%)", block_key(m, key), values));
			optimizer_note(m, RULE_PUSH_JOIN_KEY);
			return;
		}
	}
}

/* If a key of its groups is joined to a table that an index restricts, only the groups for its rows
 * matter. */
void rule_push_join_key(struct block *b)
{
	push_into(b, b->from, NULL, push_join_keys);
}

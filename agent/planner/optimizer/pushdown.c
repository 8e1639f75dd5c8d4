/* Rules that keep a view or derived table from computing rows that its user discards. They restrict
 * one of its base columns. With GROUP BY that must be a key, so that whole groups are removed and
 * no other changes.
 *
 * Each SELECT of a UNION ALL is restricted by itself.
 *
 * That is not valid below LIMIT, a window function or ROLLUP, whose results depend on other rows.
 */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/optimizer/searches.h"
#include "agent/planner/optimizer/subqueries.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"

struct receiver {
	struct block *b, *inner;
	const struct scope_table *table;
	struct conjuncts conditions; /* a row of the table that fails one has no effect */
};

typedef void pusher(const struct receiver *t);

static bool can_receive(const struct block *inner)
{
	if (ast_find(inner->x, AST_LIMIT) || select_has_window(ast_find(inner->x, AST_ITEMS)))
		return false;
	return ast_find(inner->x, AST_GROUP) || !select_is_grouped(inner->x);
}

/* All columns of a table count if each group has only one of its rows. */
static bool is_group_key(const struct block *inner, struct base c)
{
	const struct ast *group = ast_find(inner->x, AST_GROUP);

	for (const struct ast *by = group ? group->first : NULL; by; by = by->next)
		if (block_group_key(inner, by).column == c.column)
			return true;
	return !group || block_grouped_tables(inner) & c.table->bit;
}

/* The item behind a column of the target, if it can be restricted; or NULL. */
static const struct ast *item_of(const struct receiver *t, const struct scope_column *c,
				 struct base *ret_origin)
{
	const struct ast *item = t->inner->select->items[c - t->table->columns].x;
	struct select s = block_as_select(t->inner);
	struct base origin = *ret_origin = block_column(s.m, &s.scope, item);

	return origin.column && origin.table->bit & ~t->inner->outer_tables &&
			       block_are_alike(origin, t->table->parts ? (struct base){t->table, c}
								       : origin) &&
			       is_group_key(t->inner, origin)
		       ? item
		       : NULL;
}

static const struct ast *item_named(const struct receiver *t, const struct scope *scope,
				    const struct ast *x, struct base *ret_origin)
{
	const struct scope_table *table = NULL;
	const struct scope_column *c =
		x->kind == AST_COLUMN ? scope_column(t->b->m, scope, x, &table) : NULL;

	return c && table == t->table ? item_of(t, c, ret_origin) : NULL;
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

	struct receiver t = {.b = b, .table = s->table};
	if (!block_next_part(s->table, NULL))
		return;
	/* WHERE may want the row of NULLs that a missing group leaves in a LEFT JOIN. */
	if (join)
		block_collect(join->on, &t.conditions);
	else
		block_filters(b, &t.conditions);
	while ((t.inner = block_next_part(s->table, t.inner)))
		if (can_receive(t.inner))
			push(&t);
}

/* --- conditions --- */

static bool is_operator(const struct ast *x, struct base c, bool is_exact)
{
	if (x->word == W_IS) /* in WHERE, a base column's 0000-00-00 would match too */
		return x->first->next->kind == AST_NULL &&
		       (x->flags & AST_F_NOT || !my_type_moment(c.column->type));
	/* Unlike =, LIKE can tell apart the strings of one group. */
	return (compare_sign(x->word) || x->word == W_IN || x->word == W_BETWEEN ||
		(x->word == W_LIKE && is_exact && my_type_text(c.column->type)));
}

static bool is_change_of_case(const struct ast *x)
{
	return x->kind == AST_CALL && call_is(x, "LOWER UPPER") && !ast_find(x, AST_QUALIFIER) &&
	       x->first && !x->first->next;
}

struct translation {
	const struct receiver *t;
	const struct scope *scope; /* of the condition */
	bool is_useful;		   /* an index serves it, or it saves computing groups */
};

/* A copy of the condition with the target's items in the place of its columns; or NULL. */
static struct ast *translate(struct translation *to, const struct ast *x)
{
	struct emit *m = to->t->b->m;
	struct ast *copy =
		x->kind == AST_OP && x->first->next ? emit_memory(m, 3 * sizeof *copy) : NULL;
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

	bool changes_case = is_change_of_case(x->first);
	const struct ast *item =
		item_named(to->t, to->scope, changes_case ? x->first->first : x->first, &c);
	if (!item)
		return NULL;
	const struct block *inner = to->t->inner;
	bool groups = !select_merges(inner->x);
	/* Does a row of the target stand only for rows with the very same value? */
	bool is_exact = !groups || (block_grouped_tables(inner) & c.table->bit &&
				    !(inner->x->flags & AST_F_DISTINCT));
	if (!is_operator(x, c, is_exact) ||
	    (changes_case && !(is_exact && my_type_text(c.column->type))))
		return NULL;
	for (const struct ast *value = x->first->next; value && x->word != W_IS;
	     value = value->next)
		if (!block_is_ordinary(m, c.column->type,
				       changes_case && is_change_of_case(value) ? value->first
										: value))
			return NULL;
	to->is_useful |= changes_case ? groups : block_is_indexed(c);
	copy[1] = changes_case ? *x->first : *item;
	copy[1].next = x->first->next;
	copy->first = &copy[1];
	if (changes_case) {
		copy[2] = *item;
		copy[2].next = NULL;
		copy[1].first = &copy[2];
	}
	return copy;
}

static void push_conditions(const struct receiver *t)
{
	struct emit *m = t->b->m;
	uint64_t tables = block_tables(t->inner->from);
	bool pushed = false;

	for (uint32_t i = 0; i < t->conditions.n; i++) {
		const struct conjunct *c = t->conditions.of[i];
		struct translation to = {.t = t, .scope = c->scope};
		const struct ast *x = c->x && c->repeatable && !(c->pushed_to & tables)
					      ? translate(&to, c->x)
					      : NULL;
		if (!x || !to.is_useful)
			continue;
		((struct conjunct *)c)->pushed_to |= tables;
		pushed = true;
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

/* The rows of a table that can be in the block's result. */
struct key_values {
	struct term *tests;
	bool has_equality; /* on an index */
	uint32_t searches; /* a bit for each of the block's that is on the table */
};

static struct key_values values_of(struct block *b, const struct scope_table *t)
{
	const struct key_searches *all = searches_of(b);
	struct key_values v = {.tests = term_list(b->m, " AND ")};
	struct conjuncts filters;
	struct bounds bounds;

	block_filters(b, &filters);
	block_bounds(b, &filters, &bounds);
	term_add(b->m, v.tests, term_number(b->m, 1));
	for (uint32_t i = 0; i < bounds.n; i++) {
		if (bounds.of[i].on.table != t)
			continue;
		v.has_equality |=
			bounds.of[i].kind != BOUND_RANGE && block_is_indexed(bounds.of[i].on);
		term_add(b->m, v.tests, filters.of[i]->term);
	}
	for (unsigned i = 0; i < all->n; i++)
		v.searches |= (uint32_t)(all->of[i].on.table == t) << i;
	return v;
}

/* The condition that `key` has one of the column's values, if they are few; or NULL. If the join
 * could also begin with a search in the target, a race decides. */
static const struct term *among_values(const struct receiver *t, struct base key, struct base c)
{
	const struct join_tree *source = find_required(t->b->from, c.table);
	const struct key_searches *own = searches_of(t->b), *inner = searches_of(t->inner);
	struct emit *m = t->b->m;

	if (!source || inner->unique)
		return NULL;

	struct key_values v = values_of(t->b, c.table);
	const struct term *condition = TERM(m, "% IN (SELECT % FROM % WHERE %)", block_key(m, key),
					    block_key(m, c), block_print(m, source), v.tests);
	if (own->unique)
		return v.has_equality ? condition : NULL;
	uint32_t keys = v.searches ? searches_enter_own(t->b) : 0;
	for (unsigned i = 0; i < own->n && keys; i++)
		if (v.searches >> i & 1 && own->of[i].overlooked)
			term_add(m, v.tests, searches_if_won(t->b, own, keys, i));
	if (v.has_equality && (!inner->n || t->table->bit & block_optional_tables(t->b->from)))
		return condition;
	return keys ? hint_if_few(m, key, t->b->race.query, (keys & -keys) * v.searches, false,
				  condition)
		    : NULL;
}

static bool is_searchable(const struct receiver *t, struct base key)
{
	return block_is_indexed(key) && key.table->bit & block_tables(t->inner->from);
}

/* The condition on the target's key that follows from a join; or NULL. */
static const struct term *by_join(const struct receiver *t, const struct conjunct *c)
{
	const struct term *condition = NULL;
	struct base key;

	for (int side = 0; side < 2 && c->link[0].column && !condition; side++)
		if (item_named(t, c->scope, side ? c->x->first->next : c->x->first, &key) &&
		    is_searchable(t, key))
			condition = among_values(t, key, c->link[!side]);
	return condition;
}

/* The same for an EXISTS or IN. */
static const struct term *by_subquery(const struct receiver *t, const struct conjunct *c)
{
	struct emit *m = t->b->m;
	struct base key;

	if (!t->b->subqueries || searches_of(t->b)->unique)
		return NULL;
	struct partners p = subqueries_partners(t->b, c->x, t->table);
	if (!p.query || !item_of(t, p.column, &key) || !is_searchable(t, key))
		return NULL;

	const struct term *condition = TERM(m, "% IN (%)", block_key(m, key), p.query);
	return p.keys ? hint_if_few(m, key, t->b->race.query, p.keys, false, condition) : condition;
}

static void push_join_keys(const struct receiver *t)
{
	if (select_merges(t->inner->x) && !t->table->parts)
		return;
	for (uint32_t i = 0; i < t->conditions.n; i++) {
		const struct conjunct *c = t->conditions.of[i];
		const struct term *condition =
			c->link[0].column ? by_join(t, c) : by_subquery(t, c);
		if (!condition)
			continue;
		block_restrict(t->inner, condition);
		optimizer_note(t->b->m, RULE_PUSH_JOIN_KEY);
		return;
	}
}

/* If a key of its groups is joined to a table or subquery that an index restricts, only the groups
 * for its rows matter. */
void rule_push_join_key(struct block *b)
{
	push_into(b, b->from, NULL, push_join_keys);
}

/* SQLite runs EXISTS for each outer row, and IN (SELECT …) once and in full. MySQL makes a join of
 * either and begins with the smaller side. These rules allow the same. They keep the subquery, so
 * duplicates in it do not matter.
 */
#include "agent/planner/optimizer/subqueries.h"

#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/optimizer/searches.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"

#define NESTING_MAX 3

static bool is_in_subquery(const struct ast *x)
{
	return x && x->kind == AST_OP && x->word == W_IN && x->first->next->kind == AST_SUBQUERY;
}

/* Are both sides base tables, and all different ones? */
static bool are_apart(const struct join_tree *a, const struct join_tree *b)
{
	if (!a->table)
		return are_apart(a->left, b) && are_apart(a->right, b);
	if (!b->table)
		return are_apart(b, a);
	return block_is_base(a->table) && block_is_base(b->table) &&
	       !slice_eq_nocase(a->table->stored->table.name, b->table->stored->table.name);
}

/* Could a write see its own changes if the subquery ran at another time? */
static bool may_see_changes(const struct block *b, const struct block *sub)
{
	if (!b->m->optimizer.writes)
		return false;
	for (const struct ast *clause = sub->x->first; clause; clause = clause->next)
		if (ast_has(clause, AST_SELECT) || ast_has(clause, AST_TABLE_QUERY))
			return true;
	return !are_apart(b->from, sub->from);
}

/* The block of a subquery that has a row only if its FROM and WHERE have one; or NULL. */
static struct block *plain_subquery(const struct block *b, const struct ast *query)
{
	struct block *sub = block_of_subquery(b, query);

	return sub && sub->repeatable && !select_is_grouped(query) &&
			       !ast_find(query, AST_HAVING) && !first_sees_all(query)
		       ? sub
		       : NULL;
}

/* The same, if it may also run at other times. */
static struct block *movable_subquery(const struct block *b, const struct ast *query)
{
	struct block *sub = plain_subquery(b, query);

	return sub && !may_see_changes(b, sub) ? sub : NULL;
}

/* The only item of a subquery, if it is a column of one of its base tables. */
static struct base only_item(struct block *sub)
{
	struct select *s = sub->select;

	return bounds_base(s, s->n == 1 ? s->items[0].x : NULL);
}

/* --- from the subquery to the outer table --- */

/* The column of the block's own FROM that `x` names, and the base column behind it. An integer
 * column of a UNION ALL is its own origin. */
struct outer_column {
	struct base named, origin;
};

static struct outer_column outer_column(struct emit *m, const struct block *b, const struct ast *x)
{
	struct outer_column c = {.origin = block_column(m, b->scope, x)};

	if (x->kind == AST_COLUMN)
		c.named.column = scope_column(m, b->scope, x, &c.named.table);
	if (!c.named.column)
		c.origin = (struct base){0};
	else if (c.named.table->parts && my_type_whole(c.named.column->type) &&
		 !(c.named.column->flags & MY_FREE))
		c.origin = c.named;
	return c;
}

/* A column of a subquery that equals an indexed one of the block around it. */
struct correlation {
	struct block *sub; /* NULL: there is none */
	struct base inner;
	struct outer_column outer;
};

static struct correlation correlation_of_exists(const struct block *b, struct block *sub)
{
	struct conjuncts filters;

	block_filters(sub, &filters);
	for (uint32_t i = 0; i < filters.n; i++) {
		const struct conjunct *c = filters.of[i];
		for (int side = 0; side < 2 && c->link[0].column; side++) {
			const struct ast *name = side ? c->x->first : c->x->first->next;
			const struct scope_table *own;
			if (!(c->link[side].table->bit & block_tables(sub->from)) ||
			    scope_column(b->m, c->scope, name, &own))
				continue;
			struct outer_column outer = outer_column(b->m, b, name);
			if (block_is_indexed(outer.origin))
				return (struct correlation){sub, c->link[side], outer};
		}
	}
	return (struct correlation){0};
}

static struct correlation correlation_of(const struct block *b, const struct ast *x)
{
	bool in = is_in_subquery(x) && !(x->flags & AST_F_NOT);
	struct block *sub = in ? movable_subquery(b, x->first->next->first)
			    : x && x->kind == AST_EXISTS ? movable_subquery(b, x->first)
							 : NULL;

	if (!sub || term_tables(b->m, sub->from_clause) & sub->outer_tables)
		return (struct correlation){0};
	if (!in)
		return correlation_of_exists(b, sub);

	struct correlation c = {sub, only_item(sub), outer_column(b->m, b, x->first)};
	return block_are_alike(c.inner, c.outer.origin) &&
			       (block_is_indexed(c.outer.origin) || c.outer.named.table->parts)
		       ? c
		       : (struct correlation){0};
}

/* The outermost block, and the keys in its race that decide on an implied condition; 0: it is
 * certainly worth it. */
struct contest {
	struct block *b;
	uint32_t keys;
	bool by_limit; /* it stops early, so its rows are also few if enough of them match */
};

static const struct term *implied_by(struct correlation c, unsigned depth, struct contest *contest);

/* Enters the subquery's searches into the race of the block around it, once. */
static uint32_t enter_subquery(struct block *b, struct block *sub)
{
	if (!sub->keys_in_outer_race) {
		sub->keys_in_outer_race = searches_enter(b, searches_of(sub));
		searches_add_overlooked(b, searches_of(sub), sub->keys_in_outer_race);
	}
	return sub->keys_in_outer_race;
}

/* A condition by which keys find the subquery's rows, or those of one within it; or NULL. */
static const struct term *search_of(struct block *sub, unsigned depth, struct contest *contest)
{
	const struct key_searches *all = searches_of(sub);
	struct term *tests = term_list(sub->m, " AND ");

	if (!all->n) {
		const struct term *found = NULL;
		for (const struct conjunct *c = sub->where; c && !found && depth < NESTING_MAX;
		     c = c->next)
			found = implied_by(correlation_of(sub, c->x), depth + 1, contest);
		return found;
	}
	/* A write has no races, but any search is better than none. */
	if (!all->unique && !(sub->m->optimizer.writes && !searches_of(contest->b)->n)) {
		searches_enter_own(contest->b);
		contest->keys = sub->keys_in_outer_race ? sub->keys_in_outer_race
							: searches_enter(contest->b, all);
		if (!contest->keys)
			return NULL;
	}
	term_add(sub->m, tests, term_number(sub->m, 1));
	for (unsigned i = 0; i < all->n && contest->keys; i++)
		if (all->of[i].block == sub)
			term_add(sub->m, tests, searches_if_won(contest->b, all, contest->keys, i));
	return tests;
}

/* A query that names no outer table, and has all values that the outer column can have; or NULL.
 * Leaving out a condition or the LIMIT of the subquery only adds values. */
static const struct term *values_of(struct correlation c, unsigned depth, struct contest *contest)
{
	const struct term *search = c.sub ? search_of(c.sub, depth, contest) : NULL;

	if (!search)
		return NULL;

	struct emit *m = c.sub->m;
	struct term *tests = term_list(m, " AND ");
	term_add(m, tests, search);
	for (const struct conjunct *own = c.sub->where; own; own = own->next)
		if (own->x && !ast_has(own->x, AST_SELECT) &&
		    !(term_tables(m, own->term) & c.sub->outer_tables))
			term_add(m, tests, own->term);
	return TERM(m, "SELECT %% WHERE %", block_key(m, c.inner), c.sub->from_clause, tests);
}

static const struct term *implied_by(struct correlation c, unsigned depth, struct contest *contest)
{
	const struct term *values = values_of(c, depth, contest);

	return values ? TERM(c.sub->m, "% IN (%)", block_key(c.sub->m, c.outer.named), values)
		      : NULL;
}

static bool has_only_base_tables(const struct join_tree *s)
{
	return s->table ? block_is_base(s->table)
			: has_only_base_tables(s->left) && has_only_base_tables(s->right);
}

/* The query may be put where those of WITH are not visible, so it has only base tables. */
struct partners subqueries_partners(struct block *b, const struct ast *x,
				    const struct scope_table *t)
{
	struct correlation c = correlation_of(b, x);
	struct contest contest = {.b = b};

	if (!c.sub || c.outer.named.table != t || !has_only_base_tables(c.sub->from))
		return (struct partners){0};
	if (x->kind != AST_EXISTS && !searches_of(c.sub)->unique) {
		searches_enter_own(b);
		enter_subquery(b, c.sub);
	}
	const struct term *query = values_of(c, NESTING_MAX, &contest);
	return (struct partners){c.outer.named.column, query, contest.keys};
}

/* EXISTS (SELECT … FROM b WHERE b.k = a.k AND b.n = 5) implies a.k IN (SELECT k FROM b WHERE n =
 * 5), by which an index finds a's rows. That is added if a search in b wins against those in a. */
void rule_exists_to_in(struct block *b)
{
	struct emit *m = b->m;

	if (!b->subqueries || scope_has_tables(b->scope->outer) || searches_of(b)->unique)
		return;
	for (const struct conjunct *c = b->where; c; c = c->next) {
		if (!c->x || c->x->kind != AST_EXISTS)
			continue;
		struct correlation correlation = correlation_of(b, c->x);
		struct contest contest = {.b = b};
		const struct term *implied = implied_by(correlation, 0, &contest);
		if (implied && contest.keys)
			implied = hint_if_few(m, correlation.outer.origin, b->race.query,
					      contest.keys, false, implied);
		if (!implied)
			continue;
		block_restrict(b, implied);
		b->race.leading_keys |= contest.keys;
		b->has_few_rows |= !contest.keys;
		optimizer_note(m, RULE_EXISTS_TO_IN);
	}
}

/* --- from the outer row to the subquery --- */

/* Makes the outer table visible in the subquery. */
static bool unhide(struct block *sub, const struct join_tree *s, const struct scope_table *outer)
{
	if (!s->table)
		return unhide(sub, s->left, outer) && unhide(sub, s->right, outer);
	if (!slice_eq_nocase(s->table->name, outer->name))
		return true;
	if (term_was_printed(s->table->alias))
		return false;
	block_rename(sub->m, s->table);
	block_print_from(sub);
	return true;
}

static void correlate_all(struct block *b, const struct contest *inherited);

/* Decides whether the outer rows may be few. The store has the last word, unless the contest has
 * neither keys nor a limit. */
static bool has_few_rows(struct block *b, struct block *sub, bool negated,
			 struct contest *ret_contest)
{
	const struct key_searches *inner = searches_of(sub);
	/* A join may turn the row of a unique key into many, and NOT IN leads to no outer row. */
	bool is_short = inner->unique && (!negated || sub->from->table);

	*ret_contest = (struct contest){.b = b};
	if (searches_of(b)->unique || (b->has_few_rows && !is_short))
		return true;
	if (is_short)
		return false;
	searches_begin(b);
	ret_contest->by_limit = b->race.rows > 0 && !inner->unique;
	ret_contest->keys =
		(searches_enter_own(b) | b->race.leading_keys) & ~sub->keys_in_outer_race;
	if (!ret_contest->keys && !ret_contest->by_limit)
		return false;
	/* Searches that cannot take part in the race may still be better. */
	if (!inner->unique && enter_subquery(b, sub) == 0 && inner->n)
		ret_contest->by_limit = false;
	return ret_contest->keys || ret_contest->by_limit;
}

static void add_names(struct emit *m, const struct join_tree *s, struct term *names)
{
	if (!s->table) {
		add_names(m, s->left, names);
		if (s->kind != SOURCE_LEFT)
			add_names(m, s->right, names);
	} else if (block_is_base(s->table)) {
		term_add(m, names, hint_table_name(m, &s->table->stored->table));
	}
}

/* A LIMIT ends the query early only if most outer rows pass. Lets the store find out whether the
 * subquery has values for few of them, and returns the tables for struct hint_probe. */
static const struct term *weigh_limit(struct block *b, struct correlation c, bool negated)
{
	struct emit *m = b->m;
	struct term *names = term_list(m, " ");

	/* A derived table's size is not known, so it is taken to be that of the inner table. */
	const struct base outer = c.outer.origin.column->table ? c.outer.origin : c.inner;
	term_add(m, names, hint_table_name(m, outer.column->table));
	if (negated) {
		term_add(m, names, hint_table_name(m, c.inner.column->table));
		return names;
	}

	struct entered entered = block_enter(c.sub);
	struct select s = block_as_select(c.sub);
	struct bounds bounds;
	bounds_find(&s, ast_find(s.x, AST_WHERE), &bounds);
	block_restrict(c.sub, bounds_apply(&s) ? hint_samples(&s, &bounds, b->race.query) : NULL);
	block_leave(c.sub, entered);
	add_names(m, c.sub->from, names);
	return names;
}

/* Puts the probe into a hint, unless it is certainly worth it. May return NULL. */
static const struct term *contested(struct correlation c, struct contest contest, bool negated,
				    const struct term *probe)
{
	if (!contest.keys && !contest.by_limit)
		return probe;

	struct hint_probe hint = {.searched = c.inner,
				  .query = contest.b->race.query,
				  .outer_keys = contest.keys,
				  .inner_keys = c.sub->keys_in_outer_race,
				  .scans = c.sub->where || !c.sub->from->table,
				  .tables = contest.by_limit ? weigh_limit(contest.b, c, negated)
							     : NULL};
	return hint_probe(c.sub->m, &hint, probe);
}

static bool can_be_null(struct outer_column c)
{
	return !(c.named.column->flags & c.origin.column->flags & MY_NOT_NULL);
}

/* Frameworks add `k IS NOT NULL` to the subquery of a NOT IN. */
static bool can_return_null(const struct block *sub, struct base item)
{
	for (const struct conjunct *c = sub->where; c; c = c->next) {
		const struct ast *x = c->x;
		if (!x || x->kind != AST_OP || x->word != W_IS || !(x->flags & AST_F_NOT) ||
		    x->first->next->kind != AST_NULL)
			continue;
		struct base tested = block_column(sub->m, c->scope, x->first);
		if (tested.table == item.table && tested.column == item.column)
			return false;
	}
	return !(item.column->flags & MY_NOT_NULL);
}

/* The subquery of `a IN (SELECT k …)` needs only a row with k = a. For NOT IN, a row with NULL is
 * as good, since either keeps it from being true. If `a` is NULL any row is, which takes a further
 * condition. That needs `conjunct`, which is the slot of `x`, or NULL if it has none. */
static void correlate(struct block *b, const struct ast *x, struct term *conjunct,
		      const struct contest *inherited)
{
	struct emit *m = b->m;
	struct block *sub = movable_subquery(b, x->first->next->first);
	bool negated = x->flags & AST_F_NOT;

	if (!sub || sub->probe || ast_find(sub->x, AST_ORDER) || ast_find(sub->x, AST_LIMIT) ||
	    ast_find(sub->x, AST_WINDOW))
		return;
	struct outer_column outer = outer_column(m, b, x->first);
	struct base inner = only_item(sub);
	struct contest contest = inherited ? *inherited : (struct contest){0};
	if (!block_are_alike(outer.origin, inner) || !block_is_indexed(inner) ||
	    (negated && can_be_null(outer) && (!conjunct || m->optimizer.writes)) ||
	    !(inherited || has_few_rows(b, sub, negated, &contest)) ||
	    !unhide(sub, sub->from, outer.named.table))
		return;

	const struct term *equal = TERM(m, "%=%", block_key(m, inner), block_key(m, outer.named));
	if (negated && can_return_null(sub, inner))
		equal = TERM(m, "(% OR % IS NULL)", equal,
			     scope_term(m, inner.table, inner.column));
	sub->probe = contested((struct correlation){sub, inner, outer}, contest, negated,
			       TERM(m, " AND % LIMIT 1", equal));
	if (!sub->probe)
		return;
	block_restrict(sub, sub->test ? NULL : term_number(m, 1));
	if (negated && can_be_null(outer))
		term_fill(conjunct,
			  TERM(m, "(% AND (% IS NOT NULL OR NOT EXISTS(SELECT 1% WHERE %)))",
			       term_content(conjunct),
			       scope_term(m, outer.named.table, outer.named.column),
			       sub->from_clause, sub->test));
	if (!(contest.keys || contest.by_limit) || !sub->subqueries)
		searches_withdraw(sub);
	optimizer_note(m, RULE_CORRELATE_IN);
	if (contest.keys || !contest.by_limit)
		correlate_all(sub, &(struct contest){contest.b, contest.keys, false});
}

/* Within AND and OR, NULL is still as good as false. */
static void correlate_within(struct block *b, const struct ast *x, struct term *conjunct,
			     const struct contest *inherited)
{
	if (is_in_subquery(x))
		correlate(b, x, conjunct, inherited);
	else if (x->kind == AST_OP && (x->word == W_AND || x->word == W_OR))
		for (x = x->first; x; x = x->next)
			correlate_within(b, x, NULL, inherited);
}

/* `inherited`: the block has few rows whenever it has been correlated itself; or NULL. */
static void correlate_all(struct block *b, const struct contest *inherited)
{
	for (const struct conjunct *c = b->subqueries ? b->where : NULL; c; c = c->next)
		if (c->x)
			correlate_within(b, c->x, c->term, inherited);
}

/* Of several INs, one may find so few outer rows that the others need not be listed. */
static void find_leaders(struct block *b)
{
	unsigned n = 0;

	for (const struct conjunct *c = b->where; c; c = c->next)
		n += is_in_subquery(c->x);
	for (const struct conjunct *c = b->where; c && n > 1; c = c->next) {
		struct block *sub = is_in_subquery(c->x) ? correlation_of(b, c->x).sub : NULL;
		if (!sub || searches_of(b)->unique)
			continue;
		if (searches_of(sub)->unique) {
			term_fill(c->term, searches_rarely(b->m, term_content(c->term)));
			b->has_few_rows = true;
		}
		if (b->has_few_rows)
			return;
		searches_enter_own(b);
		b->race.leading_keys |= enter_subquery(b, sub);
	}
}

/* If there are few outer rows, each looks for its own partner, and the subquery is not listed. */
void rule_correlate_in(struct block *b)
{
	find_leaders(b);
	correlate_all(b, NULL);
}

/* --- rows --- */

static bool are_never_null(struct emit *m, const struct scope *scope, const struct ast *x)
{
	for (; x; x = x->next) {
		const struct ast *column = x->kind == AST_ALIAS ? x->first : x;
		const struct scope_table *t;
		const struct scope_column *c =
			column->kind == AST_COLUMN ? scope_column(m, scope, column, &t) : NULL;
		if (!c || !bounds_is_base(c) || !(c->flags & MY_NOT_NULL) ||
		    !(my_type_whole(c->type) || my_type_text(c->type)))
			return false;
	}
	return true;
}

/* If (a, b) NOT IN (SELECT …) finds no equal row, SQLite reads all of them to tell true from NULL.
 * Without NULLs on either side that is not needed, and SQLite skips it after WHEN. */
void rule_row_not_in(struct block *b)
{
	struct emit *m = b->m;

	for (struct conjunct *c = b->subqueries ? b->where : NULL; c; c = c->next) {
		const struct ast *x = c->x;
		if (!is_in_subquery(x) || !(x->flags & AST_F_NOT) || x->first->kind != AST_ROW)
			continue;
		const struct block *sub = plain_subquery(b, x->first->next->first);
		if (!sub || !c->repeatable || !are_never_null(m, b->scope, x->first->first) ||
		    !are_never_null(m, sub->scope, ast_find(sub->x, AST_ITEMS)->first))
			continue;
		term_fill(c->term,
			  TERM(m, "CASE WHEN NOT % THEN 0 ELSE 1 END", term_content(c->term)));
		optimizer_note(m, RULE_ROW_NOT_IN);
	}
}

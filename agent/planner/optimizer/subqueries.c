/* SQLite runs EXISTS for each outer row, and IN (SELECT …) once and in full. MySQL makes a join of
 * either and begins with the smaller side. These rules allow the same. They keep the subquery, so
 * duplicates in it do not matter.
 */
#include "agent/planner/expr/compare.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"

#define NESTING_MAX 3

static bool is_in_subquery(const struct ast *x)
{
	return x && x->kind == AST_OP && x->word == W_IN && x->first->next->kind == AST_SUBQUERY;
}

/* The block of a subquery that has a row exactly if its FROM and WHERE have one; or NULL. */
static struct block *plain_subquery(const struct block *b, const struct ast *query)
{
	struct block *sub = block_of_subquery(b, query);

	return sub && sub->repeatable && !select_is_grouped(query) &&
			       !ast_find(query, AST_HAVING) && !ast_find(query, AST_LIMIT) &&
			       !first_sees_all(query)
		       ? sub
		       : NULL;
}

/* The only item of a subquery, if it is a column of one of its base tables. */
static struct base only_item(struct block *sub)
{
	struct select *s = sub->select;

	return bounds_base(s, s->n == 1 ? s->items[0].x : NULL);
}

/* How the keys of a block restrict its rows. */
struct restriction {
	uint64_t tables;   /* those that a key searches by equality */
	bool unique;	   /* one finds at most a row for each value */
	struct base equal; /* the first column of a key that is searched for one value */
	bool any;	   /* a key is searched at all */
};

static struct restriction restriction_of(const struct block *b)
{
	struct restriction r = {0};
	struct bounds bounds;

	block_bounds(b, &bounds);
	for (const struct bound *one = bounds.of; one < bounds.of + bounds.n; one++) {
		const struct my_table *t = one->on.column ? one->on.column->table : NULL;
		for (uint32_t k = 0; t && k < t->keys_n; k++) {
			if (!bounds_is_part(&t->keys[k], 0, one->on))
				continue;
			bool unique = bounds_reach(&bounds, one->on.table, &t->keys[k]).unique;
			r.any = true;
			r.unique |= unique;
			r.tables |= unique || one->kind == BOUND_EQUAL ? one->on.table->bit : 0;
			r.equal = one->kind == BOUND_EQUAL && !r.equal.column ? one->on : r.equal;
		}
	}
	return r;
}

/* --- from the subquery to the outer table --- */

/* Finds a column of the subquery that equals an indexed column of the block, as pair[0] and [1]. */
static bool find_correlation(const struct block *b, const struct ast *x, struct block **ret_sub,
			     struct base pair[2])
{
	bool in = is_in_subquery(x) && !(x->flags & AST_F_NOT);
	struct block *sub = in				 ? plain_subquery(b, x->first->next->first)
			    : x && x->kind == AST_EXISTS ? plain_subquery(b, x->first)
							 : NULL;
	struct conjuncts filters;

	*ret_sub = sub;
	if (!sub || term_tables(b->m, sub->from_clause) & sub->outer_tables)
		return false;
	if (in) {
		pair[0] = only_item(sub);
		pair[1] = block_column(b->m, b->scope, x->first);
		return block_are_alike(pair[0], pair[1]) && block_is_indexed(pair[1]) &&
		       pair[1].table->bit & block_tables(b->from);
	}
	block_filters(sub, &filters);
	for (uint32_t i = 0; i < filters.n; i++)
		for (int side = 0; side < 2 && filters.of[i]->link[0].column; side++) {
			pair[0] = filters.of[i]->link[side];
			pair[1] = filters.of[i]->link[!side];
			if (pair[0].table->bit & block_tables(sub->from) &&
			    pair[1].table->bit & block_tables(b->from) && block_is_indexed(pair[1]))
				return true;
		}
	return false;
}

/* What decides whether an implied condition is worth it: the rows that some keys find. */
struct count {
	bool certain;	/* they are few */
	unsigned query; /* otherwise, for hint_if_few() */
};

static const struct term *implied_by(const struct block *b, const struct conjunct *c,
				     unsigned depth, struct base *ret_column,
				     struct count *ret_count);

/* A condition by which keys find the subquery's rows, or those of one within it; or NULL. */
static const struct term *search_of(const struct block *sub, unsigned depth,
				    struct count *ret_count)
{
	struct restriction r = restriction_of(sub);
	struct base unused;

	ret_count->certain = r.unique;
	if (r.unique)
		return term_number(sub->m, 1);
	if (r.any) {
		struct select s = block_as_select(sub);
		struct bounds bounds;
		block_bounds(sub, &bounds);
		return bounds_apply(&s) ? hint_counted(&s, &bounds, &ret_count->query) : NULL;
	}
	for (const struct conjunct *c = sub->where; c && depth < NESTING_MAX; c = c->next) {
		const struct term *search = implied_by(sub, c, depth + 1, &unused, ret_count);
		if (search)
			return search;
	}
	return NULL;
}

/* `column IN (SELECT …)`, which follows from the conjunct and names no outer table; or NULL.
 * Leaving out a condition of the subquery only adds values. */
static const struct term *implied_by(const struct block *b, const struct conjunct *c,
				     unsigned depth, struct base *ret_column,
				     struct count *ret_count)
{
	struct emit *m = b->m;
	struct block *sub;
	struct base pair[2];

	if (!find_correlation(b, c->x, &sub, pair))
		return NULL;
	const struct term *search = search_of(sub, depth, ret_count);
	struct term *tests = term_list(m, " AND ");
	if (!search)
		return NULL;
	term_add(m, tests, search);
	for (const struct conjunct *own = sub->where; own; own = own->next)
		if (own->x && !ast_has(own->x, AST_SELECT) &&
		    !(term_tables(m, own->term) & sub->outer_tables))
			term_add(m, tests, own->term);
	*ret_column = pair[1];
	return TERM(m, "% IN (SELECT %% WHERE %)", block_key(m, pair[1]), block_key(m, pair[0]),
		    sub->from_clause, tests);
}

/* EXISTS (SELECT … FROM b WHERE b.k = a.k AND b.n = 5) implies a.k IN (SELECT k FROM b WHERE n =
 * 5), by which an index finds a's rows. That is added if no key serves the outer WHERE, and the
 * store counts few such rows in b. */
void rule_exists_to_in(struct block *b)
{
	struct emit *m = b->m;

	if (!b->subqueries || b->scope->outer || restriction_of(b).any)
		return;
	for (const struct conjunct *c = b->where; c; c = c->next) {
		struct base column;
		struct count count;
		const struct term *implied = c->x && c->x->kind == AST_EXISTS
						     ? implied_by(b, c, 0, &column, &count)
						     : NULL;
		if (implied && !count.certain)
			implied = hint_if_few(m, count.query, column, implied);
		if (!implied)
			continue;
		block_restrict(b, implied);
		optimizer_note(m, RULE_EXISTS_TO_IN);
		return;
	}
}

/* --- from the outer row to the subquery --- */

/* Adds the tables that a key joins to those with few rows. */
static uint64_t reachable(const struct source *s, const struct conjuncts *filters, uint64_t known)
{
	if (!s->table) {
		struct conjuncts all = *filters;
		block_collect(s->kind == SOURCE_LEFT ? s->on : NULL, &all);
		return reachable(s->right, &all, reachable(s->left, filters, known));
	}
	for (uint32_t i = 0; i < filters->n; i++)
		if (block_seeks(filters->of[i], s->table, known).column)
			known |= s->table->bit;
	return known;
}

/* Makes the outer table visible in the subquery. */
static bool unhide(struct block *sub, const struct source *s, const struct scope_table *outer)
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

static void correlate_all(struct block *b, struct restriction few);

/* The subquery of `a IN (SELECT k …)` needs only a row with k = a. For NOT IN, a row with NULL is
 * as good, since either keeps it from being true; and `a` must not be NULL, for which any row is.
 */
static void correlate(struct block *b, const struct ast *x, struct restriction few)
{
	struct emit *m = b->m;
	struct block *sub = plain_subquery(b, x->first->next->first);
	const struct scope_table *table;

	if (!sub || sub->is_correlated_in || ast_find(sub->x, AST_ORDER) ||
	    ast_find(sub->x, AST_WINDOW) || x->first->kind != AST_COLUMN)
		return;
	struct base outer = block_column(m, b->scope, x->first), inner = only_item(sub);
	if (!block_are_alike(outer, inner) || !block_is_indexed(inner) ||
	    !(outer.table->bit & few.tables) ||
	    scope_column(m, b->scope, x->first, &table) != outer.column)
		return;
	bool negated = x->flags & AST_F_NOT;
	if ((negated && !(outer.column->flags & MY_NOT_NULL)) ||
	    (!few.unique && restriction_of(sub).any) || !unhide(sub, sub->from, outer.table))
		return;

	const struct term *equal = TERM(m, "%=%", block_key(m, inner), block_key(m, outer));
	if (negated && !(inner.column->flags & MY_NOT_NULL))
		equal = TERM(m, "(% OR % IS NULL)", equal,
			     scope_term(m, inner.table, inner.column));
	const struct term *probe = TERM(m, " AND % LIMIT 1", equal);
	struct select s = block_as_select(b);
	if (!few.unique && bounds_apply(&s) && !(probe = hint_unless_dense(m, few.equal, probe)))
		return;
	correlate_all(sub, (struct restriction){inner.table->bit, few.unique, few.equal, true});
	term_fill(sub->where_clause,
		  TERM(m, " WHERE %%", sub->test ? sub->test : term_number(m, 1), probe));
	sub->is_correlated_in = true;
	optimizer_note(m, RULE_CORRELATE_IN);
}

/* Within AND and OR, NULL is still as good as false. */
static void correlate_within(struct block *b, const struct ast *x, struct restriction few)
{
	if (is_in_subquery(x))
		correlate(b, x, few);
	else if (x->kind == AST_OP && (x->word == W_AND || x->word == W_OR))
		for (x = x->first; x; x = x->next)
			correlate_within(b, x, few);
}

static void correlate_all(struct block *b, struct restriction few)
{
	struct conjuncts filters;

	block_filters(b, &filters);
	for (uint64_t before = 0; before != few.tables;) {
		before = few.tables;
		few.tables = reachable(b->from, &filters, few.tables);
	}
	for (const struct conjunct *c = b->where; c && few.tables; c = c->next)
		if (c->x)
			correlate_within(b, c->x, few);
}

/* If a key finds few outer rows, each looks for its own partner, and the subquery is not listed.
 * A write must lock the rows that its subqueries read, and the store does not do that for a
 * correlated one in WHERE. */
void rule_correlate_in(struct block *b)
{
	if (b->subqueries && !b->m->optimizer.writes)
		correlate_all(b, restriction_of(b));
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

#include "agent/planner/query/semijoin.h"

#include "agent/planner/expr/collate.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"

static const struct term *key_of(struct emit *m, struct base c)
{
	return collate_sorted(m, resolve_column(m, c.table, c.column)).term;
}

/* Are the two columns' values equal exactly when their index keys are? */
static bool are_alike(struct base a, struct base b)
{
	if (!bounds_sorts(a) || !bounds_sorts(b))
		return false;
	struct my_type x = a.column->type, y = b.column->type;
	return (my_type_whole(x) && my_type_whole(y)) ||
	       (collate_by_weights(x) && x.base == y.base && x.collation == y.collation);
}

static bool is_indexed(struct base c)
{
	return bounds_ordering(&(struct bounds){0}, c);
}

/* The first indexed column with a bound at least as tight as `kind`: equality, list, or range. */
static struct base searched_by(const struct bounds *b, unsigned kind)
{
	for (uint32_t i = 0; i < b->n; i++)
		if (b->of[i].kind <= kind && is_indexed(b->of[i].on))
			return b->of[i].on;
	return (struct base){0};
}

/* Is `outer` a column of the outer query alone? */
static bool correlates(struct semijoin *j, struct select *s, const struct ast *inner,
		       const struct ast *outer, struct base *ret)
{
	const struct scope_table *table;

	if (outer->kind != AST_COLUMN || scope_column(s->m, &s->scope, outer, &table))
		return false;
	ret[0] = bounds_base(s, inner);
	ret[1] = bounds_base(j->outer, outer);
	return are_alike(ret[0], ret[1]) && is_indexed(ret[1]);
}

static void of_exists(struct semijoin *j, struct select *s, const struct bounds *b)
{
	struct emit *m = s->m;
	struct base pair[2];
	bool found = false;

	if (j->implied || j->outer->scope.outer || searched_by(j->bounds, BOUND_RANGE).column ||
	    !searched_by(b, BOUND_RANGE).column)
		return;
	for (uint32_t i = 0; i < b->n && !found; i++) {
		const struct ast *x = b->of[i].x;
		found = x->kind == AST_OP && x->word == S_EQ &&
			(correlates(j, s, x->first, x->first->next, pair) ||
			 correlates(j, s, x->first->next, x->first, pair));
	}
	if (found)
		j->implied = hint_if_few(s, b, pair[1],
					 TERM(m, "% IN (SELECT %%", key_of(m, pair[1]),
					      key_of(m, pair[0]), s->from));
}

static const struct term *of_in(struct semijoin *j, struct select *s, const struct bounds *b,
				const struct ast *left)
{
	struct base inner = bounds_base(s, s->n == 1 ? s->items[0].x : NULL);
	struct base outer = bounds_base(j->outer, left), by = searched_by(j->bounds, BOUND_EQUAL);
	struct emit *m = s->m;

	if (!by.column || by.table != outer.table || !are_alike(inner, outer) ||
	    !is_indexed(inner) || searched_by(b, BOUND_RANGE).column || ast_find(s->x, AST_LIMIT) ||
	    slice_eq_nocase(inner.table->name, outer.table->name))
		return NULL;
	return hint_unless_dense(m, by, TERM(m, "%=%", key_of(m, inner), key_of(m, outer)));
}

const struct term *semijoin_inner(struct select *s, const struct bounds *b)
{
	struct semijoin *j = s->scope.outer ? s->scope.outer->semijoin : NULL;

	if (!j || s->scope.tables->next || ast_find(s->x, AST_FROM)->first->kind != AST_TABLE ||
	    ast_find(s->x, AST_WITH) || ast_find(s->x, AST_HAVING) || select_is_grouped(s->x) ||
	    first_sees_all(s->x))
		return NULL;
	for (uint32_t i = 0; i < j->bounds->n; i++) {
		const struct ast *x = j->bounds->of[i].x;
		if (x->kind == AST_EXISTS && x->first == s->x)
			of_exists(j, s, b);
		if (x->kind == AST_OP && x->word == W_IN && !(x->flags & AST_F_NOT) &&
		    x->first->next->kind == AST_SUBQUERY && x->first->next->first == s->x)
			return of_in(j, s, b, x->first);
	}
	return NULL;
}

#include "agent/planner/query/keyset.h"

#include "agent/planner/expr/compare.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

#define HEIGHT_MAX 8
#define PARAMS_MAX 8

struct keyset {
	struct select *s;
	struct base on;
	const struct ast *column;
	bool up;
	/* The values that the branches compare with: a literal, or parameters. */
	const struct ast *values[PARAMS_MAX];
	uint32_t n;
};

static bool is_literal(const struct ast *x)
{
	return x->kind == AST_INTEGER || x->kind == AST_DECIMAL || x->kind == AST_TEXT;
}

static bool add_value(struct keyset *k, const struct ast *x)
{
	const struct ast *first = k->n ? k->values[0] : x;

	if (x->kind != first->kind ||
	    (x->kind == AST_PARAM ? k->n == PARAMS_MAX
				  : !is_literal(x) || !slice_eq(x->text, first->text)))
		return false;
	if (k->n == 0 || x->kind == AST_PARAM)
		k->values[k->n++] = x;
	return true;
}

/* Does the condition allow no rows before its value? */
static bool is_bounded(struct keyset *k, const struct ast *x)
{
	if (x->kind != AST_OP || x->flags & AST_F_NOT)
		return false;
	if (x->word == W_AND || x->word == W_OR) {
		for (const struct ast *part = x->first; part; part = part->next)
			if (is_bounded(k, part) == (x->word == W_AND))
				return x->word == W_AND;
		return x->word == W_OR;
	}
	if (x->word != S_EQ && x->word != (k->up ? S_GT : S_LT) && x->word != (k->up ? S_GE : S_LE))
		return false;
	struct base c = bounds_base(k->s, x->first);
	return c.column == k->on.column && c.table == k->on.table && add_value(k, x->first->next);
}

/* Is the value compared in the column's own order, and without a warning? */
static bool suits(struct my_type column, const struct ast *x)
{
	if (x->kind == AST_PARAM)
		return true;
	if (my_type_number(column))
		return x->kind != AST_TEXT || (x->text.n && number_length(x->text) == x->text.n);
	return x->kind == AST_TEXT;
}

/* Whether parameters are equal is known only when the query runs. If not, all rows pass. */
static const struct term *by_params(const struct keyset *k, struct typed column)
{
	struct emit *m = k->s->m;
	struct typed first = compare_side(m, resolve_raw(m, k->values[0]), column);
	const char *sign = k->up ? ">=" : "<=";
	struct term *same = term_list(m, " AND ");

	if (compare_converts(m, column, first))
		return NULL;
	for (uint32_t i = 1; i < k->n; i++)
		term_add(m, same,
			 TERM(m, "quote(?%)=quote(?%)", (unsigned)k->values[0]->number + 1,
			      (unsigned)k->values[i]->number + 1));
	return TERM(m, "(%%iif(%,%,%))", compare_left(m, column, first, sign), sign, same, first,
		    k->up ? "-9e999" : "x'ffffffffffffffffff'");
}

static const struct term *bound_of(struct keyset *k)
{
	struct emit *m = k->s->m;
	struct typed column = resolve_raw(m, k->column);

	if (k->n == 1)
		return compare_pair(m, k->up ? S_GE : S_LE, column, resolve_raw(m, k->values[0]))
			.term;
	/* With padding, no string is the smallest, so there is no bound that lets all rows pass. */
	return my_type_text(column.type) || column.keyed ? NULL : by_params(k, column);
}

static const struct term *of_condition(struct select *s, const struct ast *x)
{
	if (x->kind != AST_OP || x->word != W_OR || x->height > HEIGHT_MAX)
		return NULL;

	const struct ast *first = x;
	while (first->kind == AST_OP && (first->word == W_AND || first->word == W_OR))
		first = first->first;
	struct keyset k = {.s = s, .column = first->kind == AST_OP ? first->first : NULL};
	k.on = bounds_base(s, k.column);
	const struct ast *order = ast_find(s->x, AST_ORDER);
	if (!order || !bounds_sorts(k.on))
		return NULL;
	/* Without this order, the wider bound would be of no use. */
	bool sorts = false;
	for (const struct ast *by = order->first; by && !sorts; by = by->next) {
		struct base c = bounds_base_of_by(s, by);
		sorts = c.column == k.on.column && c.table == k.on.table;
		k.up = !(by->flags & AST_F_DESC);
	}
	return sorts && is_bounded(&k, x) && suits(k.on.column->type, k.values[0]) ? bound_of(&k)
										   : NULL;
}

const struct term *keyset_bound(struct select *s, const struct bounds *b)
{
	const struct term *bound = NULL;

	for (uint32_t i = 0; i < b->n && !bound; i++)
		bound = of_condition(s, b->of[i].x);
	return bound;
}

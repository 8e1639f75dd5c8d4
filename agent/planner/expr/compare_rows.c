/* Comparisons of rows: (a, b) < (1, 2), (a, b) IN (…), and subqueries of several columns. */
#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/subquery.h"
#include "agent/planner/query/queries.h"

#define ROWS_FEW 32 /* of which each can use an index */

static struct typed of_row(struct emit *m, struct row_operand row, const struct term *term)
{
	struct row_operand *kept = emit_memory(m, sizeof *kept);
	struct typed t = typed_with(typed_of(MY_UNKNOWN), term);

	if (kept)
		*kept = row;
	t.row = kept;
	t.not_null = operands_not_null(row.values);
	return t;
}

/* `only`: it must not have several rows. */
static struct row_operand query_row(struct emit *m, const struct ast *query, bool only)
{
	struct plan_columns columns;
	unsigned name = m->names++;
	const struct term *select = queries_resolve(m, query, &columns);
	struct operands values = operands_new(m, columns.n);

	m->unrepeatable += only;
	for (uint32_t i = 0; i < values.n; i++)
		values.of[i] = VALUE(m, subquery_column(&columns.columns[i]),
				     only ? "my_only(c%)" : "c%", i);
	return (struct row_operand){values,
				    TERM(m, "WITH my_%(%) AS (%) SELECT ", name,
					 term_series(m, "c%", 0, values.n), select),
				    TERM(m, " FROM my_%", name)};
}

bool rows_is_row(const struct ast *x)
{
	const struct ast *query = x && x->kind == AST_SUBQUERY ? x->first : NULL;

	while (query && query->kind == AST_COMPOUND)
		query = ast_find_query(query);
	const struct ast *items = query ? ast_find(query, AST_ITEMS) : NULL;

	return (x && x->kind == AST_ROW) || (items && items->first && items->first->next);
}

static struct typed component(struct emit *m, const struct ast *x)
{
	return rows_operand(m, x, NULL);
}

struct typed rows_operand(struct emit *m, const struct ast *x, const struct ast *other)
{
	struct typed t;

	if (x->kind == AST_ROW) {
		struct operands values = resolve_each(m, x->first, NULL, component);
		t = of_row(m, (struct row_operand){.values = values},
			   TERM(m, "(%)", operands_list(m, values)));
	} else if (x->kind == AST_SUBQUERY && (rows_is_row(x) || rows_is_row(other))) {
		t = of_row(m, query_row(m, x->first, true), NULL);
	} else {
		return resolve_raw(m, x);
	}
	t.node = x;
	return t;
}

static bool fit(struct emit *m, const struct row_operand *a, const struct row_operand *b)
{
	if (!a || !b || a->values.n != b->values.n)
		emit_fail(m, 1241, "21000", "Operand should contain %u column(s)",
			  a ? a->values.n : 1);
	return emit_ok(m);
}

/* --- with a subquery --- */

static struct typed value_of(struct emit *m, const struct row_operand *row,
			     const struct row_operand *other, uint32_t i)
{
	struct typed t = row->values.of[i], with = other->values.of[i];

	parameter_beside_string(m, &t, &with);
	return convert_settle(m, convert_decode(m, t));
}

/* `sign` is NULL for the right one. */
static const struct term *side(struct emit *m, const struct row_operand *row,
			       const struct row_operand *other, const char *sign, bool equated)
{
	struct term *values = term_list(m, ",");
	bool left = sign != NULL;

	for (uint32_t i = 0; i < row->values.n; i++) {
		struct typed t = value_of(m, row, other, i), with = value_of(m, other, row, i);
		(left ? &t : &with)->equated = equated;
		if (t.row)
			emit_fail(m, 1241, "21000", "Operand should contain 1 column(s)");
		if (typed_is_json(m, t) || typed_is_json(m, with))
			t = compare_json_key(m, t);
		else
			t.term = left ? compare_left(m, t, with, equated ? "=" : sign)
				      : compare_convert(m, t, with).term;
		term_add(m, values, t.term);
	}
	return TERM(m, "(%%%)", row->with, values, row->from);
}

static struct typed with_query(struct emit *m, const struct row_operand *a, const char *sign,
			       const struct row_operand *b, bool equated)
{
	if (!fit(m, a, b))
		return typed_truth(false);
	return VALUE(m, typed_truth(false), "(%%%)", side(m, a, b, sign, equated), sign,
		     side(m, b, a, NULL, equated));
}

struct typed rows_in_query(struct emit *m, struct typed row, const struct ast *query, bool negated)
{
	struct row_operand columns = query_row(m, query, false);

	return with_query(m, row.row, negated ? " NOT IN " : " IN ", &columns, true);
}

/* --- of values --- */

/* Converts b for a comparison with a, and adds a's values to `lefts` unless that is NULL. */
static const struct term *pair_up(struct emit *m, const struct row_operand *a,
				  const struct row_operand *b, struct term *lefts)
{
	struct term *rights = term_list(m, ",");

	for (uint32_t i = 0; i < a->values.n; i++) {
		struct typed left = a->values.of[i], right = b->values.of[i];
		if (typed_is_json(m, left) || typed_is_json(m, right)) {
			left = compare_json_key(m, left);
			right = compare_json_key(m, right);
		} else {
			right = compare_side(m, compare_check(m, right, left, USE_OTHER), left);
		}
		if (left.row || right.row)
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'nested rows in this "
				  "comparison'");
		if (lefts)
			term_add(m, lefts, compare_left(m, left, right, "<"));
		term_add(m, rights, right.term);
	}
	return TERM(m, "(%)", rights);
}

struct typed rows_compare(struct emit *m, unsigned word, struct typed a, struct typed b)
{
	struct typed t = typed_truth(word == S_NULL_SAFE || (a.not_null && b.not_null));

	if (!fit(m, a.row, b.row))
		return t;
	if (a.row->with || b.row->with)
		return with_query(m, a.row, compare_sign(word), b.row, false);
	if (word != S_EQ && word != S_NE && word != S_NULL_SAFE) {
		struct term *lefts = term_list(m, ",");
		return VALUE(m, t, "((%)%%)", lefts, compare_sign(word),
			     pair_up(m, a.row, b.row, lefts));
	}

	struct term *pairs = term_list(m, " AND ");
	for (uint32_t i = 0; i < a.row->values.n; i++)
		term_add(m, pairs,
			 compare_pair(m, word == S_NE ? S_EQ : word, a.row->values.of[i],
				      b.row->values.of[i])
				 .term);
	return VALUE(m, t, word == S_NE ? "(NOT (%))" : "(%)", pairs);
}

struct typed rows_in(struct emit *m, struct typed row, const struct ast *list)
{
	bool few = ast_count(list) <= ROWS_FEW, not_null = row.not_null;
	struct term *all = term_list(m, few ? " OR " : ","), *lefts = term_list(m, ",");

	for (const struct ast *x = list->first; x; x = x->next) {
		struct typed one = x->kind == AST_ROW || (few && rows_is_row(x))
					   ? rows_operand(m, x, NULL)
					   : typed_of(MY_NULL);
		if (!fit(m, row.row, one.row))
			break;
		not_null &= one.not_null;
		term_add(m, all,
			 few ? rows_compare(m, S_EQ, row, one).term
			     : pair_up(m, row.row, one.row, x == list->first ? lefts : NULL));
	}
	return typed_with(typed_truth(not_null),
			  few ? TERM(m, "(%)", all) : TERM(m, "((%) IN (VALUES %))", lefts, all));
}

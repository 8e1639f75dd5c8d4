/* Subqueries as values and in comparisons: operand.h.
 *
 * Where a query's column needs a name, the query gets it from WITH: MySQL's own may be anything. */
#include "agent/mysql/plan/operand.h"
#include "agent/mysql/plan/spelling.h"

#include <stdio.h>

static bool is_aggregate(const struct ast *x)
{
	return x->kind == AST_CALL && scope_is_aggregate(x);
}

/* Can the text alone tell that there is at most one row? */
static bool has_one_row(const struct ast *query)
{
	if (query->kind != AST_SELECT)
		return false;
	const struct ast *limit = ast_find(query, AST_LIMIT), *items = ast_find(query, AST_ITEMS);
	if (!ast_find(query, AST_FROM) ||
	    (limit && limit->first->kind == AST_INTEGER && limit->first->text.n == 1 &&
	     *limit->first->text.p <= '1'))
		return true;
	const struct ast *item = items->first;
	return !ast_find(query, AST_GROUP) &&
	       is_aggregate(item->kind == AST_ALIAS ? item->first : item);
}

static struct typed type_of(struct emit *m, const struct plan_columns *columns)
{
	struct typed t = typed_of(MY_UNKNOWN);

	if (emit_ok(m) && columns->n != 1)
		emit_fail(m, 1241, "21000", "Operand should contain 1 column(s)");
	if (columns->n == 1)
		t.type = columns->columns[0].type;
	t.coercion = columns->n && columns->columns[0].coercible ? 4 : 2;
	return t;
}

struct typed subquery_write(struct emit *m, const struct ast *x)
{
	struct plan_columns columns = {0};
	bool one = has_one_row(x->first);
	unsigned name = m->names++;

	if (one)
		emit_put(m, "(");
	else
		emit_printf(m, "(WITH my_%u(c) AS (", name);
	emit_query(m, x->first, &columns);
	if (one)
		emit_put(m, ")");
	else /* MySQL's error if there are more */
		emit_printf(m, ") SELECT my_only(c) FROM my_%u)", name);
	return typed_result(type_of(m, &columns));
}

/* (a, b) IN (SELECT …) */
static void row_in(struct emit *m, const struct ast *x, const struct ast *query, bool negated)
{
	struct plan_columns columns = {0};
	struct part {
		struct typed t;
		size_t end;
	} * parts;
	uint32_t n = 0;

	for (const struct ast *one = x->first; one; one = one->next)
		n++;
	parts = emit_memory(m, n * sizeof *parts);
	emit_put(m, "((");
	for (const struct ast *one = x->first; one && parts; one = one->next, parts++) {
		parts->t = emit_value(m, one);
		parts->end = m->out->len;
		emit_put(m, one->next ? "," : ")");
	}
	emit_put(m, negated ? " NOT IN (" : " IN (");
	emit_query(m, query, &columns);
	emit_put(m, "))");
	if (emit_ok(m) && columns.n != n)
		emit_fail(m, 1241, "21000", "Operand should contain %u column(s)", n);
	while (n-- > 0 && emit_ok(m)) {
		struct typed right = {.type = columns.columns[n].type,
				      .coercion = columns.columns[n].coercible ? 4 : 2};
		parts--;
		if (typed_is_text(parts->t) && typed_is_text(right))
			emit_insert(m, parts->end, collate_of(parts->t, right));
	}
}

void subquery_in(struct emit *m, const struct ast *x, const struct ast *query, bool negated)
{
	struct plan_columns columns = {0};

	if (x->kind == AST_ROW) {
		row_in(m, x, query, negated);
		return;
	}
	emit_put(m, "(");
	size_t at = m->out->len;
	struct typed left = operand_write(m, x);
	size_t end = m->out->len;
	emit_put(m, negated ? " NOT IN (" : " IN (");
	size_t inner = m->out->len;
	emit_query(m, query, &columns);
	if (!emit_ok(m))
		return;
	struct typed right = type_of(m, &columns);
	char before[40];
	unsigned name = m->names;
	size_t behind = m->out->len;
	emit_printf(m, ") SELECT ");
	size_t c = m->out->len;
	bool each = !negated && spelling_each(m, x, left, right, name);
	if (!each)
		emit_put(m, "c");
	if (each || compare_convert(m, c, right, left)) {
		if (!each)
			emit_printf(m, " FROM my_%u", name);
		snprintf(before, sizeof before, "WITH my_%u(c) AS (", name);
		emit_insert(m, inner, before);
		m->names++;
	} else {
		buf_cut(m->out, behind);
	}
	emit_put(m, "))");
	if (!each)
		compare_left(m, at, end, left, right, "=");
}

/* x > ANY (SELECT …): true if one is, else NULL if one is NULL, else false; ALL the other way. */
void subquery_any(struct emit *m, const struct ast *x)
{
	const struct ast *any = x->first->next;
	bool all = any->word == W_ALL;
	struct plan_columns columns = {0};
	unsigned name = m->names++;

	if ((x->word == S_EQ && !all) || (x->word == S_NE && all)) {
		subquery_in(m, x->first, any->first, all);
		return;
	}
	/* With NULL between false and true, the least or the greatest one decides. */
	emit_printf(m, "CASE (WITH my_%u(c) AS (", name);
	emit_query(m, any->first, &columns);
	struct typed right = type_of(m, &columns);
	emit_put(m, ") SELECT ifnull(");
	size_t at = m->out->len;
	bool beside = m->beside;
	m->beside = true;
	struct typed left = operand_write(m, x->first);
	m->beside = beside;
	size_t end = m->out->len;
	emit_put(m, compare_sign(x->word));
	size_t c = m->out->len;
	emit_put(m, "c");
	compare_convert(m, c, right, left);
	compare_left(m, at, end, left, right, compare_sign(x->word));
	emit_printf(m,
		    ",0.5) FROM my_%u ORDER BY 1%s LIMIT 1) WHEN %d THEN %d WHEN 0.5 THEN NULL "
		    "ELSE %d END",
		    name, all ? "" : " DESC", !all, !all, all);
}

/* --- rows --- */

bool subquery_is_row(const struct ast *x)
{
	const struct ast *items = x->kind == AST_SUBQUERY ? ast_find(x->first, AST_ITEMS) : NULL;

	return items && items->first && items->first->next;
}

/* Writes a side of the comparison, and returns how many values it has. */
static uint32_t row_side(struct emit *m, const struct ast *x)
{
	struct plan_columns columns = {0};
	uint32_t n = 0;

	if (x->kind != AST_SUBQUERY) {
		operand_write(m, x);
		for (const struct ast *one = x->kind == AST_ROW ? x->first : NULL; one;
		     one = one->next)
			n++;
		return n ? n : 1;
	}
	size_t at = m->out->len;
	unsigned name = m->names++;
	emit_query(m, x->first, &columns);
	emit_put(m, ") SELECT ");
	for (uint32_t i = 0; i < columns.n; i++)
		emit_printf(m, "%smy_only(c%u)", i ? "," : "", i);
	emit_printf(m, " FROM my_%u)", name);
	size_t middle = m->out->len;
	emit_printf(m, "(WITH my_%u(", name);
	for (uint32_t i = 0; i < columns.n; i++)
		emit_printf(m, "%sc%u", i ? "," : "", i);
	emit_put(m, ") AS (");
	emit_turn(m, at, middle);
	return columns.n;
}

void subquery_rows(struct emit *m, unsigned word, const struct ast *a, const struct ast *b)
{
	emit_put(m, "(");
	uint32_t left = row_side(m, a);
	emit_put(m, compare_sign(word));
	uint32_t right = row_side(m, b);
	emit_put(m, ")");
	if (emit_ok(m) && left != right)
		emit_fail(m, 1241, "21000", "Operand should contain %u column(s)", left);
}

#include "agent/planner/expr/subquery.h"

#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/query/select.h"
#include "agent/planner/query/spelling.h"

#include <stdio.h>

static bool is_aggregate(const struct ast *x)
{
	return x->kind == AST_CALL && scope_is_aggregate(x);
}

/* Can the text alone tell that at most one row counts? */
static bool has_one_row(const struct ast *query)
{
	if (query->kind != AST_SELECT)
		return false;
	const struct ast *limit = ast_find(query, AST_LIMIT), *items = ast_find(query, AST_ITEMS);
	/* With ORDER BY alone it means the first row, as in SQLite. */
	if (!ast_find(query, AST_FROM) || (!limit && ast_find(query, AST_ORDER)) ||
	    (limit && limit->first->kind == AST_INTEGER && limit->first->text.n == 1 &&
	     *limit->first->text.p <= '1'))
		return true;
	const struct ast *item = items->first;
	return !ast_find(query, AST_GROUP) &&
	       is_aggregate(item->kind == AST_ALIAS ? item->first : item);
}

static struct typed column_type(const struct plan_column *c)
{
	return (struct typed){.type = c->type, .coercion = c->coercible ? 4 : 2};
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

/* SQLite finds the outer query's aggregates only if no other query stands in between. */
static bool has_outer_aggregate(const struct ast *query)
{
	const struct ast *where = ast_find(query, AST_WHERE);

	return where && !where->next && select_aggregates(where) && select_merges(query) &&
	       ast_find(query, AST_ITEMS)->first->kind == AST_COLUMN;
}

struct typed subquery_write(struct emit *m, const struct ast *x)
{
	struct plan_columns columns = {0};
	bool only = !has_one_row(x->first) && has_outer_aggregate(x->first),
	     one = only || has_one_row(x->first);
	size_t at = m->out->len;
	unsigned name = m->names++;

	if (one)
		emit_put(m, "(");
	else
		emit_printf(m, "(WITH my_%u(c) AS (", name);
	if (only)
		queries_write(m, x->first, &(struct wish){.only = true}, &columns);
	else
		emit_query(m, x->first, &columns);
	if (one)
		emit_put(m, ")");
	else /* MySQL's error if there are more */
		emit_printf(m, ") SELECT my_only(c) FROM my_%u)", name);
	struct typed t = typed_result(type_of(m, &columns));
	if (t.type.base == MY_DECIMAL && typed_is_long(t) && !m->plain)
		emit_wrap(m, at, "my_exact(", ")"); /* its mark is lost on the way */
	return t;
}

/* A row in a comparison, as it has been written. */
struct row {
	struct row_value {
		struct typed t;
		size_t at, end;
	} * values;
	uint32_t n;
};

static struct row row_new(struct emit *m, uint32_t n)
{
	struct row_value *values = emit_memory(m, n * sizeof *values);

	return (struct row){values, values ? n : 0};
}

/* (a, b), or a single value */
static struct row row_write(struct emit *m, const struct ast *x)
{
	const struct ast *one = x->kind == AST_ROW ? x->first : x;
	uint32_t n = 1;

	for (const struct ast *more = one->next; more && x->kind == AST_ROW; more = more->next)
		n++;
	struct row r = row_new(m, n);
	for (uint32_t i = 0; i < r.n; i++, one = one->next) {
		emit_put(m, i ? "," : "(");
		r.values[i].at = m->out->len;
		r.values[i].t = emit_value(m, one);
		r.values[i].end = m->out->len;
	}
	emit_put(m, ")");
	return r;
}

/* (SELECT …); `only`: it must not have several rows. */
static struct row row_of_query(struct emit *m, const struct ast *query, bool only)
{
	struct plan_columns columns = {0};
	size_t at = m->out->len;
	unsigned name = m->names++;

	emit_query(m, query, &columns);
	size_t middle = m->out->len;
	emit_printf(m, "(WITH my_%u(", name);
	for (uint32_t i = 0; i < columns.n; i++)
		emit_printf(m, "%sc%u", i ? "," : "", i);
	emit_put(m, ") AS (");
	emit_turn(m, at, middle);
	struct row r = row_new(m, columns.n);
	for (uint32_t i = 0; i < r.n; i++) {
		emit_put(m, i ? "," : ") SELECT ");
		r.values[i] = (struct row_value){column_type(&columns.columns[i]), m->out->len, 0};
		emit_printf(m, only ? "my_only(c%u)" : "c%u", i);
		r.values[i].end = m->out->len;
	}
	emit_printf(m, " FROM my_%u)", name);
	return r;
}

/* From the last value to the first, so that the places of those before it hold. */
static void row_convert(struct emit *m, struct row r, struct row with, bool collates)
{
	for (uint32_t i = r.n; i-- > 0 && emit_ok(m);) {
		const struct row_value *v = &r.values[i];
		struct typed other = with.values[i].t;
		if (typed_is_number(v->t) || typed_is_number(other) || my_type_moment(v->t.type) ||
		    my_type_moment(other.type))
			compare_left(m, v->at, v->end, v->t, other, "=");
		else if (collates && typed_is_text(v->t) && typed_is_text(other))
			emit_insert(m, v->end, collate_of(v->t, other));
	}
}

static void rows_convert(struct emit *m, struct row left, struct row right, bool collates)
{
	if (emit_ok(m) && left.n != right.n)
		emit_fail(m, 1241, "21000", "Operand should contain %u column(s)", left.n);
	row_convert(m, right, left, false);
	row_convert(m, left, right, collates);
}

/* (a, b) IN (SELECT …) */
static void row_in(struct emit *m, const struct ast *x, const struct ast *query, bool negated)
{
	emit_put(m, "(");
	struct row left = row_write(m, x);
	emit_put(m, negated ? " NOT IN " : " IN ");
	struct row right = row_of_query(m, query, false);
	emit_put(m, ")");
	for (uint32_t i = 0; i < left.n; i++)
		left.values[i].t.equated = true;
	rows_convert(m, left, right, true);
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
	struct typed left = emit_value(m, x);
	size_t end = m->out->len;
	left.equated = true;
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
	struct typed left = emit_value(m, x->first);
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

static struct row row_side(struct emit *m, const struct ast *x)
{
	return x->kind == AST_SUBQUERY ? row_of_query(m, x->first, true) : row_write(m, x);
}

void subquery_rows(struct emit *m, unsigned word, const struct ast *a, const struct ast *b)
{
	emit_put(m, "(");
	struct row left = row_side(m, a);
	emit_put(m, compare_sign(word));
	struct row right = row_side(m, b);
	emit_put(m, ")");
	rows_convert(m, left, right, true);
}

#include "agent/planner/expr/subquery.h"

#include "agent/planner/expr/compare.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/query/select.h"
#include "agent/planner/query/spelling.h"

/* Can the text alone tell that at most one row counts? */
static bool has_one_row(const struct emit *m, const struct ast *query)
{
	if (query->kind != AST_SELECT)
		return false;
	const struct ast *limit = ast_find(query, AST_LIMIT), *items = ast_find(query, AST_ITEMS);
	/* Without mysql_compat, ORDER BY alone means the first row, as in SQLite. */
	bool takes_first = !limit && ast_find(query, AST_ORDER) &&
			   (!m->c->session->variables->defaults.compat || m->function_limit);
	if (!ast_find(query, AST_FROM) || takes_first ||
	    (limit && limit->first->kind == AST_INTEGER && limit->first->text.n == 1 &&
	     *limit->first->text.p <= '1'))
		return true;
	return !ast_find(query, AST_GROUP) && select_aggregates(items);
}

struct typed subquery_column(const struct plan_column *c)
{
	return (struct typed){.type = c->type,
			      .has_hex = c->has_hex,
			      .declared = !c->sent,
			      .coercion = c->coercible ? 4 : 2};
}

/* A query's one column, by the name that WITH gives it. */
static struct typed only_column(struct emit *m, const struct plan_columns *columns)
{
	if (columns->n == 1)
		return typed_with(subquery_column(columns->columns), term_word(m, "c"));
	emit_fail(m, 1241, "21000", "Operand should contain 1 column(s)");
	return typed_of(MY_UNKNOWN);
}

/* SQLite finds the outer query's aggregates only if no other query stands in between. */
static bool has_outer_aggregate(const struct ast *query)
{
	const struct ast *where = ast_find(query, AST_WHERE);

	return where && !where->next && select_aggregates(where) && select_merges(query) &&
	       ast_find(query, AST_ITEMS)->first->kind != AST_STAR;
}

/* Can a query with aggregates return several different rows? It can if the aggregates turn out to
 * belong to an outer query. */
static bool may_repeat(const struct ast *query)
{
	if (query->kind != AST_SELECT || query->flags & AST_F_DISTINCT ||
	    ast_find(query, AST_LIMIT))
		return false;
	const struct ast *item = ast_find(query, AST_ITEMS)->first;
	item = item->kind == AST_ALIAS ? item->first : item;
	return select_aggregates(item) && !(item->kind == AST_CALL && scope_is_aggregate(item));
}

/* A temporary table would round a quotient to the digits that it shows. */
static bool keeps_digits(const struct ast *query)
{
	return query->kind == AST_SELECT && !(query->flags & AST_F_DISTINCT) &&
	       !ast_find(query, AST_GROUP) && !select_has_window(ast_find(query, AST_ITEMS));
}

struct typed subquery_resolve(struct emit *m, const struct ast *x)
{
	bool one = has_one_row(m, x->first), only = !one && has_outer_aggregate(x->first);
	unsigned name = m->names++;
	struct plan_columns columns;
	const struct wish wish = {.named = !only,
				  .only = only || may_repeat(x->first),
				  .merged = !m->function_limit && keeps_digits(x->first)};
	const struct term *query = queries_resolve_as(m, x->first, &wish, &columns);
	struct typed t = typed_result(only_column(m, &columns));

	m->unrepeatable += !one || wish.only;
	t.quotient = wish.merged && columns.n == 1 && columns.columns->quotient;
	t.fraction = columns.n == 1 && columns.columns->fraction;
	if (!one && !only) /* my_only gives MySQL's error if there are more rows */
		query = TERM(m, "WITH my_%(c) AS (%) SELECT my_only(c) FROM my_%", name, query,
			     name);
	return convert_mark(m, VALUE(m, t, "(%)", query));
}

struct typed subquery_exists(struct emit *m, const struct ast *query)
{
	const struct wish wish = {.exists =
					  query->kind == AST_SELECT && !scope_has_tables(m->scope)};
	struct plan_columns columns;

	return VALUE(m, typed_truth(true), "EXISTS(%)",
		     queries_resolve_as(m, query, &wish, &columns));
}

/* Returns the column as the query has it. */
static const struct term *unite_json(struct emit *m, struct typed *left, struct typed *right)
{
	const struct term *column = right->term;

	if (typed_is_json(m, *left) || typed_is_json(m, *right)) {
		*left = compare_json_key(m, *left);
		*right = compare_json_key(m, *right);
	}
	return column;
}

struct typed subquery_in(struct emit *m, const struct ast *x, const struct ast *select,
			 bool negated)
{
	if (rows_is_row(x))
		return rows_in_query(m, rows_operand(m, x, NULL), select, negated);

	struct typed left = resolve_value(m, x);
	struct plan_columns columns;
	const struct term *query = queries_resolve(m, select, &columns);
	struct typed right = only_column(m, &columns);
	unsigned name = m->names++;

	parameter_beside_string(m, &left, &right);
	const struct term *column = unite_json(m, &left, &right);
	left.equated = true;
	const struct term *spellings = negated ? NULL : spelling_each(m, left, right);
	if (spellings)
		return VALUE(m, typed_truth(false),
			     "(% IN (WITH my_%(c) AS (%) SELECT value FROM my_%,%))", left, name,
			     query, name, spellings);
	struct typed converted = compare_convert(m, right, left);
	if (converted.term != column)
		query = TERM(m, "WITH my_%(c) AS (%) SELECT % FROM my_%", name, query, converted,
			     name);
	return VALUE(m, typed_truth(false), "(%% IN (%))", compare_left(m, left, right, "="),
		     negated ? " NOT" : "", query);
}

/* x > ANY (SELECT …): true if one is, else NULL if one is NULL, else false; ALL the other way. */
struct typed subquery_any(struct emit *m, const struct ast *x)
{
	const struct ast *any = x->first->next;
	const char *sign = compare_sign(x->word);
	bool all = any->word == W_ALL, beside = m->beside;
	struct plan_columns columns;

	if ((x->word == S_EQ && !all) || (x->word == S_NE && all))
		return subquery_in(m, x->first, any->first, all);
	if (select_has_window(x->first))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'a window function before "
			  "ANY or ALL'; compare with MIN or MAX instead");
	if (assigned_within(x->first) || function_is_random(x->first))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'a random value or an "
			  "assignment before ANY or ALL'; compare with MIN or MAX instead");

	const struct term *query = queries_resolve(m, any->first, &columns);
	struct typed right = only_column(m, &columns);
	unsigned name = m->names++;
	m->beside = true;
	struct typed left = resolve_value(m, x->first);
	m->beside = beside;
	parameter_beside_string(m, &left, &right);
	unite_json(m, &left, &right);

	/* With NULL between false and true, the least or the greatest one decides. */
	const struct term *test = TERM(m, "%%%", compare_left(m, left, right, sign), sign,
				       compare_convert(m, right, left));
	query = TERM(m, "WITH my_%(c) AS (%) SELECT ifnull(%,0.5) FROM my_% ORDER BY 1% LIMIT 1",
		     name, query, test, name, all ? "" : " DESC");
	return VALUE(m, typed_truth(false), "CASE (%) WHEN % THEN % WHEN 0.5 THEN NULL ELSE % END",
		     query, !all, !all, all);
}

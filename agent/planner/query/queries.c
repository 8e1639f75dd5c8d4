#include "agent/planner/query/queries.h"

#include "agent/planner/expr/function.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/query/locking.h"
#include "agent/planner/query/select.h"
#include "agent/planner/query/union.h"
#include "common/mysql/number.h"

#define VALUES_ROWS_MAX 100000

const struct term *queries_once(struct emit *m, const struct term *query)
{
	return TERM(m, "WITH ` once` AS MATERIALIZED (%) SELECT * FROM ` once`", query);
}

const struct term *queries_resolve_apart(struct emit *m, const struct ast *x,
					 const struct ast *names, const struct scope *around,
					 bool merges, struct plan_columns *ret_columns)
{
	const struct scope *outer = m->scope;
	struct wish w = {
		.named = true, .apart = true, .names = names, .merged = merges && select_merges(x)};

	m->scope = around;
	const struct term *query = queries_resolve_as(m, x, &w, ret_columns);
	m->scope = outer;
	/* Else SQLite would calculate its values wherever they are used. */
	if (x->kind == AST_SELECT && !m->function_limit &&
	    function_is_random(ast_find(x, AST_ITEMS)))
		query = queries_once(m, query);
	for (uint32_t i = 0; i < ret_columns->n && emit_ok(m); i++)
		for (uint32_t k = 0; k < i; k++)
			if (slice_eq_nocase(ret_columns->columns[i].name,
					    ret_columns->columns[k].name))
				emit_fail(m, 1060, "42S21", "Duplicate column name '%.*s'",
					  (int)ret_columns->columns[i].name.n,
					  (const char *)ret_columns->columns[i].name.p);
	return query;
}

const struct term *queries_rename(struct emit *m, const char *form, uint32_t first,
				  const struct plan_column *columns, uint32_t n)
{
	struct term *list = term_list(m, ",");

	for (uint32_t i = 0; i < n; i++)
		term_add(
			m, list,
			TERM(m, "% AS %", TERM(m, form, first + i), term_name(m, columns[i].name)));
	return list;
}

unsigned queries_uses(const struct ast *x, struct slice name)
{
	unsigned n = x->kind == AST_TABLE && !ast_find(x, AST_QUALIFIER) &&
		     slice_eq_nocase(x->text, name);

	for (x = x->first; x; x = x->next)
		n += queries_uses(x, name);
	return n;
}

/* In SQLite, a query of WITH would hide an outer one also from itself and from those before it. */
static struct slice cte_alias(struct emit *m, const struct scope_cte *outer, struct slice name)
{
	for (const struct scope_cte *c = outer; c; c = c->next) {
		emit_spend(m, 4);
		if (slice_eq_nocase(c->name, name))
			return term_print(m, TERM(m, "inner %", c->as));
	}
	return term_print(m, TERM(m, "with %", name));
}

/* Its queries are known to those behind them, and with RECURSIVE to themselves. */
static const struct term *with_clause(struct emit *m, const struct ast *whole, bool materialized)
{
	const struct ast *with = ast_find(whole, AST_WITH);
	const struct scope_cte *outer = m->ctes;
	bool recursive = with->flags & AST_F_RECURSIVE;
	struct term *list = term_list(m, ", ");

	for (const struct ast *x = with->first; x && emit_ok(m); x = x->next) {
		struct scope_cte *c = emit_memory(m, sizeof *c);
		if (!c)
			break;
		*c = (struct scope_cte){.next = m->ctes,
					.name = x->text,
					.as = cte_alias(m, outer, x->text),
					.query = ast_find_query(x),
					.names = ast_find(x, AST_NAMES)};
		if (recursive)
			m->ctes = c;
		c->recursive = recursive && queries_uses(c->query, c->name);
		/* In SQLite, ORDER BY would control the order of the recursion itself. */
		if (c->recursive && ast_find(c->query, AST_ORDER))
			emit_uncovered(m);
		struct side_effects effects = block_watch_effects(m);
		const struct term *query =
			queries_resolve_apart(m, c->query, c->names, m->scope, true, &c->columns);
		c->repeatable = block_had_no_effects(m, effects) && !m->scope;
		emit_spend(m, whole->n / 8);
		unsigned uses = queries_uses(whole, c->name);
		c->shared = materialized || uses > 1;
		term_add(m, list,
			 TERM(m, "% AS %(%)", term_name(m, c->as),
			      materialized ? "MATERIALIZED " : rule_merge_cte(m, c, uses), query));
		c->ready = true;
		m->ctes = c;
	}
	return TERM(m, recursive ? "WITH RECURSIVE % " : "WITH % ", list);
}

/* A change may become several statements, which other modules recognize by their first words. So
 * the clause is written where its queries are used. Materializing them hides the rows' new values.
 */
void queries_around(struct emit *m, const struct ast *x,
		    void (*plan)(struct emit *m, const struct ast *x))
{
	const struct ast *with = ast_find(x, AST_WITH), *target = ast_find(x, AST_FROM)->first;
	const struct scope_cte *outer = m->ctes;

	if (!with) {
		plan(m, x);
		return;
	}
	const struct term *clause = with_clause(m, x, true);
	for (const struct scope_cte *c = m->ctes; c != outer; c = c->next) {
		bool is_target =
			target->kind == AST_TABLE && !target->next && queries_uses(target, c->name);
		bool repeated = queries_uses(x, c->name) > queries_uses(c->query, c->name) + 1;
		if (m->function_limit || is_target || (repeated && function_is_random(with)))
			emit_uncovered(m);
		((struct scope_cte *)c)->with = clause;
	}
	if (emit_ok(m))
		plan(m, x);
	m->ctes = outer;
}

/* --- VALUES, TABLE --- */

/* MySQL calls the columns of VALUES ROW(…) column_0, column_1 and so on. */
static struct ast *numbered(struct emit *m, const struct ast *row)
{
	uint32_t n = ast_count(row), i = 0;
	struct ast *items = emit_memory(m, n * sizeof *items);

	for (struct ast *x = row->first; x && items; x = x->next, i++)
		items[i] = (struct ast){.kind = AST_ALIAS,
					.text = term_print(m, TERM(m, "column_%", i)),
					.first = x,
					.next = x->next ? &items[i + 1] : NULL};
	return items;
}

/* VALUES is a UNION ALL of one SELECT for each row. */
static const struct ast *union_of_values(struct emit *m, const struct ast *x)
{
	const struct ast *first = ast_find(x, AST_ROW), *row = first;
	struct ast *all = emit_memory(m, sizeof *all), **last = all ? &all->first : NULL;

	if (ast_count(x) > VALUES_ROWS_MAX && emit_ok(m))
		m->rc = err_set(m->e, ERR_LIMIT, "VALUES as a query can have at most %d rows",
				VALUES_ROWS_MAX);
	for (; row && row->kind == AST_ROW && emit_ok(m); row = row->next) {
		struct ast *n = emit_memory(m, 3 * sizeof *n);
		if (!n || ast_count(row) != ast_count(first)) {
			emit_fail(m, 1136, "21S01",
				  "Column count doesn't match value count at row 1");
			break;
		}
		n[0] = (struct ast){
			.kind = AST_BRANCH, .word = W_UNION, .flags = AST_F_ALL, .first = &n[1]};
		n[1] = (struct ast){.kind = AST_SELECT, .at = row->at, .n = row->n, .first = &n[2]};
		n[2] = (struct ast){.kind = AST_ITEMS,
				    .at = row->at,
				    .n = row->n,
				    .first = row == first && x->word == W_ROW ? numbered(m, row)
									      : row->first};
		*last = &n[row == first];
		last = &(*last)->next;
	}
	if (!emit_ok(m))
		return NULL;
	all->kind = AST_COMPOUND;
	*last = (struct ast *)row; /* ORDER BY and LIMIT */
	return all;
}

/* TABLE t is SELECT * FROM t. */
static const struct ast *select_of_table(struct emit *m, const struct ast *x)
{
	struct ast *n = emit_memory(m, 5 * sizeof *n);
	const struct ast *table = ast_find(x, AST_TABLE);

	if (!n)
		return x;
	for (int i = 0; i < 5; i++)
		n[i] = (struct ast){.at = x->at, .n = x->n};
	n[0].kind = AST_SELECT;
	n[0].first = &n[1];
	n[1].kind = AST_ITEMS;
	n[1].first = &n[2];
	n[1].next = &n[3];
	/* For a view's text, the star takes the place of the keyword. */
	n[2] = (struct ast){.kind = AST_STAR,
			    .word = W_TABLE,
			    .at = x->at,
			    .n = x->first == table ? strlen("TABLE") : 0};
	n[3].kind = AST_FROM;
	n[3].first = &n[4];
	n[3].next = table->next;
	n[4] = *table;
	n[4].next = NULL;
	return n;
}

static const struct term *resolve_body(struct emit *m, const struct ast *x, const struct wish *w,
				       struct plan_columns *ret_columns)
{
	return (x->kind == AST_SELECT ? select_resolve : union_resolve)(m, x, w, ret_columns);
}

/* Can its clauses or subqueries name its items? */
static bool uses_names(const struct ast *x)
{
	const struct ast *items = ast_find(x, AST_ITEMS);

	return ast_find(x, AST_ORDER) || ast_find(x, AST_GROUP) || ast_find(x, AST_HAVING) ||
	       (items && ast_find(items, AST_ALIAS));
}

/* A list of names applies only outside the query, which keeps its own. */
static const struct term *resolve_renamed(struct emit *m, const struct ast *x, struct wish w,
					  struct plan_columns *ret_columns)
{
	const struct ast *names = w.names, *name = names->first;
	const char *row = m->view_rows ? ",` row`" : "";
	struct term *list = term_list(m, ",");
	bool same = true;

	w.names = NULL;
	const struct term *query = resolve_body(m, x, &w, ret_columns);
	select_check_names(m, names, ret_columns->n);
	for (uint32_t i = 0; i < ret_columns->n && emit_ok(m); i++, name = name->next) {
		same &= slice_eq(ret_columns->columns[i].name, name->text);
		ret_columns->columns[i].name = name->text;
		term_add(m, list, term_name(m, name->text));
	}
	return same ? query
		    : TERM(m, "SELECT * FROM (WITH ` named`(%%) AS (%) SELECT * FROM ` named`)",
			   list, row, query);
}

const struct term *queries_resolve_as(struct emit *m, const struct ast *x, const struct wish *w,
				      struct plan_columns *ret_columns)
{
	const struct scope_cte *ctes = m->ctes;
	const struct ast *with = ast_find(x, AST_WITH);
	const char *lock = locking_note(m, x);

	*ret_columns = (struct plan_columns){0};
	const struct term *before = with ? with_clause(m, x, false) : NULL;
	x = x->kind == AST_TABLE_QUERY ? select_of_table(m, x)
	    : x->kind == AST_VALUES    ? union_of_values(m, x)
				       : x;
	const struct term *query = !emit_ok(m) ? NULL
				   : w->names && uses_names(x)
					   ? resolve_renamed(m, x, *w, ret_columns)
					   : resolve_body(m, x, w, ret_columns);
	m->ctes = ctes;
	/* The optimizer must not take the SELECT for the whole query. */
	if (ret_columns->select && (with || x->kind == AST_COMPOUND))
		ret_columns->select->scope.block = NULL;
	if (!emit_ok(m))
		*ret_columns = (struct plan_columns){0};
	return TERM(m, "%%%", lock, before, query);
}

const struct term *queries_resolve(struct emit *m, const struct ast *x,
				   struct plan_columns *ret_columns)
{
	struct plan_columns columns;

	return queries_resolve_as(m, x, &(struct wish){.named = ret_columns != NULL},
				  ret_columns ? ret_columns : &columns);
}

/* --- a statement --- */

/* Finds a trailing clause. After a UNION, the parser may have attached it to the last SELECT. */
static const struct ast *last_clause(const struct ast *x, enum ast_kind kind)
{
	const struct ast *found = ast_find(x, kind), *last = NULL;

	for (const struct ast *b = x->first; b && !found; b = b->next)
		last = b->kind == AST_BRANCH ? b : last;
	return last ? ast_find(last->first, kind) : found;
}

/* SELECT … INTO @a, @b: the session takes the values, as of SET. */
static void into(struct emit *m, const struct ast *x, uint32_t columns_n)
{
	const struct ast *into = last_clause(x, AST_INTO);

	if (!into)
		return;
	if (into->word)
		emit_fail(m, 1235, "42000", "This version of drover doesn't yet support '%s'",
			  into->word == W_OUTFILE ? "SELECT ... INTO OUTFILE"
						  : "SELECT ... INTO DUMPFILE");
	for (const struct ast *v = into->first; v && emit_ok(m); v = v->next) {
		if (v->kind != AST_VARIABLE)
			emit_fail(m, 1327, "42000", "Undeclared variable: %.*s", (int)v->text.n,
				  (const char *)v->text.p);
		buf_append(&m->d->names, "@", 1);
		buf_append(&m->d->names, v->text.p, v->text.n);
		buf_append(&m->d->names, "", 1);
		m->d->names_n++;
	}
	if (m->d->names_n != columns_n)
		emit_fail(m, 1222, "21000",
			  "The used SELECT statements have a different number of columns");
}

static bool wants_count(const struct ast *x)
{
	while (x->kind == AST_COMPOUND)
		x = ast_find_query(x);
	return x->flags & AST_F_FOUND_ROWS && x->kind == AST_SELECT;
}

/* SQL_CALC_FOUND_ROWS: how many rows there are without LIMIT. */
static void count(struct emit *m, const struct ast *x)
{
	struct wish w = {.unlimited = true};
	struct plan_columns columns;

	if (!wants_count(x) || !emit_ok(m))
		return;
	emit_term(m, TERM(m, "SELECT count(*) FROM (%)", queries_resolve_as(m, x, &w, &columns)));
	emit_end_statement(m);
	m->d->finds_rows = true;
}

static void note_offset(struct plan *d, const struct ast *x)
{
	const struct ast *limit = ast_find(x, AST_LIMIT),
			 *offset = limit ? limit->first->next : NULL;

	if (offset && offset->kind == AST_PARAM)
		d->offset_param = (uint32_t)offset->number + 1;
	else if (offset && offset->kind == AST_INTEGER)
		d->offset_rows = number_read_int(offset->text);
}

static void keep(struct emit *m, struct slice *text)
{
	*text = emit_keep(m, *text);
}

/* The tables' definitions may be gone when the result is written. */
static void describe(struct emit *m, const struct plan_columns *c)
{
	for (uint32_t i = 0; i < c->n && emit_ok(m); i++) {
		struct plan_column *column = &c->columns[i];
		keep(m, &column->name);
		keep(m, &column->original);
		keep(m, &column->table);
		keep(m, &column->original_table);
		keep(m, &column->database);
		if (column->type.values &&
		    (column->type.base == MY_ENUM || column->type.base == MY_SET))
			column->type.length = emit_values_length(column->type);
		column->type.values = NULL;
	}
	m->d->columns = c->columns;
	m->d->columns_n = c->n;
}

void plan_query(struct emit *m, const struct ast *x)
{
	struct wish w = {0};
	struct plan_columns c;

	emit_term(m, queries_resolve_as(m, x, &w, &c));
	emit_end_statement(m);
	into(m, x, c.n);
	count(m, x);
	if (x == m->statement)
		note_offset(m->d, x);
	describe(m, &c);
}

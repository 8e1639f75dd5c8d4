#include "agent/planner/dml/live.h"

#include "agent/planner/dml/each_row.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/query/select.h"
#include "agent/planner/routine/called.h"
#include "agent/planner/rules/rules.h"

/* --- finding the calls --- */

struct live_search {
	struct emit *m;
	const struct catalog *c;
	const struct ast *write;
	struct ast call; /* without its arguments */
	const struct my_table *table;
};

static bool reads_assigned(void *search, const struct ast *x, bool within)
{
	const struct live_search *s = search;
	uint32_t i = my_table_column(s->table, x->text);

	if (!within || (x->kind != AST_COLUMN && x->kind != AST_NAME) || i == UINT32_MAX)
		return x->kind == AST_ITEMS && ast_find(x, AST_STAR);
	for (const struct ast *a = ast_find(s->write, AST_SET)->first; a; a = a->next)
		if (my_name_eq(a->first->text, x->text))
			return true;
	return s->table->columns[i].flags & (MY_STORED | MY_VIRTUAL | MY_NOW_ON_UPDATE);
}

/* Is x a table whose changes the call could see? */
static bool is_read(void *search, const struct ast *x, bool within)
{
	struct live_search *s = search;
	const struct catalog_table *t = x->kind == AST_TABLE ? catalog_table(s->c, x->text) : NULL;

	if (!t || !called_names(s->m, s->c, &s->call, x->text))
		return false;
	s->table = &t->table;
	return s->write->kind != AST_UPDATE || within ||
	       rules_fired(s->m, s->table, W_UPDATE).sets ||
	       called_any(s->m, s->c, &s->call, reads_assigned, s);
}

static bool is_live(void *search, const struct ast *x, bool within)
{
	struct live_search *s = search;

	(void)within;
	if (x->kind != AST_CALL || !called_routine(s->c, x))
		return false;
	s->call = (struct ast){.kind = AST_CALL, .text = x->text};
	return called_any(s->m, s->c,
			  ast_find(s->write, s->write->kind == AST_INSERT ? AST_TABLE : AST_FROM),
			  is_read, s);
}

static void mark(struct live_search *s, struct ast *x)
{
	bool may_be_view = x->kind == AST_TABLE && s->write->kind == AST_INSERT;

	if (may_be_view ? called_any(s->m, s->c, x, is_live, s) : is_live(s, x, false))
		x->flags |= AST_F_LIVE;
	for (x = x->first; x && emit_ok(s->m); x = x->next)
		mark(s, x);
}

static bool has_one_row(const struct ast *x)
{
	const struct ast *limit = ast_find(x, AST_LIMIT), *rows = ast_find(x, AST_ROWS);

	if (x->kind == AST_INSERT)
		return rows ? ast_count(rows) == 1
			    : !ast_find_query(x) || has_one_row(ast_find_query(x));
	if (x->kind == AST_SELECT &&
	    (!ast_find(x, AST_FROM) || (select_is_grouped(x) && !ast_find(x, AST_GROUP))))
		return true;
	return limit && ast_count(limit) == 1 && limit->first->kind == AST_INTEGER &&
	       slice_is(limit->first->text, "1");
}

static bool is_evaluated_first(const struct ast *write, const struct ast *clause)
{
	if (ast_is_query(clause))
		return clause->kind == AST_COMPOUND ||
		       ast_has_named(clause, AST_TABLE, ast_find(write, AST_TABLE)->text);
	return clause->kind == AST_ORDER ||
	       (clause->kind == AST_WHERE && ast_find(write, AST_ORDER));
}

/* The catalog of the first table in x that could be written, or NULL. */
static const struct catalog *catalog_of(struct emit *m, const struct ast *write,
					const struct ast *x)
{
	const struct catalog *c = NULL;

	if (x->kind == AST_FROM || x->kind == AST_JOIN)
		for (x = x->first; x && !c; x = x->next)
			c = catalog_of(m, write, x);
	else if (x->kind == AST_TABLE &&
		 !ast_has_named(ast_find(write, AST_WITH), AST_CTE, x->text) &&
		 !ast_has_named(x, AST_QUALIFIER, slice_str("information_schema")))
		c = emit_catalog(m, x);
	return c;
}

bool live_mark(struct emit *m, const struct ast *x)
{
	struct live_search s = {.m = m, .write = x};
	const struct ast *table = ast_find(x, x->kind == AST_INSERT ? AST_TABLE : AST_FROM);

	if (!m->c->session->applications || (m->statement != x && !m->stored) ||
	    !(s.c = catalog_of(m, x, table)) || !s.c->routines_n || has_one_row(x))
		return false;
	for (struct ast *clause = x->first; clause; clause = clause->next)
		if (!is_evaluated_first(x, clause))
			mark(&s, clause);
	return live_within(x);
}

bool live_within(const struct ast *x)
{
	bool any = x && x->flags & AST_F_LIVE;

	for (x = x ? x->first : NULL; x && !any; x = x->next)
		any = live_within(x);
	return any;
}

void live_refuse(struct emit *m)
{
	if (m->c->session->variables->defaults.compat)
		emit_fail(
			m, 1235, "42000",
			"This version of drover doesn't yet support 'a stored function that reads "
			"the table which a statement of this form writes'; write one row at a "
			"time, "
			"or compute the values in a temporary table first");
	else
		emit_warning(m, 1235,
			     "A stored function reads the table that this statement writes, "
			     "and may not see its earlier rows");
}

/* --- splitting a statement. The parts are copies that share its subtrees. --- */

/* Returns the copy, or `parent` without memory. */
static struct ast *append(struct emit *m, struct ast *parent, struct ast child)
{
	struct ast **last = &parent->first;

	for (; *last; last = &(*last)->next)
		emit_spend(m, 1);
	if (!(*last = emit_memory(m, sizeof child)))
		return parent;
	child.next = NULL;
	**last = child;
	return *last;
}

static struct ast *append_where(struct emit *m, struct ast *parent)
{
	struct ast *all = append(m, append(m, parent, (struct ast){.kind = AST_WHERE}),
				 (struct ast){.kind = AST_OP, .word = W_AND});

	append(m, all, (struct ast){.kind = AST_TRUE});
	append(m, all, (struct ast){.kind = AST_TRUE});
	return all;
}

static void split(struct emit *m, const struct ast *x, struct ast *first, struct ast *live)
{
	if (x->kind == AST_WHERE || (x->kind == AST_OP && x->word == W_AND))
		for (x = x->first; x; x = x->next)
			split(m, x, first, live);
	else
		append(m, live_within(x) ? live : first, *x);
}

struct ast *live_split_where(struct emit *m, const struct ast *x, struct ast **ret_live)
{
	struct ast *copy = emit_memory(m, 2 * sizeof *copy);

	if (!copy)
		return NULL;
	*copy = *x;
	copy->first = NULL;
	*ret_live = append_where(m, &copy[1]);
	for (x = x->first; x; x = x->next)
		if (x->kind == AST_WHERE && live_within(x))
			split(m, x, append_where(m, copy), *ret_live);
		else
			append(m, copy, *x);
	return emit_ok(m) ? copy : NULL;
}

/* --- INSERT --- */

/* Can x move from the query into the script, which has only the values of x's columns? */
static bool is_movable(const struct ast *x)
{
	return !ast_has(x, AST_SELECT) && !ast_has(x, AST_MATCH) && !ast_has(x, AST_DEFAULT);
}

static bool may_split_where(const struct ast *x)
{
	if (x->kind == AST_WHERE || (x->kind == AST_OP && x->word == W_AND)) {
		for (x = x->first; x; x = x->next)
			if (!may_split_where(x))
				return false;
		return true;
	}
	return !live_within(x) || is_movable(x);
}

static bool may_split(const struct ast *query)
{
	const struct ast *items = ast_find(query, AST_ITEMS), *order = ast_find(query, AST_ORDER);
	bool may = query->kind == AST_SELECT && !(query->flags & AST_F_DISTINCT) &&
		   !select_is_grouped(query) && !select_has_window(items) &&
		   !ast_find(query, AST_HAVING) && !assigned_within(query) &&
		   !(ast_find(items, AST_STAR) && live_within(items));

	for (const struct ast *x = query->first; may && x; x = x->next)
		may = x == items || !live_within(x) ||
		      (x->kind == AST_WHERE && !ast_find(query, AST_LIMIT) && may_split_where(x));
	for (const struct ast *x = may ? items->first : NULL; may && x; x = x->next)
		may = !live_within(x) ||
		      (is_movable(x) && !(order && (ast_has(order, AST_INTEGER) ||
						    scope_uses_name(order, x->text))));
	return may;
}

bool live_inserts(struct emit *m, const struct catalog_table *t, const struct ast *x)
{
	const struct ast *query = ast_find_query(x);

	if (!live_mark(m, x) || !live_within(query ? query : ast_find(x, AST_ROWS)))
		return false;
	if (each_row_may(m, t, x) && !t->table.legacy && (!query || may_split(query)))
		return true;
	live_refuse(m);
	return false;
}

static struct ast queued_column(struct emit *m, uint32_t i)
{
	return (struct ast){.kind = AST_COLUMN, .text = term_print(m, TERM(m, " %", i))};
}

/* Moves the columns of x to the end of `items`. *n counts the columns of the queue. */
static void queue_columns(struct emit *m, struct ast *x, struct ast *items, uint32_t *n)
{
	if (x->kind == AST_COLUMN) {
		append(m,
		       append(m, items,
			      (struct ast){.kind = AST_ALIAS, .text = slice_str(" live")}),
		       *x);
		x->text = queued_column(m, (*n)++).text;
		x->first = NULL;
	}
	for (x = x->first; x; x = x->next)
		queue_columns(m, x, items, n);
}

/* Queues the rows of a query with n columns, and returns the table of the current one. */
static struct scope_table *queue_query(struct emit *m, struct insert *in, const struct ast *query,
				       uint32_t n)
{
	struct plan_columns c = {0};
	const struct term *rows = queries_resolve_as(
		m, query, &(struct wish){.named = true, .apart = true, .merged = true}, &c);
	struct scope_table *row = scope_of_columns(m, &c, slice_str(" live"));

	if (c.n != n)
		emit_fail(m, 1136, "21S01", "Column count doesn't match value count at row 1");
	if (!emit_ok(m))
		return NULL;
	each_row_queue_rows(m, in->table, rows, n);
	for (uint32_t i = 0; i < n; i++) {
		struct scope_column *column = (struct scope_column *)&row->columns[i];
		column->name = queued_column(m, i).text;
		column->as = term_print(m, TERM(m, "my_queued(%)", i));
	}
	c.n = in->listed_n + in->named_n;
	insert_queue_named(m, in, &c);
	in->named_n = 0;
	return row;
}

static const struct term *compute_query(struct emit *m, struct insert *in, const struct ast *query)
{
	struct ast *test = NULL, *first = live_split_where(m, query, &test);
	struct ast rest = {.kind = AST_SELECT}, null = {.kind = AST_NULL};
	uint32_t n = in->listed_n + in->named_n, i = 0;

	if (!first)
		return NULL;
	struct ast *queued = ast_find(first, AST_ITEMS),
		   *items = append(m, &rest, (struct ast){.kind = AST_ITEMS});
	queued->first = NULL;
	for (const struct ast *x = ast_find(query, AST_ITEMS)->first; x; x = x->next, i++) {
		append(m, queued, live_within(x) ? null : *x);
		if (i < in->listed_n)
			append(m, items, live_within(x) ? *x : queued_column(m, i));
	}
	for (; i < in->listed_n; i++) /* the further columns of a star */
		append(m, items, queued_column(m, i));
	append(m, &rest, (struct ast){.kind = AST_WHERE, .first = test});
	if (!emit_ok(m))
		return NULL;
	for (struct ast *x = items->first; x; x = x->next)
		if (live_within(x))
			queue_columns(m, x, queued, &n);
	queue_columns(m, test, queued, &n);

	const struct scope row = {.tables = queue_query(m, in, first, n)};
	size_t at = m->out->len;
	if (row.tables)
		insert_put_query(m, in, &rest, &row);
	return each_row_compute(m, term_take(m, at), insert_width(in));
}

/* Each row has its own statement, and the script skips those of the others. */
static void put_values(struct emit *m, struct insert *in, const struct ast *rows,
		       const struct term *write)
{
	uint32_t n = ast_count(rows), i = 1;

	each_row_queue_rows(m, in->table, TERM(m, "VALUES%", term_series(m, "(%)", 0, n)), 1);
	emit_put(m, "SELECT my_skip(my_queued(0)); ");
	for (const struct ast *row = rows->first; row && emit_ok(m); row = row->next, i++) {
		size_t at = m->out->len;
		if (ast_count(row) != in->listed_n)
			emit_fail(m, 1136, "21S01",
				  "Column count doesn't match value count at row %u", i);
		emit_put(m, "VALUES");
		insert_put_row(m, in, row, i);
		const struct term *compute =
			each_row_compute(m, term_take(m, at), insert_width(in));
		emit_term(m, TERM(m, "%ifnull(%,my_skip(%)); ", write, compute, n - i));
	}
}

void live_insert(struct emit *m, struct insert *in)
{
	const struct ast *rows = ast_find(in->x, AST_ROWS);
	const struct term *write = each_row_no_write(m, in->table, AST_INSERT);

	if (rows)
		put_values(m, in, rows, write);
	else
		emit_term(m, TERM(m, "%%; ", write, compute_query(m, in, ast_find_query(in->x))));
}

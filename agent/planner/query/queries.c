#include "agent/planner/query/queries.h"

#include "agent/planner/expr/argument.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/query/locking.h"
#include "agent/planner/query/select.h"
#include "agent/planner/query/union.h"

#include <string.h>

void queries_write_apart(struct emit *m, const struct ast *x, const struct ast *names,
			 const struct scope *around, bool merges, struct plan_columns *ret_columns)
{
	const struct scope *outer = m->scope;
	struct wish w = {.named = true, .names = names, .merged = merges && select_merges(x)};

	m->scope = around;
	queries_write(m, x, &w, ret_columns);
	m->scope = outer;
	for (uint32_t i = 0; i < ret_columns->n && emit_ok(m); i++)
		for (uint32_t k = 0; k < i; k++)
			if (scope_same_name(ret_columns->columns[i].name,
					    ret_columns->columns[k].name))
				emit_fail(m, 1060, "42S21", "Duplicate column name '%.*s'",
					  (int)ret_columns->columns[i].name.n,
					  (const char *)ret_columns->columns[i].name.p);
}

static struct slice name_in_sqlite(struct emit *m, struct slice name)
{
	static const char before[] = "with ";
	size_t n = sizeof before - 1 + name.n;
	uint8_t *text = emit_memory(m, n);

	if (text)
		memcpy(mempcpy(text, before, sizeof before - 1), name.p, name.n);
	return slice_of(text, text ? n : 0);
}

unsigned queries_uses(const struct ast *x, struct slice name)
{
	unsigned n = x->kind == AST_TABLE && !ast_find(x, AST_QUALIFIER) &&
		     scope_same_name(x->text, name);

	for (x = x->first; x; x = x->next)
		n += queries_uses(x, name);
	return n;
}

/* Its queries are known to those behind them, and with RECURSIVE to themselves. */
static void write_with(struct emit *m, const struct ast *with, bool materialized)
{
	bool recursive = with->flags & AST_F_RECURSIVE;

	emit_put(m, recursive ? "WITH RECURSIVE " : "WITH ");
	for (const struct ast *x = with->first; x && emit_ok(m); x = x->next) {
		struct scope_cte *c = emit_memory(m, sizeof *c);
		if (!c)
			return;
		*c = (struct scope_cte){.next = m->ctes,
					.name = x->text,
					.as = name_in_sqlite(m, x->text),
					.query = ast_find_query(x),
					.names = ast_find(x, AST_NAMES)};
		if (recursive)
			m->ctes = c;
		c->recursive = recursive && queries_uses(c->query, c->name);
		/* In SQLite it would steer the recursion itself. */
		if (c->recursive && ast_find(c->query, AST_ORDER))
			emit_uncovered(m);
		if (x != with->first)
			emit_put(m, ", ");
		emit_name(m, c->as);
		emit_put(m, materialized ? " AS MATERIALIZED (" : " AS (");
		queries_write_apart(m, c->query, c->names, NULL, true, &c->columns);
		emit_put(m, ")");
		c->ready = true;
		m->ctes = c;
	}
	emit_put(m, " ");
}

/* A change may become several statements, which other modules recognize by their first words. So
 * the clause is written where its queries are used. Materializing them hides the rows' new values.
 */
void queries_around(struct emit *m, const struct ast *x,
		    void (*plan)(struct emit *m, const struct ast *x))
{
	const struct ast *with = ast_find(x, AST_WITH), *target = ast_find(x, AST_FROM)->first;
	const struct scope_cte *outer = m->ctes;
	size_t at = m->out->len;

	if (!with) {
		plan(m, x);
		return;
	}
	write_with(m, with, true);
	struct slice text = emit_take(m, at);
	for (const struct scope_cte *c = m->ctes; c != outer; c = c->next) {
		bool is_target =
			target->kind == AST_TABLE && !target->next && queries_uses(target, c->name);
		bool repeated = queries_uses(x, c->name) > queries_uses(c->query, c->name) + 1;
		if (m->plain || is_target || (repeated && function_is_random(with)))
			emit_uncovered(m);
		((struct scope_cte *)c)->with = text;
	}
	if (emit_ok(m))
		plan(m, x);
	m->ctes = outer;
}

/* --- VALUES, TABLE --- */

static void write_values(struct emit *m, const struct ast *x, const struct wish *w,
			 struct plan_columns *ret_columns)
{
	const struct ast *row = ast_find(x, AST_ROW), *name = w->names ? w->names->first : NULL;
	size_t at = m->out->len;
	uint32_t n = ast_count(row);

	struct plan_columns all = {emit_memory(m, n * sizeof *all.columns), n};
	if (!all.columns)
		return;
	emit_put(m, "VALUES ");
	for (const struct ast *r = row; r && r->kind == AST_ROW && emit_ok(m); r = r->next) {
		uint32_t i = 0;
		emit_put(m, r == row ? "(" : ", (");
		for (const struct ast *v = r->first; v && emit_ok(m); v = v->next, i++) {
			if (i == n)
				break;
			if (i)
				emit_put(m, ", ");
			struct typed t = emit_value(m, v);
			struct plan_column *c = &all.columns[i];
			c->type = r == row ? t.type : my_type_common(c->type, t.type);
			c->flags = (r == row || c->flags) && t.not_null ? MY_NOT_NULL : 0;
			if (r == row)
				c->name = select_name(m, v);
		}
		if (i != n)
			emit_fail(m, 1136, "21S01",
				  "Column count doesn't match value count at row 1");
		emit_put(m, ")");
	}
	for (uint32_t i = 0; i < n && name; i++, name = name->next)
		all.columns[i].name = name->text;
	if (w->named && emit_ok(m)) {
		size_t middle = m->out->len;
		emit_put(m, "SELECT ");
		for (uint32_t i = 0; i < n; i++) {
			emit_printf(m, "%scolumn%u AS ", i ? ", " : "", i + 1);
			emit_name(m, all.columns[i].name);
		}
		emit_put(m, " FROM (");
		emit_turn(m, at, middle);
		emit_put(m, ")");
	}
	*ret_columns = all;
}

static void write_sorted_values(struct emit *m, const struct ast *x, const struct wish *w,
				struct plan_columns *ret_columns)
{
	size_t at = m->out->len;
	struct wish named = *w;

	named.named |= ast_find(x, AST_ORDER) != NULL;
	write_values(m, x, &named, ret_columns);
	union_sort(m, x, w, at, ret_columns);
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
	n[2].kind = AST_STAR;
	n[3].kind = AST_FROM;
	n[3].first = &n[4];
	n[3].next = table->next;
	n[4] = *table;
	n[4].next = NULL;
	return n;
}

void queries_write(struct emit *m, const struct ast *x, const struct wish *w,
		   struct plan_columns *ret_columns)
{
	const struct scope_cte *ctes = m->ctes;
	const struct ast *with = ast_find(x, AST_WITH);
	struct plan_columns none = {0};
	bool rows = m->view_rows;

	*ret_columns = none;
	m->view_rows &= x->kind == AST_SELECT;
	locking_note(m, x);
	if (with)
		write_with(m, with, false);
	switch (x->kind) {
	case AST_SELECT:
		select_write(m, x, w, ret_columns);
		break;
	case AST_TABLE_QUERY:
		select_write(m, select_of_table(m, x), w, ret_columns);
		break;
	case AST_VALUES:
		write_sorted_values(m, x, w, ret_columns);
		break;
	default:
		union_write(m, x, w, ret_columns);
	}
	m->ctes = ctes;
	m->view_rows = rows;
	if (!emit_ok(m))
		*ret_columns = none;
}

void emit_query(struct emit *m, const struct ast *query, struct plan_columns *ret_columns)
{
	struct wish w = {.named = ret_columns != NULL};
	struct plan_columns columns;

	queries_write(m, query, &w, ret_columns ? ret_columns : &columns);
}

/* --- a statement --- */

/* Behind a UNION, it may have been read as a clause of the last part. */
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

/* SQL_CALC_FOUND_ROWS: how many rows there are without LIMIT. A statement has to have all
 * parameters, so the last one is selected, too. */
static void count(struct emit *m, const struct ast *x)
{
	struct wish w = {.unlimited = true};
	struct plan_columns columns;
	uint32_t params_n = plan_params(x);

	if (!wants_count(x) || !emit_ok(m))
		return;
	emit_put(m, "SELECT count(*)");
	if (params_n)
		emit_printf(m, ", ?%u", params_n);
	emit_put(m, " FROM (");
	queries_write(m, x, &w, &columns);
	emit_put(m, ")");
	emit_end_statement(m);
	m->d->finds_rows = true;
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

	queries_write(m, x, &w, &c);
	emit_end_statement(m);
	into(m, x, c.n);
	count(m, x);
	describe(m, &c);
}

#include "agent/planner/dml/view_change.h"

#include "agent/planner/ddl/view.h"
#include "agent/planner/ddl/view_text.h"
#include "agent/planner/dml/each_row.h"
#include "agent/planner/expr/typed.h"
#include "agent/planner/query/select.h"

#include <string.h>

/* Even with LOCAL, drover also checks the conditions of the underlying views. */
static const char *const checks[] = {" WITH CASCADED CHECK OPTION", " WITH LOCAL CHECK OPTION"};

struct slice view_option(const struct ast *create)
{
	const struct ast *x = create->first;

	while (x && (x->kind != AST_OPTION || x->word != W_CHECK))
		x = x->next;
	if (!x)
		return slice_str("");
	return slice_str(checks[x->first && x->first->word == W_LOCAL]);
}

struct slice view_query(const struct my_table *view, const char **ret_check)
{
	struct slice text = view_text_of(view).sql;

	*ret_check = NULL;
	for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
		size_t n = strlen(checks[i]);
		if (text.n <= n || memcmp(text.p + text.n - n, checks[i], n) != 0)
			continue;
		*ret_check = i ? "LOCAL" : "CASCADED";
		return slice_of(text.p, text.n - n);
	}
	return text;
}

/* --- the table below a view --- */

#define JOINED_MAX 64 /* as in SQLite */

struct sources {
	struct {
		struct slice name;
		const struct catalog_table *table; /* NULL: a query, or not one of ours */
	} all[JOINED_MAX];
	unsigned n;
};

/* false: there is an outer join. */
static bool list_sources(const struct catalog *c, const struct ast *x, struct sources *s)
{
	for (x = x->first; x && x->kind != AST_ON && x->kind != AST_USING; x = x->next) {
		if (x->kind == AST_JOIN) {
			if (x->word == W_LEFT || x->word == W_RIGHT || !list_sources(c, x, s))
				return false;
			continue;
		}
		if (s->n == JOINED_MAX)
			return false;

		const struct ast *alias = ast_find(x, AST_ALIAS), *in = ast_find(x, AST_QUALIFIER);
		bool here = x->kind == AST_TABLE &&
			    (!in || my_name_eq(in->text, slice_str(c->database)));
		const struct catalog_table *t = here ? catalog_table(c, x->text) : NULL;
		s->all[s->n].name = alias ? alias->text : x->text;
		s->all[s->n++].table = t && t->ours ? t : NULL;
	}
	return true;
}

/* Which column of the i-th source is the item? */
static uint32_t source_column(const struct sources *s, unsigned i, const struct ast *item)
{
	item = item->kind == AST_ALIAS ? item->first : item;
	if (item->kind != AST_COLUMN)
		return VIEW_EXPRESSION;
	for (unsigned k = 0; k <= i; k++) {
		const struct catalog_table *t = s->all[k].table;
		uint32_t column = t ? my_table_column(&t->table, item->text) : UINT32_MAX;
		if (column != UINT32_MAX &&
		    (!item->first || my_name_eq(item->first->text, s->all[k].name)))
			return k == i ? column : VIEW_OTHER_TABLE;
	}
	return s->n > 1 ? VIEW_OTHER_TABLE : VIEW_EXPRESSION;
}

/* Does each row of the view come from one row of its FROM? ALGORITHM and window functions count
 * only with mysql_compat, since earlier releases ignore them. */
static bool is_mergeable(const struct emit *m, const struct my_table *view, const struct ast *query)
{
	const struct ast *items = ast_find(query, AST_ITEMS);

	if (m->c->session->variables->defaults.compat &&
	    (view->attributes.algorithm == VIEW_TEMPTABLE || !select_merges(query)))
		return false;
	return query->kind == AST_SELECT && !(query->flags & AST_F_DISTINCT) &&
	       ast_find(query, AST_FROM) && !ast_find(query, AST_WITH) &&
	       !ast_find(query, AST_LIMIT) && !select_is_grouped(query) &&
	       !ast_find(query, AST_HAVING) && !ast_find(items, AST_STAR) &&
	       ast_count(items) == view->columns_n;
}

/* MySQL cannot change a table that the view's condition reads, except in a derived table. */
static bool is_reread(const struct emit *m, const struct ast *query, const struct my_table *t)
{
	const struct ast *where = ast_find(query, AST_WHERE);

	return m->c->session->variables->defaults.compat &&
	       ast_has_named(where, AST_TABLE, t->name) && !ast_has(where, AST_DERIVED);
}

bool view_base(struct emit *m, const struct catalog *c, const struct my_table *view,
	       uint32_t column, struct view_base *ret_base)
{
	struct sources s = {.n = 0};
	struct slice sql;
	const char *check;
	const struct ast *query = c ? view_text_parse(m, view, &check, &sql) : NULL;

	if (!query || m->views > VIEWS_MAX || !is_mergeable(m, view, query) ||
	    !list_sources(c, ast_find(query, AST_FROM), &s))
		return false;

	uint32_t *columns = emit_memory(m, (view->columns_n + 1) * sizeof *columns);
	struct view_rows *rows = emit_memory(m, sizeof *rows);
	struct view_base *base = emit_memory(m, sizeof *base);
	for (unsigned i = 0; i < s.n && emit_ok(m); i++) {
		uint32_t n = 0;
		for (const struct ast *x = ast_find(query, AST_ITEMS)->first; x; x = x->next)
			columns[n++] = source_column(&s, i, x);
		uint32_t wanted = column < n ? columns[column] : VIEW_ANY;
		if (!s.all[i].table || wanted == VIEW_OTHER_TABLE)
			continue;

		struct view_base inner = {.table = &s.all[i].table->table};
		m->views++;
		bool found = !inner.table->is_view || view_base(m, c, inner.table, wanted, &inner);
		m->views--;
		if (!found || (s.n == 1 && is_reread(m, query, inner.table)))
			continue;

		for (uint32_t k = 0; inner.columns && k < n; k++)
			if (columns[k] < VIEW_OTHER_TABLE)
				columns[k] = inner.columns[columns[k]];
		*rows = (struct view_rows){.name = s.all[i].name, .inner = inner.rows};
		*ret_base = *base =
			(struct view_base){.view = view,
					   .table = inner.table,
					   .columns = columns,
					   .rows = rows,
					   .checked = check ? base : inner.checked,
					   .joins = s.n > 1 || inner.joins,
					   .filters = ast_find(query, AST_WHERE) || inner.filters};
		return true;
	}
	return false;
}

const struct term *view_rowid(struct emit *m, const struct view_rows *rows)
{
	return TERM(m, rows->inner ? "%.` row`" : "%._rowid_", term_name(m, rows->name));
}

static void refuse_join(struct emit *m, const struct view_base *base, unsigned number,
			const char *advice)
{
	emit_fail(m, number, "HY000", "View '%.*s' is a join: %s", (int)base->view->name.n,
		  (const char *)base->view->name.p, advice);
}

void view_check_delete(struct emit *m, const struct view_base *base)
{
	if (base->joins)
		refuse_join(m, base, 1395, "delete or replace the rows in its tables");
}

uint32_t view_column(struct emit *m, const struct view_base *base, const struct ast *name,
		     const char *clause)
{
	uint32_t i = changed_column(m, base->view, name, clause);

	if (i == UINT32_MAX)
		return i;
	if (base->columns[i] == VIEW_EXPRESSION)
		emit_fail(m, 1348, "HY000", "Column '%.*s' is not updatable", (int)name->text.n,
			  (const char *)name->text.p);
	else if (base->columns[i] == VIEW_OTHER_TABLE)
		refuse_join(m, base, 1393, "change one of its tables at a time");
	return emit_ok(m) ? base->columns[i] : UINT32_MAX;
}

/* --- INSERT and REPLACE: rewritten to name the underlying table and its columns --- */

struct renaming {
	const struct view_base *base;
	const struct ast *alias; /* of the new row, or NULL */
	bool is_target;		 /* only a column of the view can stand here */
	bool in_query;		 /* inside a query, where a name may mean that query's column */
};

static void rename_column(struct emit *m, struct ast *x, struct renaming r)
{
	const struct my_table *view = r.base->view, *table = r.base->table;
	const struct scope_table *unused;
	uint32_t i = my_table_column(view, x->text);
	bool of_view = x->first && my_name_eq(x->first->text, view->name);
	bool of_alias =
		x->first && r.alias && !r.alias->first && my_name_eq(x->first->text, r.alias->text);

	if (!r.is_target && !of_alias &&
	    (r.in_query || i == UINT32_MAX || (x->first && !of_view) ||
	     scope_local(m, x, &unused))) {
		if (i == UINT32_MAX || r.base->columns[i] != my_table_column(table, x->text))
			x->flags |= AST_F_NOT_OF_ROW;
		return;
	}
	if (of_view)
		x->first->text = table->name;
	if ((i = view_column(m, r.base, x, "INSERT INTO")) != UINT32_MAX)
		x->text = table->columns[i].name;
}

static void rename_all(struct emit *m, struct ast *x, struct renaming r)
{
	if (x->kind == AST_COLUMN)
		rename_column(m, x, r);
	r.in_query |= ast_is_query(x);
	for (struct ast *child = x->first; child && emit_ok(m); child = child->next) {
		r.is_target = x->kind == AST_NAMES || x->kind == AST_INSERTED ||
			      (x->kind == AST_DEFAULT && !r.in_query) ||
			      (x->kind == AST_ASSIGN && child == x->first);
		rename_all(m, child, r);
	}
}

/* Without names, all of the view's columns are meant. */
static void name_all(struct emit *m, struct ast *table, const struct my_table *view,
		     const struct view_base *base)
{
	struct ast *names = emit_memory(m, (view->columns_n + 1) * sizeof *names);

	if (!names)
		return;
	names->kind = AST_NAMES;
	names->next = table->next;
	table->next = names;
	for (uint32_t i = view->columns_n; i-- > 0 && emit_ok(m);) {
		if (base->columns[i] == VIEW_EXPRESSION) {
			emit_fail(m, 1471, "HY000",
				  "The target table %.*s of the INSERT is not insertable-into",
				  (int)view->name.n, (const char *)view->name.p);
			return;
		}
		names[i + 1] = (struct ast){.kind = AST_COLUMN,
					    .text = base->table->columns[base->columns[i]].name,
					    .next = names->first};
		names->first = &names[i + 1];
	}
}

bool view_is_planned(const struct catalog *c, const struct catalog_table *t)
{
	if (!t->ours || !t->table.is_view)
		return false;
	for (uint32_t i = 0; i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].table, t->table.name))
			return false;
	return true;
}

static bool hides_id(const struct view_base *base)
{
	for (uint32_t i = 0; i < base->view->columns_n; i++)
		if (base->columns[i] == my_table_numbered(base->table))
			return false;
	return true;
}

/* MySQL fails with 3059 at a conflicting row that the view hides. SQLite would delete it. */
static void check_replace(struct emit *m, const struct ast *insert, const struct view_base *base)
{
	view_check_delete(m, base);
	if (base->filters && upsert_keys(base->table) && insert == m->statement && !m->stored &&
	    m->c->session->variables->defaults.compat)
		emit_reject(
			m, 1235, "42000",
			"REPLACE could delete rows that view '%.*s' hides; use DELETE and INSERT",
			(int)base->view->name.n, (const char *)base->view->name.p);
}

void view_insert(struct emit *m, struct ast *insert)
{
	struct ast *table = ast_find(insert, AST_TABLE), *names = ast_find(insert, AST_NAMES),
		   *set = ast_find(insert, AST_SET), *upsert = ast_find(insert, AST_UPSERT),
		   *rows = ast_find(insert, AST_ROWS);
	const struct catalog *c = emit_catalog(m, table);
	const struct catalog_table *t = c ? catalog_table(c, table->text) : NULL;
	struct view_base base;

	if (!t || !view_is_planned(c, t))
		return;
	const struct ast *first = names ? names->first : set ? set->first->first : NULL;
	if (!view_base(m, c, &t->table, first ? my_table_column(&t->table, first->text) : VIEW_ANY,
		       &base)) {
		emit_fail(m, 1471, "HY000",
			  "The target table %.*s of the INSERT is not insertable-into",
			  (int)table->text.n, (const char *)table->text.p);
		return;
	}
	if (insert->word == W_REPLACE)
		check_replace(m, insert, &base);
	if (base.joins && !first)
		refuse_join(m, &base, 1394, "list the columns of one of its tables");
	for (struct ast *x = insert->first; x; x = x->next)
		if (x == names || x == set || x == rows || x == upsert)
			rename_all(m, x,
				   (struct renaming){.base = &base,
						     .alias = ast_find(insert, AST_ALIAS)});
	if (!names && !set && !(rows && rows->first && !rows->first->first))
		name_all(m, table, &t->table, &base);
	table->text = base.table->name;
	m->checked = base.checked;
	if (base.checked && (upsert || ast_find(insert, AST_RETURNING)))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'ON DUPLICATE KEY UPDATE and "
			  "RETURNING on a view WITH CHECK OPTION'");
	/* RETURNING names the table's columns, also those that the view hides. */
	if (upsert && ast_find(insert, AST_RETURNING) && attributes_runs_as(&t->table.attributes))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'ON DUPLICATE KEY UPDATE "
			  "with RETURNING on a view'");
	if (insert == m->statement && m->c->session->variables->defaults.compat)
		m->d->hides_id = hides_id(&base);
	view_forget(m, base.checked);
}

/* --- WITH CHECK OPTION --- */

void view_forget(struct emit *m, const struct view_base *checked)
{
	if (!checked)
		return;
	EMIT(m, "DELETE FROM $n", checked->table->name);
	emit_printf(m, " WHERE _rowid_=my_keep(%d)", VIEW_LIST);
	emit_end_statement(m);
}

void view_check(struct emit *m, const struct view_base *checked)
{
	if (!checked || !emit_ok(m))
		return;

	const struct my_table *view = checked->view;
	EMIT(m, "DELETE FROM $n", checked->table->name);
	emit_printf(
		m,
		" WHERE _rowid_ IN (SELECT value FROM json_each(my_kept(%d))) AND _rowid_ NOT IN (",
		VIEW_LIST);
	emit_put(m, "SELECT ` row` FROM ");
	m->view_rows = checked->rows;
	emit_term(m, view_resolve(m, each_row_catalog(m), view, &(struct plan_columns){0}));
	m->view_rows = NULL;
	emit_put(m, ") AND my_fail(");
	struct err failed;
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
	my_refuse(&failed, 1369, "44000", "CHECK OPTION failed `%s`.`%.*s`", database,
		  (int)view->name.n, (const char *)view->name.p);
	emit_condition(m, &failed);
	emit_put(m, ")");
	emit_end_statement(m);
}

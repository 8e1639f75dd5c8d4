#include "agent/planner/dml/view_change.h"

#include "agent/planner/ddl/view.h"
#include "agent/planner/ddl/view_text.h"
#include "agent/planner/query/select.h"

#include <string.h>

/* With LOCAL, conditions of views below count here, too. */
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

bool view_is_plain(const struct ast *query)
{
	const struct ast *from = ast_find(query, AST_FROM);

	return query->kind == AST_SELECT && !(query->flags & AST_F_DISTINCT) && from &&
	       from->first && from->first->kind == AST_TABLE && !from->first->next &&
	       !ast_find(query, AST_WITH) && !ast_find(query, AST_LIMIT) &&
	       !select_is_grouped(query) && !ast_find(query, AST_HAVING);
}

static bool find_columns(const struct ast *query, const struct my_table *from, uint32_t *columns,
			 uint32_t n)
{
	uint32_t i = 0;

	for (const struct ast *x = ast_find(query, AST_ITEMS)->first; x; x = x->next, i++) {
		const struct ast *item = x->kind == AST_ALIAS ? x->first : x;
		if (i == n || item->kind == AST_STAR)
			return false;
		columns[i] =
			item->kind == AST_COLUMN ? my_table_column(from, item->text) : UINT32_MAX;
	}
	return i == n;
}

bool view_base(struct emit *m, const struct catalog *c, const struct my_table *view,
	       struct view_base *ret_base)
{
	struct view_base inner;
	struct slice sql;
	const char *check;
	const struct ast *query = c ? view_text_parse(m, view, &check, &sql) : NULL;

	if (!query || !view_is_plain(query))
		return false;
	const struct ast *table = ast_find(query, AST_FROM)->first;
	const struct ast *database = ast_find(table, AST_QUALIFIER);
	bool here = !database || my_name_eq(database->text, slice_str(c->database));
	const struct catalog_table *t = here ? catalog_table(c, table->text) : NULL;
	uint32_t *columns = emit_memory(m, (view->columns_n + 1) * sizeof *columns);
	if (!t || !t->ours || !columns || t->table.name.p == view->name.p ||
	    !find_columns(query, &t->table, columns, view->columns_n))
		return false;
	*ret_base = (struct view_base){
		.table = &t->table, .columns = columns, .checked = check ? view : NULL};
	if (!t->table.is_view)
		return true;
	if (m->views == VIEWS_MAX)
		return false;
	m->views++;
	bool found = view_base(m, c, &t->table, &inner);
	m->views--;
	if (!found)
		return false;
	for (uint32_t i = 0; i < view->columns_n; i++)
		if (columns[i] != UINT32_MAX)
			columns[i] = inner.columns[columns[i]];
	ret_base->table = inner.table;
	if (!check)
		ret_base->checked = inner.checked;
	return true;
}

/* --- INSERT and REPLACE: into the table, with its names --- */

static void rename_column(struct emit *m, struct ast *column, const struct my_table *view,
			  const struct view_base *base)
{
	uint32_t i = my_table_column(view, column->text);

	if (i == UINT32_MAX)
		emit_fail(m, 1054, "42S22", "Unknown column '%.*s' in 'INSERT INTO'",
			  (int)column->text.n, (const char *)column->text.p);
	else if (base->columns[i] == UINT32_MAX)
		emit_fail(m, 1348, "HY000", "Column '%.*s' is not updatable", (int)column->text.n,
			  (const char *)column->text.p);
	else
		column->text = base->table->columns[base->columns[i]].name;
}

static void rename_all(struct emit *m, struct ast *x, const struct my_table *view,
		       const struct view_base *base)
{
	struct ast *qualifier = x->kind == AST_COLUMN ? ast_find(x, AST_QUALIFIER) : NULL;

	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS)
		return;
	if (qualifier && my_name_eq(qualifier->text, view->name))
		qualifier->text = base->table->name;
	if (x->kind == AST_COLUMN)
		rename_column(m, x, view, base);
	for (struct ast *child = x->first; child && emit_ok(m); child = child->next)
		rename_all(m, child, view, base);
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
		if (base->columns[i] == UINT32_MAX) {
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
	if (!view_base(m, c, &t->table, &base)) {
		emit_fail(m, 1471, "HY000",
			  "The target table %.*s of the INSERT is not insertable-into",
			  (int)table->text.n, (const char *)table->text.p);
		return;
	}
	if (names)
		rename_all(m, names, &t->table, &base);
	for (struct ast *a = set ? set->first : NULL; a && emit_ok(m); a = a->next)
		rename_all(m, a, &t->table, &base);
	if (upsert)
		rename_all(m, upsert, &t->table, &base);
	if (!names && !set && !(rows && rows->first && !rows->first->first))
		name_all(m, table, &t->table, &base);
	table->text = base.table->name;
	m->checked = base.checked;
	if (base.checked && (upsert || ast_find(insert, AST_RETURNING)))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'ON DUPLICATE KEY UPDATE and "
			  "RETURNING on a view WITH CHECK OPTION'");
	view_forget(m, base.table);
}

/* --- WITH CHECK OPTION --- */

void view_forget(struct emit *m, const struct my_table *table)
{
	if (!m->checked)
		return;
	EMIT(m, "DELETE FROM $n", table->name);
	emit_printf(m, " WHERE _rowid_=my_keep(%d)", VIEW_LIST);
	emit_end_statement(m);
}

void view_check(struct emit *m)
{
	const struct my_table *view = m->checked;
	const struct ast name = {.kind = AST_TABLE, .text = view ? view->name : slice_str("")};
	struct view_base base;

	if (!view || !emit_ok(m) || !view_base(m, emit_catalog(m, &name), view, &base))
		return;
	EMIT(m, "DELETE FROM $n", base.table->name);
	emit_printf(
		m,
		" WHERE _rowid_ IN (SELECT value FROM json_each(my_kept(%d))) AND _rowid_ NOT IN (",
		VIEW_LIST);
	emit_put(m, "SELECT ` row` FROM ");
	m->view_rows = true;
	emit_term(m, view_resolve(m, emit_catalog(m, &(struct ast){.kind = AST_TABLE}), view,
				  &(struct plan_columns){0}));
	m->view_rows = false;
	emit_put(m, ") AND my_fail(");
	struct err failed;
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
	my_refuse(&failed, 1369, "44000", "CHECK OPTION failed `%s`.`%.*s`", database,
		  (int)view->name.n, (const char *)view->name.p);
	emit_condition(m, &failed);
	emit_put(m, ")");
	emit_end_statement(m);
}

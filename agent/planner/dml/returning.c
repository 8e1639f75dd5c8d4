#include "agent/planner/dml/returning.h"

#include "agent/planner/dml/view_change.h"
#include "agent/planner/query/queries.h"

#include <string.h>

/* A SELECT of these items, whose text is cut to them. */
static void put_items(struct emit *m, const struct ast *items, const struct ast *table,
		      struct plan_columns *ret_columns)
{
	const struct ast *alias = ast_find(table, AST_ALIAS);
	struct ast one = *table, from = {.kind = AST_FROM, .first = &one}, list = *items,
		   select = {.kind = AST_SELECT, .first = &list, .at = items->at, .n = items->n};
	size_t at = m->out->len;

	one.next = NULL;
	list.kind = AST_ITEMS;
	list.next = &from;
	emit_query(m, &select, ret_columns);
	size_t end = m->out->len;
	const struct catalog_table *t = emit_table(m, table);
	emit_put(m, " FROM ");
	emit_name(m, t ? t->table.name : table->text);
	if (alias) {
		emit_put(m, " AS ");
		emit_name(m, alias->text);
	}
	size_t n = m->out->len - end;
	if (!emit_ok(m) || !buf_ok(m->out) || end - at < n + 7) {
		emit_uncovered(m);
		return;
	}
	buf_cut(m->out, end - n);
	memmove(m->out->data + at, m->out->data + at + 7, end - n - at - 7);
	buf_cut(m->out, end - n - 7);
}

void returning_put(struct emit *m, const struct ast *statement, const struct ast *table)
{
	const struct ast *items = ast_find(statement, AST_RETURNING);
	struct plan_columns c = {0};

	if (!items && m->checked) {
		emit_printf(m, " RETURNING my_keep(%d,_rowid_),_rowid_", VIEW_LIST);
		m->d->returns_ids = true;
	}
	if (!items)
		return;
	emit_put(m, " RETURNING ");
	put_items(m, items, table, &c);
	for (uint32_t i = 0; i < c.n && emit_ok(m); i++) {
		struct plan_column *column = &c.columns[i];
		struct slice *const texts[] = {&column->name, &column->original, &column->table,
					       &column->original_table, &column->database};
		for (size_t k = 0; k < sizeof texts / sizeof texts[0]; k++)
			*texts[k] = emit_keep(m, *texts[k]);
		column->type.values = NULL;
	}
	m->d->columns = c.columns;
	m->d->columns_n = c.n;
}

#include "agent/planner/dml/returning.h"

#include "agent/planner/dml/view_change.h"
#include "agent/planner/query/queries.h"

#include <string.h>

/* The items of a SELECT from the table. */
static void put_items(struct emit *m, const struct ast *items, const struct ast *table,
		      struct plan_columns *ret_columns)
{
	struct ast one = *table, from = {.kind = AST_FROM, .first = &one}, list = *items,
		   select = {.kind = AST_SELECT, .first = &list, .at = items->at, .n = items->n};

	one.next = NULL;
	list.kind = AST_ITEMS;
	list.next = &from;
	emit_term(m, queries_resolve_as(m, &select, &(struct wish){.named = true, .bare = true},
					ret_columns));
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

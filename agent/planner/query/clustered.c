#include "agent/planner/query/clustered.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/select.h"

static struct ast *order_by_key(struct emit *m, const struct ast *x, const struct my_table *t,
				struct slice alias)
{
	const struct my_key *key = my_table_clustered(t);

	if (!key || t->is_view || t->legacy || !m->c->session->variables->defaults.mysql ||
	    emit_is_legacy(m) || ast_find(x, AST_ORDER) ||
	    (key->parts_n == 1 && key->parts[0].column == define_rowid(t)))
		return NULL;

	struct ast *order = emit_memory(m, (1 + 3 * key->parts_n) * sizeof *order);
	if (!order)
		return NULL;
	for (uint32_t i = 0; i < key->parts_n; i++) {
		struct ast *by = &order[1 + 3 * i];
		const struct my_part *part = &key->parts[i];
		by[0] = (struct ast){.kind = AST_BY,
				     .flags = part->desc ? AST_F_DESC : 0,
				     .first = &by[1],
				     .next = i + 1 < key->parts_n ? by + 3 : NULL};
		by[1] = (struct ast){
			.kind = AST_COLUMN, .text = t->columns[part->column].name, .first = &by[2]};
		by[2] = (struct ast){.kind = AST_QUALIFIER, .text = alias};
	}
	*order = (struct ast){.kind = AST_ORDER, .first = order + 1};
	return order;
}

const struct ast *clustered_select(struct emit *m, const struct ast *select,
				   const struct scope *scope)
{
	const struct scope_table *from = scope->tables;
	const struct my_table *t =
		from && !from->next && from->columns_n ? from->columns[0].table : NULL;
	const struct ast *items = ast_find(select, AST_ITEMS);

	if (!t || ast_find(select, AST_WHERE) || select->flags & AST_F_DISTINCT ||
	    select_is_grouped(select) || select_has_window(items))
		return NULL;
	/* Another index may have all columns that it needs. */
	return t->keys_n == 1 || ast_find(items, AST_STAR) ? order_by_key(m, select, t, from->name)
							   : NULL;
}

/* Does it compute a column of a unique key from its old value? Then the order decides whether rows
 * collide. */
static bool moves_key(const struct ast *set, const struct my_table *t)
{
	for (const struct ast *a = set->first; a; a = a->next) {
		uint32_t column = my_table_column(t, a->first->text);
		for (uint32_t k = 0;
		     k < t->keys_n && scope_uses_name(a->first->next, a->first->text); k++)
			for (uint32_t i = 0; i < t->keys[k].parts_n; i++)
				if (my_key_is_unique(&t->keys[k]) &&
				    t->keys[k].parts[i].column == column)
					return true;
	}
	return false;
}

struct ast *clustered_change(struct emit *m, const struct ast *change, const struct my_table *t)
{
	const struct ast *set = ast_find(change, AST_SET),
			 *table = ast_find(change, AST_FROM)->first;
	const struct ast *alias = ast_find(table, AST_ALIAS);
	bool shows = (ast_find(change, AST_LIMIT) && !ast_find(change, AST_WHERE)) ||
		     (set && (moves_key(set, t) || (m->assigned_n && assigned_within(set))));

	return shows && m->statement == change
		       ? order_by_key(m, change, t, alias ? alias->text : t->name)
		       : NULL;
}

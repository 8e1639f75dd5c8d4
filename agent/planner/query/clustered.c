#include "agent/planner/query/clustered.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/live.h"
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

/* A constant as the first key makes SQLite scan the table and sort the matches. Fetching every row
 * through the key's index took 18 times as long with 200,000 random keys. */
static struct ast *sorted_afterwards(struct emit *m, struct ast *order)
{
	struct ast *by = emit_memory(m, 2 * sizeof *by);

	if (!by)
		return NULL;
	by[0] = (struct ast){.kind = AST_BY, .first = &by[1], .next = order->first};
	by[1] = (struct ast){.kind = AST_NULL};
	order->first = by;
	return order;
}

/* Might MySQL find the rows of this condition through a key, or turn it into a join? */
static bool may_use_key(const struct ast *where, const struct my_table *t)
{
	for (uint32_t k = 0; k < t->keys_n; k++) {
		uint32_t column = t->keys[k].parts[0].column;
		if (column == UINT32_MAX || scope_uses_name(where, t->columns[column].name))
			return true;
	}
	return ast_has(where, AST_SELECT);
}

static bool is_in_key(const struct my_table *t, uint32_t column)
{
	for (uint32_t k = 0; k < t->keys_n; k++)
		for (uint32_t i = 0; i < t->keys[k].parts_n; i++)
			if (t->keys[k].parts[i].column == column)
				return true;
	return false;
}

static bool selects_unindexed(const struct ast *items, const struct my_table *t)
{
	for (const struct ast *item = items->first; item; item = item->next) {
		const struct ast *x = item->kind == AST_ALIAS ? item->first : item;
		uint32_t column = x->kind == AST_COLUMN ? my_table_column(t, x->text) : UINT32_MAX;
		if (column != UINT32_MAX && !is_in_key(t, column))
			return true;
	}
	return false;
}

const struct ast *clustered_select(struct emit *m, const struct ast *select,
				   const struct scope *scope)
{
	const struct scope_table *from = scope->tables;
	const struct my_table *t =
		from && !from->next && from->columns_n ? from->columns[0].table : NULL;
	const struct ast *items = ast_find(select, AST_ITEMS), *where = ast_find(select, AST_WHERE);
	bool compat = m->c->session->variables->defaults.compat;

	if (!t || (where && (!compat || ast_find(select, AST_LIMIT) || may_use_key(where, t))) ||
	    (compat && t->engine.n && !slice_is(t->engine, "InnoDB")) ||
	    select->flags & AST_F_DISTINCT || select_is_grouped(select) || select_has_window(items))
		return NULL;
	/* Otherwise another index may have all columns that it needs. */
	bool reads_table = t->keys_n == 1 || ast_find(items, AST_STAR) ||
			   (compat && selects_unindexed(items, t));
	struct ast *order = reads_table ? order_by_key(m, select, t, from->name) : NULL;
	return order && where ? sorted_afterwards(m, order) : order;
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
	bool shows = live_within(change) ||
		     (ast_find(change, AST_LIMIT) && !ast_find(change, AST_WHERE)) ||
		     (set && (moves_key(set, t) || (m->assigned_n && assigned_within(set))));

	return shows && m->statement == change
		       ? order_by_key(m, change, t, alias ? alias->text : t->name)
		       : NULL;
}

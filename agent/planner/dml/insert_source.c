/* The columns of INSERT … SELECT's tables that ON DUPLICATE KEY UPDATE names.
 *
 * SQLite's DO UPDATE sees the row that was to be inserted, and nothing else of the query. So the
 * columns are selected as well, and saved in slots of my_variable() just before their row is
 * inserted. If that is not possible, columns that are also inserted are read from the inserted row.
 * A statement that runs row by row queues them with the row. */
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/select.h"

#include <string.h>

static bool is_in_from(const struct ast *x, struct slice name)
{
	const struct ast *alias = ast_find(x, AST_ALIAS);

	if (x->kind == AST_TABLE || x->kind == AST_DERIVED || x->kind == AST_JSON_TABLE)
		return slice_eq_nocase(alias ? alias->text : temporary_shown(x->text), name);
	for (const struct ast *child = x->first; child; child = child->next)
		if (child->kind != AST_ON && is_in_from(child, name))
			return true;
	return false;
}

/* Whether the column is from the SELECT's tables. `within` a subquery, it must be qualified. */
static bool is_of_source(const struct insert *in, const struct ast *from, const struct ast *column,
			 bool within)
{
	if (!column->first)
		return !within && my_table_column(in->table, column->text) == UINT32_MAX;
	struct slice table = temporary_shown(column->first->text);
	return !scope_same_table(in->table->name, table) && is_in_from(from, table);
}

/* Appends a select item, under an alias that ORDER BY cannot refer to. */
static void add_item(struct emit *m, struct ast *items, const struct ast *column)
{
	struct ast *item = emit_memory(m, 2 * sizeof *item), **last = &items->first;

	if (!item)
		return;
	item[0] = (struct ast){.kind = AST_ALIAS, .text = slice_str(" named"), .first = &item[1]};
	item[1] = *column;
	item[1].next = NULL;
	while (*last)
		last = &(*last)->next;
	*last = item;
}

static bool is_selected(const struct ast *items, const struct ast *column)
{
	for (const struct ast *x = items->first; x; x = x->next) {
		const struct ast *item = x->kind == AST_ALIAS ? x->first : x;
		if (item->kind == AST_STAR ||
		    (item->kind == AST_COLUMN && my_name_eq(item->text, column->text)))
			return true;
	}
	return false;
}

static void add_named(struct emit *m, struct insert *in, const struct ast *query,
		      const struct ast *x, bool within)
{
	if (x->kind == AST_INSERTED || x->kind == AST_DEFAULT || in->named_n == INSERT_NAMED_MAX)
		return;
	if (x->kind == AST_COLUMN && is_of_source(in, ast_find(query, AST_FROM), x, within)) {
		in->names_unselected |= !is_selected(ast_find(query, AST_ITEMS), x);
		add_item(m, ast_find(query, AST_ITEMS), x);
		in->named_n++;
	}
	for (const struct ast *child = x->first; child; child = child->next)
		add_named(m, in, query, child, within || x->kind == AST_SELECT);
}

void insert_select_named(struct emit *m, struct insert *in, const struct ast *query)
{
	const struct ast *upsert = ast_find(in->x, AST_UPSERT);

	if (!upsert || m->function_limit || !query || query->kind != AST_SELECT ||
	    !ast_find(query, AST_FROM) || query->flags & AST_F_DISTINCT || select_is_grouped(query))
		return;
	for (const struct ast *a = upsert->first; a; a = a->next)
		add_named(m, in, query, a->first->next, false);
}

static bool is_known(const struct insert *in, const struct plan_column *from)
{
	for (const struct scope_table *t = in->source; t; t = t->next)
		if (slice_eq(t->name, from->table) && slice_eq(t->columns->name, from->original))
			return true;
	return false;
}

void insert_add_source(struct emit *m, struct insert *in, const struct plan_column *from,
		       struct scope_column as)
{
	struct scope_table *t = emit_memory(m, sizeof *t);
	struct scope_column *c = emit_memory(m, sizeof *c);

	if (!t || !c || !from->original.n || is_known(in, from))
		return;
	*c = as;
	c->name = from->original;
	*t = (struct scope_table){.next = in->source,
				  .name = from->table,
				  .database = from->database,
				  .columns = c,
				  .columns_n = 1};
	in->source = t;
}

/* Is the table in a FROM of SQLite's text? Columns stand behind a dot, aliases behind AS. */
static bool has_table(struct slice sql, struct slice name)
{
	for (size_t i = 3; i + name.n + 2 <= sql.n; i++)
		if (sql.p[i] == '`' && sql.p[i + name.n + 1] == '`' && sql.p[i - 1] != '.' &&
		    memcmp(sql.p + i - 3, "AS ", 3) != 0 &&
		    my_name_eq(slice_of(sql.p + i + 1, name.n), name))
			return true;
	return false;
}

bool insert_is_in_step(struct emit *m, const struct insert *in, struct slice query)
{
	const struct catalog *c = emit_catalog(m, ast_find(in->x, AST_TABLE));
	struct trigger trigger;

	for (uint32_t i = 0; c && i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].table, in->table->name) &&
		    (trigger_read(m, &c->triggers[i], &trigger) ? trigger.event == W_INSERT
								: !c->triggers[i].is_rule))
			return false;
	/* What SQLite's own views read is not known. */
	for (uint32_t i = 0; c && i < c->tables_n; i++)
		if (c->tables[i].table.is_view && !c->tables[i].ours &&
		    has_table(query, c->tables[i].table.name))
			return false;
	return c && !in->rules && !has_table(query, in->table->name);
}

static struct scope_column carried(struct emit *m, const struct insert *in,
				   const struct plan_column *from, uint32_t place)
{
	struct scope_column c = {.type = from->type, .flags = from->flags, .inner = from};
	struct slice row = upsert_excluded(m, &in->table->columns[0]);
	size_t at = m->out->len;

	/* Depend on the row, or SQLite would evaluate a subquery that uses this only once. */
	emit_printf(m, "my_variable(%u+0*length(typeof(", place);
	EMIT(m, "$s)))", row);
	if (my_type_keyed(c.type) || my_type_spills(c.type))
		emit_wrap(m, at, "my_exact(", ")");
	c.as = emit_take(m, at);
	return c;
}

struct slice insert_queue_named(struct emit *m, struct insert *in, const struct plan_columns *all)
{
	uint32_t place = in->live ? in->listed_n : insert_width(in);
	struct term *more = term_list(m, "");

	for (uint32_t i = in->listed_n; i < all->n; i++) {
		const struct plan_column *from = &all->columns[i];
		struct scope_column c = {.type = from->type, .flags = from->flags, .inner = from};
		bool exact = my_type_keyed(c.type) || my_type_spills(c.type);
		c.as = term_print(
			m, TERM(m, exact ? "my_exact(my_queued(%))" : "my_queued(%)", place++));
		insert_add_source(m, in, from, c);
		term_add(m, more, TERM(m, ",` %`", i));
	}
	return term_print(m, more);
}

struct slice insert_carry(struct emit *m, struct insert *in, const struct plan_columns *all)
{
	uint32_t place = m->assigned_n;
	size_t at = m->out->len;

	for (uint32_t i = in->listed_n; i < all->n && emit_ok(m); i++) {
		const struct plan_column *from = &all->columns[i];
		if (is_known(in, from))
			continue;
		if (place == ASSIGNED_MAX)
			emit_fail(
				m, 1235, "42000",
				"This version of drover doesn't yet support 'more than %d columns "
				"in ON DUPLICATE KEY UPDATE that are not selected'",
				ASSIGNED_MAX);
		insert_add_source(m, in, from, carried(m, in, from, place));
		emit_printf(m, " AND typeof(my_variable(%u,` %u`))>''", place++, i);
	}
	return emit_take(m, at);
}

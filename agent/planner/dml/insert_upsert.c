/* ON DUPLICATE KEY UPDATE: the row that the first matching key names is changed, in MySQL's order
 * of keys. SQLite takes the first ON CONFLICT that matches, too. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/enforce.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/update.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/query/select.h"
#include "agent/planner/rules/rules.h"

uint32_t upsert_keys(const struct my_table *t)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < t->keys_n; i++)
		n += my_key_is_unique(&t->keys[i]);
	return n;
}

static bool has_rowid(const struct my_table *t, const struct my_key *key)
{
	for (uint32_t i = 0; i < key->parts_n; i++)
		if (key->parts[i].column == define_rowid(t))
			return true;
	return false;
}

struct slice upsert_excluded(struct emit *m, const struct my_column *column)
{
	return term_print(m, TERM(m, "excluded.%", term_name(m, column->name)));
}

/* The row that was to be inserted. */
static bool inserted(struct emit *m, const struct my_table *t, struct changed *ret)
{
	if (!changed_init(m, ret, t, slice_str("")))
		return false;
	for (uint32_t i = 0; i < t->columns_n; i++)
		ret->columns[i].as = upsert_excluded(m, &t->columns[i]);
	return emit_ok(m);
}

/* That row by its alias. In AS new(a, b), the names belong to the statement's columns. */
static struct scope_table aliased(struct emit *m, const struct insert *in, struct scope_table row,
				  const struct ast *alias)
{
	const struct ast *names = ast_find(alias, AST_NAMES), *name = names ? names->first : NULL;
	struct scope_column *columns = emit_memory(m, in->listed_n * sizeof *columns);

	row.name = alias->text;
	if (names && ast_count(names) != in->listed_n)
		emit_fail(m, 1353, "HY000",
			  "The column names of an alias and the inserted columns have different "
			  "counts");
	if (!names || !emit_ok(m))
		return row;
	for (uint32_t i = 0; name; name = name->next, i++) {
		columns[i] = row.columns[in->columns[i]];
		columns[i].name = name->text;
	}
	row.columns = columns;
	row.is_row = false;
	row.columns_n = in->listed_n;
	return row;
}

struct typed upsert_inserted(struct emit *m, const struct ast *x)
{
	const struct scope_table *t = m->inserted;
	struct slice name = x->first ? x->first->text : slice_str("");
	uint32_t i = t ? my_table_column(t->columns[0].table, name) : UINT32_MAX;

	if (i == UINT32_MAX) {
		emit_fail(m, 1054, "42S22", "Unknown column '%.*s' in 'UPDATE'", (int)name.n,
			  (const char *)name.p);
		return (struct typed){.type.base = MY_NULL};
	}
	const struct scope_column *c = &t->columns[i];
	if (m->c->session->variables->defaults.compat)
		changed_check_table(m, x->first, c->table->name, "UPDATE");
	return convert_to_key(m, (struct typed){.term = term_sql(m, c->as),
						.type = c->type,
						.not_null = c->flags & MY_NOT_NULL,
						.coercion = 2,
						.utc = clock_shifts(m, c->column),
						.column = c,
						.table = t});
}

/* Does it assign a column of a unique key? Foreign keys can reference only such columns. */
static bool assigns_unique(const struct changed *row)
{
	const struct my_table *t = row->table;

	for (uint32_t k = 0; k < t->keys_n; k++) {
		const struct my_key *key = &t->keys[k];
		for (uint32_t i = 0; my_key_is_unique(key) && i < key->parts_n; i++)
			if (key->parts[i].column < t->columns_n &&
			    row->values[key->parts[i].column].p)
				return true;
	}
	return false;
}

void upsert_assign(struct emit *m, const struct insert *in, struct changed *row)
{
	const struct ast *alias = ast_find(in->x, AST_ALIAS);
	struct changed new;

	if (!inserted(m, in->table, &new))
		return;

	struct scope_table named = alias ? aliased(m, in, new.scope, alias) : new.scope;
	/* The table's columns hide those of a query with groups. */
	const struct ast *query = ast_find(in->x, AST_SELECT);
	bool grouped = query && select_is_grouped(query);
	struct scope other = {.tables = alias ? &named : in->source};
	struct scope scope = {.outer = alias || grouped ? &other : NULL,
			      .tables = &row->scope,
			      .clause = CLAUSE_UPSERT};
	row->scope.next = grouped ? NULL : in->source;
	m->scope = &scope;
	m->inserted = &new.scope;
	bool alone = m->alone;
	m->alone |= ast_find_query(in->x) && !(in->x->flags & AST_F_IGNORE) &&
		    m->c->session->variables->defaults.compat;
	changed_assign(m, row, ast_find(in->x, AST_UPSERT), true);
	m->alone = alone;
	check_changed(m, row);
	m->d->parents = !in->table->foreigns_n && assigns_unique(row);
	m->scope = NULL;
	m->inserted = NULL;
}

void upsert_put_conflicts(struct emit *m, const struct my_table *t, struct slice assignments)
{
	/* The last ON CONFLICT clause names no key, and so covers all remaining ones. */
	for (uint32_t i = 0, left = upsert_keys(t); i < t->keys_n && left > 1; i++) {
		if (!my_key_is_unique(&t->keys[i]))
			continue;
		/* SQLite cannot name such a key, and the rowid alone finds the same row. */
		if (t->keys[i].parts_n > 1 && has_rowid(t, &t->keys[i]))
			continue;
		emit_put(m, " ON CONFLICT");
		define_parts(m, t, &t->keys[i], define_is_collated(t, &t->keys[i]));
		EMIT(m, " DO UPDATE SET $s", assignments);
		left--;
	}
	EMIT(m, " ON CONFLICT DO UPDATE SET $s", assignments);
}

void upsert_put(struct emit *m, const struct insert *in)
{
	const struct my_table *t = in->table;
	bool rules = rules_apply(m, t, W_UPDATE);
	size_t at = m->out->len;
	struct changed row;

	if (!changed_init(m, &row, t, t->name))
		return;
	row.nullable = rules && rules_fired(m, t, W_UPDATE).sets;
	upsert_assign(m, in, &row);
	if (rules)
		rules_update(m, &row);
	else
		update_put_touched(m, &row);
	upsert_put_conflicts(m, t, emit_take(m, at));
}

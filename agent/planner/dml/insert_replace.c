/* Deletes the rows that REPLACE replaces. SQLite deletes conflicting rows itself, but fires no
 * DELETE trigger, and lets a referenced row go if the new row has the same key. Where that would be
 * visible, an explicit DELETE precedes the INSERT. The same is done in a trigger, where SQLite
 * would use the outer statement's conflict policy. */
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/collate.h"

static bool has_trigger(struct emit *m, const struct catalog *c, const struct my_table *t)
{
	struct trigger trigger;

	for (uint32_t i = 0; i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].table, t->name) &&
		    trigger_read(m, &c->triggers[i], &trigger) && trigger.event == W_DELETE)
			return true;
	return false;
}

bool replace_is_restricted(const struct catalog *c, const struct my_table *t)
{
	for (uint32_t i = 0; i < c->tables_n; i++)
		for (uint32_t k = 0; k < c->tables[i].table.foreigns_n; k++) {
			const struct my_foreign *f = &c->tables[i].table.foreigns[k];
			if (my_name_eq(f->table, t->name) &&
			    (f->on_delete == MY_RESTRICT || f->on_delete == MY_NO_ACTION))
				return true;
		}
	return false;
}

/* Does the statement read the table? Then its rows must still be there. */
static bool reads(const struct ast *x, const struct my_table *t, const struct ast *target)
{
	if (x->kind == AST_TABLE && x != target && my_name_eq(x->text, t->name))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (reads(child, t, target))
			return true;
	return false;
}

/* A restricting foreign key leads to a DELETE only if the table has no foreign keys of its own.
 * Otherwise an error would not tell which side had failed. */
bool replace_deletes(struct emit *m, const struct catalog *c, const struct insert *in)
{
	return in->x->word == W_REPLACE && c && in->columns_n > 0 &&
	       !reads(in->x, in->table, ast_find(in->x, AST_TABLE)) &&
	       ((m->stored && !m->compiling) || has_trigger(m, c, in->table) ||
		(!in->table->foreigns_n && replace_is_restricted(c, in->table)));
}

/* Whether it is a unique key for which the new rows have known values that can conflict. */
static bool is_met(const struct insert *in, const struct my_key *key)
{
	if (key->kind != MY_PRIMARY && key->kind != MY_UNIQUE)
		return false;
	for (uint32_t i = 0; i < key->parts_n; i++) {
		uint32_t column = key->parts[i].column;
		if (column == UINT32_MAX)
			return false;
		const struct my_column *c = &in->table->columns[column];
		if (insert_place_of(in, column) == 0 &&
		    (insert_is_generated(c) || !(c->flags & MY_HAS_DEFAULT) || !c->value.p))
			return false;
	}
	return true;
}

void replace_put_delete(struct emit *m, const struct insert *in, struct slice rows)
{
	const struct my_table *t = in->table;
	const char *between = "";

	m->d->parents = true;
	EMIT(m, "DELETE FROM $n WHERE _rowid_ IN (", t->name);
	insert_name_rows(m, in);
	EMIT(m, "$s) ", rows);
	for (uint32_t i = 0; i < t->keys_n; i++) {
		if (!is_met(in, &t->keys[i]))
			continue;
		emit_put(m, between);
		EMIT(m, "SELECT ` old`._rowid_ FROM ` rows` CROSS JOIN $n AS ` old` WHERE ",
		     t->name);
		for (uint32_t k = 0; k < t->keys[i].parts_n; k++) {
			uint32_t column = t->keys[i].parts[k].column;
			uint32_t place = insert_place_of(in, column);
			emit_put(m, k ? " AND ` old`." : "` old`.");
			emit_name(m, t->columns[column].name);
			if (collate_by_weights(t->columns[column].type))
				emit_put(m,
					 weights_clause(my_type_weights(t->columns[column].type)));
			emit_put(m, "=");
			if (place)
				emit_printf(m, "column%u", place);
			else
				emit_default(m, t, &t->columns[column]);
		}
		between = " UNION ";
	}
	emit_put(m, *between ? ")" : "SELECT 1 WHERE 0)");
	emit_end_statement(m);
}

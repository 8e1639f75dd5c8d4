/* Columns that get their values in two steps.
 *
 * UPDATE t SET id = id + 1 ORDER BY id DESC: SQLite changes rows in rowid order, whatever ORDER BY
 * says, and would collide with keys that are still in use. So the new keys are first written minus
 * a large offset, which a second statement adds back. Keys that do not change are left alone.
 *
 * UPDATE t SET a = 1, at = at must keep the time of an ON UPDATE column. The trigger that sets it
 * (define_table.c) skips only a column that changes, so a space is appended for the first step. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/update.h"

static bool is_key(const struct my_table *t, uint32_t column)
{
	for (uint32_t i = 0; i < t->keys_n; i++)
		for (uint32_t k = 0; k < t->keys[i].parts_n; k++)
			if ((t->keys[i].kind == MY_PRIMARY || t->keys[i].kind == MY_UNIQUE) &&
			    t->keys[i].parts[k].column == column)
				return true;
	return false;
}

#define TEXT_OF(x) #x
#define TEXT(x) TEXT_OF(x)
#define DEPTH TEXT(PLAN_DEPTH)

/* Does the column get a value that is made of its old one? */
static bool moves(const struct ast *update, struct slice name)
{
	for (const struct ast *a = ast_find(update, AST_SET)->first; a; a = a->next)
		if (slice_eq_nocase(a->first->text, name) && scope_uses_name(a->first->next, name))
			return true;
	return false;
}

uint32_t shift_column(const struct changed *c, const struct ast *update)
{
	const struct my_table *t = c->table;

	for (const struct ast *a = ast_find(update, AST_SET)->first; a; a = a->next) {
		uint32_t i = my_table_column(t, a->first->text);
		const struct ast *x = a->first->next;
		if (i != UINT32_MAX && t->columns[i].flags & MY_NOW_ON_UPDATE &&
		    x->kind == AST_COLUMN && slice_eq_nocase(x->text, a->first->text))
			return i;
	}
	if (!ast_find(update, AST_ORDER) || update->flags & AST_F_IGNORE)
		return UINT32_MAX;
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (c->values[i].p && t->columns[i].type.base >= MY_TINYINT &&
		    t->columns[i].type.base <= MY_BIGINT && is_key(t, i) &&
		    moves(update, t->columns[i].name))
			return i;
	return UINT32_MAX;
}

static void put_old(struct emit *m, const struct changed *c, uint32_t column)
{
	EMIT(m, "$n.$n", c->scope.name, c->table->columns[column].name);
}

/* A BIGINT UNSIGNED may be stored as an 8-byte blob, which is shifted by prepending a ninth
 * byte. */
static bool may_be_bytes(const struct changed *c, uint32_t column)
{
	struct my_type t = c->table->columns[column].type;

	return t.base == MY_BIGINT && t.is_unsigned && define_rowid(c->table) != column;
}

static void put_below(struct emit *m, const struct changed *c, uint32_t column)
{
	struct slice value = c->values[column];

	if (may_be_bytes(c, column))
		EMIT(m, "iif(typeof($s)='blob',CAST(x'00'||$s AS BLOB),", value, value);
	emit_slice(m, value);
	emit_put(m, may_be_bytes(c, column) ? "-" DEPTH ")" : "-" DEPTH);
}

void shift_begin(struct emit *m, struct changed *c, uint32_t column)
{
	bool rowid = define_rowid(c->table) == column;
	bool time = my_type_moment(c->table->columns[column].type);

	EMIT(m, "DELETE FROM $n WHERE _rowid_=my_keep(1)", c->table->name);
	emit_end_statement(m);
	size_t at = m->out->len;
	if (!time) {
		EMIT(m, "iif($s IS ", c->values[column]);
		put_old(m, c, column);
		emit_put(m, ",");
		put_old(m, c, column);
		emit_put(m, ",");
	}
	emit_put(m, "iif(my_keep(1,");
	if (rowid) {
		emit_slice(m, c->values[column]);
		emit_put(m, "-" DEPTH);
	} else {
		EMIT(m, "$n._rowid_", c->scope.name);
	}
	emit_put(m, "),");
	if (time)
		emit_slice(m, c->values[column]);
	else
		put_below(m, c, column);
	emit_put(m, time ? "||' ',0)" : ",0))");
	changed_take(m, c, column, at);
}

void shift_end(struct emit *m, const struct changed *c, uint32_t column)
{
	EMIT(m, "UPDATE $n SET $n", c->table->name, c->table->columns[column].name);
	bool time = my_type_moment(c->table->columns[column].type);
	emit_put(m, time ? "=rtrim(" : "=(");
	if (may_be_bytes(c, column)) {
		EMIT(m, "iif(typeof($n)='blob',substr($n", c->table->columns[column].name,
		     c->table->columns[column].name);
		emit_put(m, ",2)," DEPTH "+");
		EMIT(m, "$n)", c->table->columns[column].name);
	} else {
		emit_put(m, time ? "" : DEPTH "+");
		emit_name(m, c->table->columns[column].name);
	}
	emit_put(m, ") WHERE _rowid_ IN (SELECT value FROM json_each(my_kept(1)))");
	emit_end_statement(m);
	m->d->lifts = m->d->statements_n;
}

#include "agent/planner/dml/assign.h"

#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/query/spelling.h"

bool changed_init(struct emit *m, struct changed *c, const struct my_table *t, struct slice alias)
{
	*c = (struct changed){.table = t};
	c->columns = emit_memory(m, t->columns_n * sizeof *c->columns);
	c->values = emit_memory(m, t->columns_n * sizeof *c->values);
	if (!c->columns || !c->values)
		return false;
	for (uint32_t i = 0; i < t->columns_n; i++)
		c->columns[i] = scope_column_of(t, &t->columns[i]);
	c->scope = (struct scope_table){
		.name = alias,
		.database = slice_str(m->d->database[0] ? m->d->database : m->c->session->database),
		.columns = c->columns,
		.columns_n = t->columns_n,
		.is_row = true};
	return true;
}

void changed_take(struct emit *m, struct changed *c, uint32_t column, size_t at)
{
	if (!emit_ok(m) || !buf_ok(m->out))
		return;
	emit_put(m, ")");
	emit_insert(m, at, "(");
	struct slice text =
		emit_keep(m, slice_of(m->out->data + at, buf_ok(m->out) ? m->out->len - at : 0));
	buf_cut(m->out, at);
	c->values[column] = c->columns[column].as = text;
}

void changed_once(struct emit *m, const struct changed *c, size_t at, struct changed_once how)
{
	const struct term *frame = term_text(m, term_print(m, TERM(m, " once %", c->table->name)));
	const struct term *value = TERM(m, "%,%", frame, 2 * how.slot),
			  *key = TERM(m, "%,%", frame, 2 * how.slot + 1);
	const struct term *first =
		how.after.n ? TERM(m, " WHEN typeof(%)='' THEN 0", how.after) : NULL;
	const struct term *steps = TERM(m, "% WHEN my_local(%,%) THEN 0 WHEN my_local(%,%) THEN 0",
					first, value, term_take(m, at), key, how.row);

	emit_term(m, TERM(m, "CASE WHEN my_local(%) IS % THEN my_local(%)% ELSE my_local(%) END",
			  key, how.row, value, steps, value));
}

void changed_refuse(struct emit *m, const struct my_table *t, uint32_t column)
{
	struct slice name = t->columns[column].name;

	if (!emit_ok(m))
		return;
	emit_fail(m, 1906, "HY000",
		  "The value specified for generated column '%.*s' in table '%.*s' has been "
		  "ignored",
		  (int)name.n, (const char *)name.p, (int)t->name.n, (const char *)t->name.p);
	err_about(m->e, name);
}

uint32_t changed_column(struct emit *m, const struct my_table *t, const struct ast *name,
			const char *where)
{
	uint32_t i = my_table_column(t, name->text);

	if (i == UINT32_MAX)
		emit_fail(m, 1054, "42S22", "Unknown column '%.*s' in '%s'", (int)name->text.n,
			  (const char *)name->text.p, where);
	else if (t->columns[i].flags & (MY_STORED | MY_VIRTUAL))
		changed_refuse(m, t, i);
	else
		return i;
	return UINT32_MAX;
}

void changed_check_table(struct emit *m, const struct ast *column, struct slice table,
			 const char *where)
{
	const struct ast *of = ast_find(column, AST_QUALIFIER);

	if (of && !scope_same_table(table, of->text))
		emit_fail(m, 1054, "42S22", "Unknown column '%.*s.%.*s' in '%s'", (int)of->text.n,
			  (const char *)of->text.p, (int)column->text.n,
			  (const char *)column->text.p, where);
}

static bool is_generated(const struct my_table *t, const struct ast *name)
{
	uint32_t i = my_table_column(t, name->text);

	return i != UINT32_MAX && t->columns[i].flags & (MY_STORED | MY_VIRTUAL);
}

/* Whether the column is in a unique key for which spelling_row() may repeat its new value. */
static bool is_spelled(const struct my_table *t, uint32_t column)
{
	for (uint32_t i = 0; i < t->keys_n && spelling_checks(t); i++)
		for (uint32_t k = 0; k < t->keys[i].parts_n; k++)
			if (t->keys[i].kind <= MY_UNIQUE && t->keys[i].parts[k].column == column)
				return true;
	return false;
}

/* Would it matter that SQLite evaluates the assignments in the order of the table's columns, and an
 * earlier one again wherever a later one reads its column? */
static bool needs_once(const struct emit *m, const struct ast *assignments, const struct ast *a)
{
	bool variables = assigned_used(m, a), later = false, needs = false;

	for (const struct ast *other = assignments->first; other; other = other->next) {
		needs |= other != a && variables && assigned_used(m, other);
		needs |= later && (variables || function_is_random(a)) &&
			 scope_uses_name(other, a->first->text);
		needs |= other != a && !later && assigned_within(other) &&
			 slice_eq_nocase(other->first->text, a->first->text);
		later |= other == a;
	}
	return needs;
}

void changed_assign(struct emit *m, struct changed *c, const struct ast *assignments, bool by_row)
{
	bool simultaneous = emit_has_mode(m, MODE_SIMULTANEOUS_ASSIGNMENT);
	bool varies =
		by_row && !emit_is_legacy(m) && (m->assigned_n || function_is_random(assignments));
	const struct term *table = term_name(m, c->scope.name);
	struct changed_once once = {.slot = 0};

	for (const struct ast *a = assignments->first; a && emit_ok(m); a = a->next) {
		if (a->first->next->kind == AST_DEFAULT && is_generated(c->table, a->first))
			continue;
		changed_check_table(m, a->first, c->scope.name, "SET");
		uint32_t i = changed_column(m, c->table, a->first, "SET");
		size_t at = m->out->len;
		if (i == UINT32_MAX)
			return;
		m->by_row = by_row && !is_spelled(c->table, i);
		struct my_column to = c->table->columns[i];
		to.flags &= c->nullable ? ~(uint32_t)MY_NOT_NULL : ~0u;
		stored_assigned(m, a->first->next, c->table, &to);
		m->by_row = false;
		bool kept = varies && !(to.flags & MY_FREE) && needs_once(m, assignments, a);
		if (kept) { /* the key has the old value too: an upsert can change a row twice */
			once.row = TERM(m, "(%._rowid_||quote(%.%))", table, table,
					term_name(m, to.name));
			changed_once(m, c, at, once);
			once.slot++;
		}
		changed_take(m, c, i, at);
		once.after = kept && m->assigned_n ? c->values[i] : once.after;
		if (simultaneous)
			c->columns[i].as = (struct slice){0};
	}
	for (uint32_t i = 0; simultaneous && i < c->table->columns_n; i++)
		c->columns[i].as = c->values[i];
}

bool changed_touch(struct emit *m, const struct changed *c, const struct scope_column *old,
		   uint32_t column)
{
	const struct my_table *t = c->table;

	if (!(t->columns[column].flags & MY_NOW_ON_UPDATE) || c->values[column].p)
		return false;
	emit_put(m, "iif(CASE");
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!c->values[i].p)
			continue;
		EMIT(m, " WHEN $s COLLATE BINARY IS NOT $s THEN 1", c->values[i], old[i].as);
	}
	emit_put(m, " WHEN 1 THEN 0 END,");
	stored_now(m, &t->columns[column]);
	EMIT(m, ",$s)", old[column].as);
	return true;
}

void changed_put(struct emit *m, const struct changed *c)
{
	const char *between = "";

	for (uint32_t i = 0; i < c->table->columns_n && emit_ok(m); i++) {
		struct slice v = c->values[i];
		if (!v.p)
			continue;
		emit_put(m, between);
		EMIT(m, "$n=", c->table->columns[i].name);
		emit_slice(m, slice_of(v.p + 1, v.n - 2)); /* without parentheses */
		between = ",";
	}
	for (uint32_t i = 0; i < c->table->columns_n && !*between && emit_ok(m); i++) {
		if (c->table->columns[i].flags & (MY_STORED | MY_VIRTUAL))
			continue;
		EMIT(m, "$n=$n", c->table->columns[i].name, c->table->columns[i].name);
		between = ",";
	}
}

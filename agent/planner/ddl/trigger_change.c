/* A trigger's changes of other tables. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/portable.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/stored.h"

#include <stdio.h>

#define EXPECTED_COLUMNS_MAX 256

bool trigger_put_expression(struct emit *m, struct slice text)
{
	struct slice sql;
	const struct ast *x = define_parse_expression(m, text, &sql);

	return x && define_portable(m, NULL, x);
}

static bool put_when(struct emit *m, struct slice when, bool more)
{
	if (!when.n)
		return true;
	emit_put(m, more ? " AND " : " WHERE ");
	return trigger_put_expression(m, when);
}

/* --- values --- */

/* The column that x names if x is NEW.a or OLD.a; otherwise NULL. */
static const struct my_column *row_column(const struct emit *m, const struct ast *x)
{
	const struct ast *row = x->kind == AST_COLUMN ? ast_find(x, AST_QUALIFIER) : NULL;
	uint32_t i = row && m->row &&
				     (my_name_eq(row->text, slice_str("NEW")) ||
				      my_name_eq(row->text, slice_str("OLD")))
			     ? my_table_column(m->row, x->text)
			     : UINT32_MAX;

	return i == UINT32_MAX ? NULL : &m->row->columns[i];
}

/* May the value of x have a fractional part? */
static bool is_broken(const struct emit *m, const struct ast *x)
{
	const struct my_column *from = row_column(m, x);

	if (x->kind == AST_DECIMAL || x->kind == AST_FLOAT || x->kind == AST_SUBQUERY ||
	    (x->kind == AST_OP && x->word == S_SLASH) ||
	    (from && my_type_number(from->type) && !my_type_whole(from->type)))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (is_broken(m, child))
			return true;
	return false;
}

static bool put_wrapped(struct emit *m, const char *before, const struct ast *x, const char *after)
{
	emit_put(m, before);
	bool ok = define_portable(m, NULL, x);
	emit_put(m, after);
	return ok;
}

/* Writes x, a date or datetime string, truncated or zero-padded to the format of type `t`. */
static bool put_moment(struct emit *m, struct my_type t, const struct ast *x)
{
	char after[64];

	if (t.base == MY_DATE)
		return put_wrapped(m, "substr(", x, ",1,10)");
	if (t.scale == 0)
		return put_wrapped(m, "substr(", x, "||' 00:00:00',1,19)");
	if (!put_wrapped(m, "substr(", x, "||substr(' 00:00:00.000000',length("))
		return false;
	snprintf(after, sizeof after, ")-9),1,%d)", 20 + t.scale);
	return put_wrapped(m, "", x, after);
}

static bool is_literal(const struct ast *x)
{
	return x->kind == AST_TEXT || x->kind == AST_INTEGER || x->kind == AST_DECIMAL ||
	       x->kind == AST_FLOAT || x->kind == AST_MOMENT;
}

bool trigger_put_stored(struct emit *m, const struct my_table *t, const struct my_column *column,
			const struct ast *x)
{
	const struct my_column *from = row_column(m, x);
	struct my_type type = column->type;
	bool lax = m->lax;
	char after[16];

	if (column->flags & MY_FREE)
		return define_portable(m, NULL, x);
	if (is_literal(x)) {
		m->lax = true;
		emit_stored(m, x, t, column, 0);
		m->lax = lax;
		return emit_ok(m);
	}
	if (from && from->type.base == type.base && from->type.scale == type.scale &&
	    from->type.length == type.length) {
		emit_slice(m, ast_find(x, AST_QUALIFIER)->text);
		EMIT(m, ".$n", from->name);
		return true;
	}
	if (my_type_keyed(type))
		return x->kind == AST_NULL && define_portable(m, NULL, x);
	if (type.base == MY_DATE || type.base == MY_DATETIME || type.base == MY_TIMESTAMP)
		return put_moment(m, type, x);
	if (type.base == MY_DECIMAL || (my_type_whole(type) && is_broken(m, x))) {
		snprintf(after, sizeof after, ",%d)", type.base == MY_DECIMAL ? type.scale : 0);
		return put_wrapped(m, "round(", x, after);
	}
	return my_type_text(type) ? define_portable_shown(m, x) : define_portable(m, NULL, x);
}

/* `name`: the column's; NULL: it is the one at `place`. */
static bool put_value(struct emit *m, const struct my_table *t, const struct ast *name,
		      uint32_t place, const struct ast *x)
{
	uint32_t column = name ? my_table_column(t, name->text) : place;

	if (column < t->columns_n)
		return trigger_put_stored(m, t, &t->columns[column], x);
	if (!name)
		return define_portable(m, NULL, x);
	emit_fail(m, 1054, "42S22", "Unknown column '%.*s' in 'field list'", (int)name->text.n,
		  (const char *)name->text.p);
	return false;
}

static bool put_assignments(struct emit *m, const struct my_table *t, const struct ast *first)
{
	for (const struct ast *a = first; a; a = a->next) {
		emit_put(m, a == first ? " SET " : ",");
		EMIT(m, "$n=", a->first->text);
		if (!put_value(m, t, a->first, 0, a->first->next))
			return false;
	}
	return true;
}

/* --- statements --- */

static void add_names(struct emit *m, struct my_table *t, const struct ast *x)
{
	const struct ast *row = x->kind == AST_COLUMN ? ast_find(x, AST_QUALIFIER) : NULL;
	bool other = row && (my_name_eq(row->text, slice_str("NEW")) ||
			     my_name_eq(row->text, slice_str("OLD")));

	if ((x->kind == AST_COLUMN || x->kind == AST_NAME) && !other &&
	    my_table_column(t, x->text) == UINT32_MAX && t->columns_n < EXPECTED_COLUMNS_MAX)
		t->columns[t->columns_n++] = (struct my_column){
			.name = x->text, .type = {.base = MY_UNKNOWN}, .flags = MY_FREE};
	for (const struct ast *child = x->first; child; child = child->next)
		add_names(m, t, child);
}

/* The table that a statement changes. Dumps make it after the trigger: then it is expected to have
 * the columns that the statement names. */
static const struct catalog_table *find_table(struct emit *m, const struct catalog *c,
					      const struct ast *x, struct slice name)
{
	const struct catalog_table *there = catalog_table(c, name);
	struct catalog_table *t = there ? NULL : emit_memory(m, sizeof *t);

	if (!t)
		return there;
	t->table.name = name;
	t->table.columns = emit_memory(m, EXPECTED_COLUMNS_MAX * sizeof *t->table.columns);
	if (!t->table.columns)
		return NULL;
	add_names(m, &t->table, x);
	return t;
}

/* The table that an UPDATE or DELETE changes. In SQLite's triggers it has no alias, and so its
 * columns are named by its own name. */
static struct scope_table *changed_table(struct emit *m, const struct my_table *t,
					 struct scope_table *s)
{
	struct scope_column *columns = s ? emit_memory(m, s->columns_n * sizeof *columns) : NULL;
	struct buf *out = m->out, name;

	if (!columns)
		return s;
	buf_init(&name, 4096);
	m->out = &name;
	for (uint32_t i = 0; i < s->columns_n; i++) {
		buf_clear(&name);
		EMIT(m, "$n.$n", t->name, s->columns[i].name);
		columns[i] = s->columns[i];
		columns[i].as = emit_keep(m, buf_slice(&name));
	}
	m->out = out;
	buf_done(&name);
	s->columns = columns;
	return s;
}

static bool put_upsert(struct emit *m, const struct catalog *c, const struct ast *x,
		       const struct ast *table)
{
	const struct catalog_table *t = find_table(m, c, x, table->text);

	if (!t)
		return false;
	struct scope scope = {.tables = scope_of_table(m, t, t->table.name)};
	m->scope = &scope;
	emit_put(m, " ON CONFLICT DO UPDATE");
	bool ok = put_assignments(m, &t->table, x->first);
	m->scope = NULL;
	return ok;
}

static void put_into(struct emit *m, const struct ast *x, const struct ast *names)
{
	emit_put(m, x->word == W_REPLACE      ? "REPLACE INTO "
		    : x->flags & AST_F_IGNORE ? "INSERT OR IGNORE INTO "
					      : "INSERT INTO ");
	emit_name(m, ast_find(x, AST_TABLE)->text);
	for (const struct ast *name = names ? names->first : NULL; name; name = name->next) {
		emit_put(m, name == names->first ? "(" : ",");
		emit_name(m, name->kind == AST_ASSIGN ? name->first->text : name->text);
	}
	emit_put(m, names ? ") " : " ");
}

/* INSERT … VALUES, SET: an INSERT … SELECT, which may have a condition. */
static bool put_row(struct emit *m, const struct catalog *c, const struct ast *x,
		    const struct ast *row, struct slice when)
{
	const struct ast *table = ast_find(x, AST_TABLE), *upsert = ast_find(x, AST_UPSERT),
			 *names = row->kind == AST_SET ? row : ast_find(x, AST_NAMES),
			 *name = names ? names->first : NULL;
	const struct catalog_table *t = find_table(m, c, x, table->text);
	uint32_t i = 0;

	put_into(m, x, names);
	emit_put(m, "SELECT ");
	for (const struct ast *value = row->first; value && t; value = value->next, i++) {
		bool set = value->kind == AST_ASSIGN && value->first->kind == AST_COLUMN;
		emit_put(m, i ? "," : "");
		if (!put_value(m, &t->table, set ? value->first : name, i,
			       set ? value->first->next : value))
			return false;
		name = name ? name->next : NULL;
	}
	return put_when(m, when.n || !upsert ? when : slice_str("1"), false) &&
	       (!upsert || put_upsert(m, c, upsert, table));
}

static bool put_insert(struct emit *m, const struct catalog *c, const struct ast *x,
		       struct slice when)
{
	const struct ast *rows = ast_find(x, AST_ROWS), *set = ast_find(x, AST_SET);

	if (!rows && !set && !when.n && !ast_find(x, AST_UPSERT)) {
		put_into(m, x, ast_find(x, AST_NAMES));
		bool ok = define_portable_query(m, ast_find_query(x));
		emit_put(m, "; ");
		return ok;
	}
	for (const struct ast *row = rows ? rows->first : set; row; row = rows ? row->next : NULL) {
		if (!row->first || !put_row(m, c, x, row, when))
			return false;
		emit_put(m, "; ");
	}
	return rows || set;
}

/* UPDATE and DELETE of one table. */
static bool put_change(struct emit *m, const struct catalog *c, const struct ast *x,
		       struct slice when)
{
	const struct ast *from = ast_find(x, AST_FROM), *name = from ? from->first : NULL,
			 *set = ast_find(x, AST_SET), *where = ast_find(x, AST_WHERE);

	if (!name || name->next || name->kind != AST_TABLE || ast_find(x, AST_ORDER) ||
	    ast_find(x, AST_LIMIT) || ast_find(x, AST_TARGETS))
		return false;
	const struct catalog_table *t = find_table(m, c, x, name->text);
	const struct ast *alias = ast_find(name, AST_ALIAS);
	if (!t || t->table.is_view)
		return false;
	struct scope scope = {.tables = scope_of_table(m, t, alias ? alias->text : t->table.name)};
	if (alias)
		changed_table(m, &t->table, scope.tables);
	emit_put(m, !set		      ? "DELETE FROM "
		    : x->flags & AST_F_IGNORE ? "UPDATE OR IGNORE "
					      : "UPDATE ");
	emit_name(m, name->text);
	m->scope = &scope;
	bool ok = !set || put_assignments(m, &t->table, set->first);
	emit_put(m, where ? " WHERE " : "");
	ok = ok && (!where || define_portable(m, NULL, where->first)) && put_when(m, when, where);
	m->scope = NULL;
	emit_put(m, "; ");
	return ok;
}

bool trigger_put_change(struct emit *m, const struct catalog *c, const struct ast *x,
			struct slice when)
{
	return x->kind == AST_INSERT ? put_insert(m, c, x, when) : put_change(m, c, x, when);
}

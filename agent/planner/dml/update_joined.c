/* UPDATE and DELETE of joined tables: a statement for each table that changes. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/each_row.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/dml/update.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/query/from.h"
#include "agent/planner/query/select.h"
#include "agent/planner/rules/rules.h"

#include <stdio.h>

#define TARGETS_MAX 8

/* They may be views (view_change.c): then the rows are those of `base.table`. */
struct targets {
	struct scope_table *tables[TARGETS_MAX];
	unsigned n;
};

static const struct my_table *base_of(struct emit *m, const struct scope_table *t, bool deletes,
				      struct view_base *ret_base)
{
	const struct my_table *table = t->columns[0].table;

	*ret_base = (struct view_base){.table = table};
	const struct ast name = {.kind = AST_TABLE, .text = table->name};
	if (table->is_view && !view_base(m, emit_catalog(m, &name), table, ret_base) && emit_ok(m))
		emit_fail(m, 1288, "HY000", "The target table %.*s of the %s is not updatable",
			  (int)t->name.n, (const char *)t->name.p, deletes ? "DELETE" : "UPDATE");
	return ret_base->table;
}

static void add_target(struct emit *m, struct targets *t, struct scope_table *table)
{
	for (unsigned i = 0; i < t->n; i++)
		if (t->tables[i] == table)
			return;
	if (table && table->columns_n && table->columns[0].inner)
		emit_fail(m, 1288, "HY000", "The target table %.*s of the %s is not updatable",
			  (int)table->name.n, (const char *)table->name.p,
			  m->d->info == INFO_FOUND ? "UPDATE" : "DELETE");
	else if (!table || !table->columns_n || !table->columns[0].column)
		emit_uncovered(m); /* no table of ours */
	else if (t->n == TARGETS_MAX)
		m->rc = err_set(m->e, ERR_LIMIT, "a statement can change at most %d tables",
				TARGETS_MAX);
	else
		t->tables[t->n++] = table;
}

static void put_rowid(struct emit *m, const struct scope_table *t)
{
	emit_name(m, t->name);
	emit_put(m, t->columns[0].table->is_view ? ".` row`" : "._rowid_");
}

/* " FROM … WHERE …"; the scope is the statement's from then on. */
static void put_from(struct emit *m, const struct ast *x, struct scope *scope)
{
	const struct ast *where = ast_find(x, AST_WHERE);

	*scope = (struct scope){.clause = "where clause"};
	m->view_rows = true;
	emit_term(m, from_resolve(m, ast_find(x, AST_FROM), scope));
	m->view_rows = false;
	m->scope = scope;
	emit_put(m, where ? " WHERE " : "");
	size_t at = m->out->len;
	if (where)
		emit_term(m, range_where(m, scope, where->first));
	update_put_guard(m, at);
	emit_term(m, sort_change(m, scope, x));
	scope->clause = NULL;
}

/* Else it changes a view. */
static bool has_several(const struct ast *x)
{
	const struct ast *from = ast_find(x, AST_FROM)->first;

	return from->next || from->kind != AST_TABLE;
}

static bool is_limited(const struct ast *x)
{
	return ast_find(x, AST_ORDER) || ast_find(x, AST_LIMIT);
}

static bool begin(struct emit *m, const struct ast *x)
{
	if (ast_find(x, AST_RETURNING) ||
	    (has_several(x) && x->kind == AST_DELETE && is_limited(x))) {
		emit_uncovered(m);
		return false;
	}
	m->lax = stored_lax(m, x);
	m->d->ids = IDS_NONE;
	m->d->counts = true;
	return true;
}

static bool may_queue(struct emit *m, const struct ast *x, const struct my_table *table)
{
	const struct catalog *c = each_row_catalog(m);
	const struct catalog_table *t = c ? catalog_table(c, table->name) : NULL;

	return t && each_row_may(m, t, x);
}

/* --- UPDATE --- */

static struct scope_table *table_of(struct emit *m, const struct ast *column, struct scope *scope)
{
	const struct scope_table *found = NULL;
	const struct scope_item *item;
	struct scope_table *t = scope->tables;

	scope_find(m, column, &found, &item);
	while (t && t != found)
		t = t->next;
	return t;
}

/* Does the tree name a column that the statement sets in `t`? */
static bool names_changed(struct emit *m, const struct ast *x, const struct ast *set,
			  struct scope *scope, const struct scope_table *t)
{
	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS || x->kind == AST_DERIVED)
		return false;
	if (x->kind == AST_COLUMN && table_of(m, x, scope) == t)
		for (const struct ast *a = set->first; a; a = a->next)
			if (slice_eq_nocase(a->first->text, x->text) &&
			    table_of(m, a->first, scope) == t)
				return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (names_changed(m, child, set, scope, t))
			return true;
	return false;
}

/* What is written for `t` must not depend on what was changed in `before`
 * already. */
static bool depends(struct emit *m, const struct ast *x, struct scope *scope,
		    const struct scope_table *t, const struct scope_table *before)
{
	const struct ast *set = ast_find(x, AST_SET), *where = ast_find(x, AST_WHERE);

	if (names_changed(m, ast_find(x, AST_FROM), set, scope, before) ||
	    (where && names_changed(m, where, set, scope, before)))
		return true;
	for (const struct ast *a = set->first; a; a = a->next)
		if (table_of(m, a->first, scope) == t &&
		    names_changed(m, a->first->next, set, scope, before))
			return true;
	return false;
}

/* From now on the column of a single view or table means its new value. */
static void see_assigned(struct emit *m, struct scope_table *t, const struct ast *name,
			 const struct my_column *stored, const struct term *value)
{
	const struct my_table *seen = t->columns[0].table;
	struct scope_column *c =
		(struct scope_column *)&t->columns[my_table_column(seen, name->text)];
	struct typed v = {.term = TERM(m, "(%)", value),
			  .type = stored->type,
			  .utc = clock_shifts(m, stored)};

	if (emit_has_mode(m, MODE_SIMULTANEOUS_ASSIGNMENT))
		return;
	if (seen->is_view && !(stored->flags & MY_FREE) && !m->plain)
		v = convert_decode(m, convert_to_key(m, v));
	c->as = term_print(m, v.term);
}

/* One statement leaves the triggers that change NEW to the stored way, which cannot count. */
static bool is_queued(struct emit *m, const struct ast *x, const struct changed *row)
{
	return may_queue(m, x, row->table) &&
	       (rules_fired(m, row->table, W_UPDATE).sets || each_row_updates(m, x, row));
}

/* In a join, the new values come from the rows as they were, also those of columns set before.
 * UPDATE `t` SET `x`=q.`x` FROM (SELECT `t`.rowid AS ` row`,… AS `x` FROM …) AS
 * q WHERE … */
static void update_one(struct emit *m, const struct ast *x, struct slice name)
{
	struct scope scope;
	size_t start = m->out->len;

	put_from(m, x, &scope);
	struct scope_table *t = scope.tables;
	while (t && !slice_eq_nocase(t->name, name))
		t = t->next;
	if (!t || !emit_ok(m))
		return;
	struct view_base base;
	const struct my_table *seen = t->columns[0].table, *table = base_of(m, t, false, &base);
	size_t middle = m->out->len;
	put_rowid(m, t);
	emit_put(m, " AS ` row`");
	struct changed row;
	if (!changed_init(m, &row, table, table->name))
		return;
	for (const struct ast *a = ast_find(x, AST_SET)->first; a && emit_ok(m); a = a->next) {
		if (table_of(m, a->first, &scope) != t)
			continue;
		uint32_t i = changed_column(m, seen, a->first, "SET");
		if (i != UINT32_MAX && base.columns && (i = base.columns[i]) == UINT32_MAX)
			emit_fail(m, 1348, "HY000", "Column '%.*s' is not updatable",
				  (int)a->first->text.n, (const char *)a->first->text.p);
		if (i != UINT32_MAX && row.values[i].p)
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'setting a column "
				  "twice in an UPDATE of joined tables or views'");
		if (!emit_ok(m))
			return;
		size_t at = m->out->len;
		EMIT(m, "` new`.$n", table->columns[i].name);
		changed_take(m, &row, i, at);
		emit_put(m, ",");
		at = m->out->len;
		emit_stored(m, a->first->next, table, &table->columns[i], 0);
		const struct term *value = term_take(m, at);
		emit_term(m, TERM(m, "% AS %", value, term_name(m, table->columns[i].name)));
		if (!has_several(x))
			see_assigned(m, t, a->first, &table->columns[i], value);
	}
	emit_turn(m, start, middle);
	emit_insert(m, start, "(SELECT ");
	if (has_several(x) && is_limited(x))
		emit_wrap(m, start, "(SELECT * FROM ", ")");
	/* The first row that is joined counts. */
	emit_put(m, has_several(x) ? " GROUP BY 1) AS ` new`" : ") AS ` new`");
	m->scope = NULL;
	if (!base.checked && is_queued(m, x, &row)) {
		each_row_update(m, x, &row, "` new`.` row`", emit_take(m, start));
		return;
	}
	EMIT(m, " WHERE $n._rowid_=` new`.` row`", table->name);
	uint32_t key = define_rowid(table);
	if (base.checked && key != UINT32_MAX && row.values[key].p) /* the row gets another rowid */
		emit_term(m, TERM(m, " AND my_keep(%,%)", VIEW_LIST, row.values[key]));
	else if (base.checked)
		emit_printf(m, " AND my_keep(%d,` new`.` row`)", VIEW_LIST);
	middle = m->out->len;
	emit_put(m, x->flags & AST_F_IGNORE ? "UPDATE OR IGNORE " : "UPDATE ");
	EMIT(m, "$n SET ", table->name);
	update_put_touched(m, &row);
	emit_put(m, " FROM ");
	emit_turn(m, start, middle);
	emit_end_statement(m);
	m->checked = base.checked;
	view_check(m);
	m->checked = NULL;
}

/* --- UPDATE of tables that depend on each other: all new values are made first --- */

#define KEPT "my_variable(31" /* rows as JSON; their texts begin with a letter for the type */

static struct scope_table *table_called(const struct scope *scope, struct slice name)
{
	struct scope_table *t = scope->tables;

	while (t && !slice_eq_nocase(t->name, name))
		t = t->next;
	return t;
}

/* Writes what one table gets, and returns how many values there are. */
static unsigned put_new(struct emit *m, const struct ast *set, struct scope *scope,
			const struct scope_table *t, unsigned n)
{
	const struct my_table *table = t->columns[0].table;

	emit_put(m, n ? "," : "");
	put_rowid(m, t);
	emit_printf(m, " AS ` %u`", n++);
	for (const struct ast *a = set->first; a && emit_ok(m); a = a->next) {
		if (table_of(m, a->first, scope) != t)
			continue;
		uint32_t i = changed_column(m, table, a->first, "SET");
		if (i == UINT32_MAX)
			return n;
		emit_put(m, ",");
		emit_stored(m, a->first->next, table, &table->columns[i], 0);
		emit_printf(m, " AS ` %u`", n++);
	}
	return n;
}

static void put_kept(struct emit *m, unsigned i)
{
	emit_printf(m,
		    "(SELECT CASE WHEN typeof(v)<>'text' THEN v WHEN v LIKE 'r%%' THEN "
		    "CAST(substr(v,2) AS REAL) WHEN v LIKE 'b%%' THEN my_unhex(substr(v,2)) WHEN v "
		    "LIKE 'h%%' THEN CAST(my_unhex(substr(v,2)) AS TEXT) ELSE substr(v,2) END FROM "
		    "(SELECT json_extract(value,'$[%u]') AS v))",
		    i);
}

static unsigned update_kept(struct emit *m, const struct ast *x, struct scope *scope,
			    const struct scope_table *t, unsigned n)
{
	const struct my_table *table = t->columns[0].table;
	const struct ast *set = ast_find(x, AST_SET);
	struct changed changed;
	unsigned row = n++;

	if (!changed_init(m, &changed, table, table->name))
		return n;
	emit_put(m, x->flags & AST_F_IGNORE ? "UPDATE OR IGNORE " : "UPDATE ");
	emit_name(m, table->name);
	size_t middle = m->out->len;
	emit_printf(m, " FROM (SELECT json_extract(value,'$[%u]') AS ` row`", row);
	for (const struct ast *a = set->first; a && emit_ok(m); a = a->next) {
		if (table_of(m, a->first, scope) != t)
			continue;
		emit_put(m, ",");
		put_kept(m, n);
		emit_printf(m, " AS ` %u`", n);
		size_t at = m->out->len;
		uint32_t i = changed_column(m, table, a->first, "SET");
		emit_printf(m, "` new`.` %u`", n++);
		if (i != UINT32_MAX)
			changed_take(m, &changed, i, at);
	}
	emit_put(m,
		 " FROM json_each(" KEPT ")) WHERE ` row` NOT NULL GROUP BY 1) AS ` new` WHERE ");
	EMIT(m, "$n._rowid_=` new`.` row`", table->name);
	size_t end = m->out->len;
	emit_put(m, " SET ");
	update_put_touched(m, &changed);
	emit_turn(m, middle, end);
	emit_end_statement(m);
	return n;
}

static void update_together(struct emit *m, const struct ast *x, const struct targets *targets)
{
	const struct ast *set = ast_find(x, AST_SET);
	const struct my_table *first = targets->tables[0]->columns[0].table;
	struct scope_table *tables[TARGETS_MAX];
	size_t start = m->out->len;
	struct scope scope;
	unsigned n = 0;

	put_from(m, x, &scope);
	size_t middle = m->out->len;
	for (unsigned i = 0; i < targets->n && emit_ok(m); i++) {
		tables[i] = table_called(&scope, targets->tables[i]->name);
		if (!tables[i] || tables[i]->columns[0].table->is_view)
			emit_fail(
				m, 1235, "42000",
				"This version of drover doesn't yet support 'UPDATE of views whose "
				"new values depend on each other'");
		else
			n = put_new(m, set, &scope, tables[i], n);
	}
	if (!emit_ok(m))
		return;
	emit_turn(m, start, middle);
	emit_insert(m, start, ")) FROM (SELECT ");
	while (n-- > 0) {
		char value[320];
		/* JSON's texts would end at a NUL. */
		snprintf(value, sizeof value,
			 "%sCASE typeof(` %u`) WHEN 'real' THEN 'r'||printf('%%!.17g',` %u`) WHEN "
			 "'blob' THEN 'b'||hex(` %u`) WHEN 'text' THEN iif(instr(` %u`,char(0)),"
			 "'h'||hex(` %u`),'t'||` %u`) ELSE ` %u` END",
			 n ? "," : "", n, n, n, n, n, n, n);
		emit_insert(m, start, value);
	}
	emit_insert(m, start, " WHERE _rowid_=iif(" KEPT ",(SELECT json_group_array(json_array(");
	size_t at = m->out->len;
	EMIT(m, "DELETE FROM $n", first->name);
	emit_turn(m, start, at);
	emit_put(m, "))) IS NULL,NULL,NULL)");
	emit_end_statement(m);
	for (unsigned i = 0, k = 0; i < targets->n && emit_ok(m); i++)
		k = update_kept(m, x, &scope, tables[i], k);
	EMIT(m, "DELETE FROM $n", first->name);
	emit_put(m, " WHERE _rowid_=" KEPT ",NULL)");
	emit_end_statement(m);
	m->scope = NULL;
}

/* May it use columns that depends() does not see? */
static bool hides_columns(const struct catalog *c, const struct ast *x)
{
	const struct catalog_table *t =
		c && x->kind == AST_TABLE ? catalog_table(c, x->text) : NULL;
	bool hides = x->kind == AST_USING || (x->kind == AST_JOIN && x->flags & AST_F_NATURAL) ||
		     ast_is_query(x) || (t && t->table.is_view);

	for (x = x->first; x && !hides; x = x->next)
		hides = hides_columns(c, x);
	return hides;
}

/* Can the first of two tables not be changed before the second one's rows are found? */
static bool is_entangled(struct emit *m, const struct ast *x, const struct targets *t)
{
	const struct my_table *a = t->tables[0]->columns[0].table,
			      *b = t->tables[1]->columns[0].table;

	return is_limited(x) || ast_find(x, AST_WITH) ||
	       (!a->is_view && !b->is_view && (a == b || hides_columns(each_row_catalog(m), x)));
}

void joined_update(struct emit *m, const struct ast *x)
{
	struct targets t = {.n = 0};
	struct scope scope;
	size_t at = m->out->len;

	if (!begin(m, x))
		return;
	m->d->info = INFO_FOUND;
	put_from(m, x, &scope);
	buf_cut(m->out, at);
	for (const struct ast *a = ast_find(x, AST_SET)->first; a && emit_ok(m); a = a->next)
		add_target(m, &t, table_of(m, a->first, &scope));
	if (!emit_ok(m))
		return;
	bool turned = t.n == 2 && depends(m, x, &scope, t.tables[1], t.tables[0]);
	if (t.n > 2 || (t.n == 2 && is_entangled(m, x, &t)) ||
	    (turned && depends(m, x, &scope, t.tables[0], t.tables[1]))) {
		update_together(m, x, &t);
		return;
	}
	for (unsigned i = 0; i < t.n && emit_ok(m); i++) {
		struct view_base base;
		base_of(m, t.tables[i], false, &base);
		m->checked = base.checked;
		view_forget(m, base.table);
		m->checked = NULL;
	}
	for (unsigned i = 0; i < t.n && emit_ok(m); i++)
		update_one(m, x, t.tables[turned ? t.n - 1 - i : i]->name);
	m->scope = NULL;
}

/* --- DELETE --- */

static void take_targets(struct emit *m, const struct ast *x, struct scope *scope,
			 struct targets *t)
{
	const struct ast *targets = ast_find(x, AST_TARGETS);

	if (!targets)
		add_target(m, t, scope->tables); /* DELETE FROM a view */
	for (const struct ast *n = targets ? targets->first : NULL; n && emit_ok(m); n = n->next) {
		struct scope_table *table = scope->tables;
		while (table && !scope_same_table(table->name, n->text))
			table = table->next;
		if (table)
			add_target(m, t, table);
		else
			emit_fail(m, 1109, "42S02", "Unknown table '%.*s' in MULTI DELETE",
				  (int)n->text.n, (const char *)n->text.p);
	}
}

static bool refers(const struct my_table *t, const struct my_table *to)
{
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		if (t != to && slice_eq_nocase(t->foreigns[i].table, to->name))
			return true;
	return false;
}

/* Rows that refer to others go first. */
static void order_targets(struct targets *t)
{
	for (unsigned i = 0; i < t->n; i++)
		for (unsigned k = i + 1; k < t->n; k++) {
			struct scope_table *a = t->tables[i], *b = t->tables[k];
			if (!refers(b->columns[0].table, a->columns[0].table))
				continue;
			t->tables[i] = b;
			t->tables[k] = a;
		}
}

static void begin_delete(struct emit *m, const struct scope_table *t)
{
	struct view_base base;

	emit_put(m, "DELETE FROM ");
	emit_name(m, base_of(m, t, true, &base)->name);
	emit_put(m, " WHERE _rowid_");
}

/* Returns false if one statement will do. */
static bool delete_queued(struct emit *m, const struct ast *x, const struct scope_table *t,
			  struct slice from)
{
	struct view_base base;
	const struct my_table *table = base_of(m, t, true, &base);
	size_t at = m->out->len;

	if (!may_queue(m, x, table) || !each_row_deletes(m, x, table))
		return false;
	emit_put(m, "(SELECT ");
	put_rowid(m, t);
	emit_term(m, TERM(m, " AS _rowid_%)", from));
	each_row_delete(m, x, table, emit_take(m, at));
	return true;
}

/* What the first DELETE takes away is missing when the next one looks for its
 * rows, so my_keep() remembers them all (agent/store/functions/functions.h). */
void joined_delete(struct emit *m, const struct ast *x)
{
	struct targets t = {.n = 0};
	struct scope scope;
	size_t at = m->out->len;

	if (!begin(m, x))
		return;
	put_from(m, x, &scope);
	if (emit_ok(m))
		take_targets(m, x, &scope, &t);
	m->scope = NULL;
	if (!emit_ok(m) || !buf_ok(m->out))
		return;
	order_targets(&t);
	struct slice from = emit_keep(m, slice_of(m->out->data + at, m->out->len - at));
	buf_cut(m->out, at);
	if (t.n == 1 && delete_queued(m, x, t.tables[0], from))
		return;
	for (unsigned i = 1; i < t.n; i++) {
		begin_delete(m, t.tables[i]);
		emit_printf(m, "=my_keep(%u)", i);
		emit_end_statement(m);
	}
	begin_delete(m, t.tables[0]);
	emit_put(m, " IN (SELECT ");
	for (unsigned i = 1; i < t.n; i++) {
		emit_printf(m, "iif(my_keep(%u,", i);
		put_rowid(m, t.tables[i]);
		emit_put(m, "),");
	}
	put_rowid(m, t.tables[0]);
	for (unsigned i = 1; i < t.n; i++)
		emit_put(m, ",NULL)");
	EMIT(m, "$s)", from);
	emit_end_statement(m);
	for (unsigned i = 1; i < t.n; i++) {
		begin_delete(m, t.tables[i]);
		emit_printf(m, " IN (SELECT value FROM json_each(my_kept(%u)))", i);
		emit_end_statement(m);
	}
}

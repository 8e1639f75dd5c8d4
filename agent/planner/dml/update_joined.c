/* UPDATE and DELETE of joined tables: a statement for each table that changes. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/each_row.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/dml/update.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/optimizer/simplify.h"
#include "agent/planner/query/from.h"
#include "agent/planner/query/select.h"
#include "agent/planner/rules/rules.h"

#include <stdio.h>

#define TARGETS_MAX 8

struct update_target {
	const struct scope_table *table; /* in the scope of find_tables() */
	struct view_base base;		 /* for a table, only base.table is set */
	struct view_rows rows;
};

struct update_targets {
	struct update_target all[TARGETS_MAX];
	unsigned n;
};

/* `column`: one that an UPDATE assigns; NULL for a DELETE. */
static void add_target(struct emit *m, struct update_targets *t, const struct scope_table *table,
		       const struct ast *column)
{
	for (unsigned i = 0; i < t->n; i++)
		if (t->all[i].table == table)
			return;
	if (!table || !table->columns_n || !(table->columns[0].inner || table->columns[0].column)) {
		emit_uncovered(m); /* no table of ours */
		return;
	}

	const struct my_table *seen = table->columns[0].table;
	struct view_base base = {.table = seen};
	if (table->columns[0].inner ||
	    (seen->is_view &&
	     !view_base(m, each_row_catalog(m), seen,
			column ? my_table_column(seen, column->text) : VIEW_ANY, &base)))
		emit_fail(m, 1288, "HY000", "The target table %.*s of the %s is not updatable",
			  (int)table->name.n, (const char *)table->name.p,
			  column ? "UPDATE" : "DELETE");
	else if (t->n == TARGETS_MAX)
		m->rc = err_set(m->e, ERR_LIMIT, "a statement can change at most %d tables",
				TARGETS_MAX);
	else
		t->all[t->n++] = (struct update_target){
			table, base, {.name = table->name, .inner = base.rows}};
	if (!column)
		view_check_delete(m, &base);
}

static const struct view_rows *link_rows(struct update_targets *t)
{
	for (unsigned i = 1; i < t->n; i++)
		t->all[i - 1].rows.next = &t->all[i].rows;
	return &t->all[0].rows;
}

static void put_rowid(struct emit *m, const struct update_target *t)
{
	emit_term(m, view_rowid(m, &t->rows));
}

static void find_tables(struct emit *m, const struct ast *x, struct scope *scope)
{
	*scope = (struct scope){.tables = NULL};
	from_resolve(m, ast_find(x, AST_FROM), scope);
	m->scope = scope;
}

/* " FROM … WHERE …"; the scope is the statement's from then on. */
static void put_from(struct emit *m, const struct ast *x, const struct view_rows *rows,
		     struct scope *scope)
{
	struct ast *where = ast_find(x, AST_WHERE);

	*scope = (struct scope){.clause = CLAUSE_WHERE};
	struct block *block = block_new(m, x, scope);
	struct side_effects effects = block_watch_effects(m);
	m->view_rows = rows;
	const struct term *from = from_resolve(m, ast_find(x, AST_FROM), scope);
	m->scope = scope;
	simplify_condition(m, where);
	const struct term *test = optimizer_run_change(
		m, block, where ? range_where(m, scope, where->first) : NULL, effects);
	emit_term(m, from);
	emit_put(m, where ? " WHERE " : "");
	size_t at = m->out->len;
	emit_term(m, test);
	update_put_guard(m, at);
	emit_term(m, sort_change(m, scope, x));
	scope->clause = CLAUSE_FIELDS;
}

/* Does FROM have several tables? If not, see is_joined() in update.c for why it comes here. */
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

/* Does the tree name a column that the statement sets in `t`? Only the assignments before `end`
 * count, or all if that is NULL. */
static bool names_changed(struct emit *m, const struct ast *x, const struct ast *set,
			  const struct ast *end, struct scope *scope, const struct scope_table *t)
{
	if (x->kind == AST_SUBQUERY || x->kind == AST_EXISTS || x->kind == AST_DERIVED ||
	    x->kind == AST_DEFAULT)
		return false;
	if (x->kind == AST_COLUMN && table_of(m, x, scope) == t)
		for (const struct ast *a = set->first; a != end; a = a->next)
			if (slice_eq_nocase(a->first->text, x->text) &&
			    table_of(m, a->first, scope) == t)
				return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (names_changed(m, child, set, end, scope, t))
			return true;
	return false;
}

/* Whether the join, the WHERE or the new values of `t` read a column that the statement sets in
 * `before`. */
static bool depends(struct emit *m, const struct ast *x, struct scope *scope,
		    const struct scope_table *t, const struct scope_table *before)
{
	const struct ast *set = ast_find(x, AST_SET), *where = ast_find(x, AST_WHERE);

	if (names_changed(m, ast_find(x, AST_FROM), set, NULL, scope, before) ||
	    (where && names_changed(m, where, set, NULL, scope, before)))
		return true;
	for (const struct ast *a = set->first; a; a = a->next)
		if (table_of(m, a->first, scope) == t &&
		    names_changed(m, a->first->next, set, NULL, scope, before))
			return true;
	return false;
}

/* MySQL changes the rows of the first table in its plan at once, unless the join has that table
 * twice, and all others afterwards. So the plan decides whether a value sees an earlier assignment.
 */
static void check_order(struct emit *m, const struct ast *x, struct scope *scope,
			const struct update_target *t)
{
	const struct ast *set = ast_find(x, AST_SET);
	unsigned aliases = 0;

	if (!m->c->session->variables->defaults.compat || m->stored || m->locals ||
	    !(has_several(x) || t->base.joins) || emit_has_mode(m, MODE_SIMULTANEOUS_ASSIGNMENT))
		return;
	for (const struct scope_table *other = scope->tables; other; other = other->next)
		aliases += other->columns_n && other->columns[0].table == t->base.table;
	for (const struct ast *a = set->first; a && aliases < 2 && emit_ok(m); a = a->next)
		if (names_changed(m, a->first->next, set, a, scope, t->table))
			emit_reject(
				m, 1235, "42000",
				"The value for '%.*s' reads a column that this UPDATE of a join "
				"assigns before it. Repeat that expression for the new value, or "
				"reorder the assignments for the old one",
				(int)a->first->text.n, (const char *)a->first->text.p);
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
	if (seen->is_view && !(stored->flags & MY_FREE) && !m->function_limit)
		v = convert_decode(m, convert_to_key(m, v));
	c->as = term_print(m, v.term);
}

/* Whether the UPDATE must run row by row. As one statement, it would leave triggers that change NEW
 * to the stored triggers (rules/rules.h), which cannot count changed rows. It would also overwrite
 * an ON UPDATE column that is assigned its old value. */
static bool is_queued(struct emit *m, const struct ast *x, const struct changed *row)
{
	const struct my_table *t = row->table;
	bool sets_time = false;

	for (uint32_t i = 0; i < t->columns_n && !t->legacy; i++)
		sets_time |= row->values[i].p && t->columns[i].flags & MY_NOW_ON_UPDATE;
	return may_queue(m, x, t) &&
	       (sets_time || rules_fired(m, t, W_UPDATE).sets || each_row_updates(m, x, row));
}

static struct scope_table *table_called(const struct scope *scope, struct slice name)
{
	struct scope_table *t = scope->tables;

	while (t && !slice_eq_nocase(t->name, name))
		t = t->next;
	return t;
}

/* The column of the target's table that `a` assigns. UINT32_MAX: none, or an error was set. */
static uint32_t column_of(struct emit *m, const struct ast *a, struct scope *scope,
			  const struct update_target *t)
{
	const struct my_table *table = t->base.table;

	if (table_of(m, a->first, scope) != table_called(scope, t->rows.name))
		return UINT32_MAX;
	uint32_t i = t->base.view ? view_column(m, &t->base, a->first, "SET")
				  : my_table_column(table, a->first->text);
	if (i == UINT32_MAX)
		return changed_column(m, table, a->first, "SET");
	if (!insert_is_generated(&table->columns[i]))
		return i;
	if (a->first->next->kind != AST_DEFAULT)
		changed_refuse(m, table, i);
	return UINT32_MAX;
}

/* Where an outer join finds no row to change, the value must cause no error. */
static const struct term *value_of(struct emit *m, const struct ast *a,
				   const struct update_target *t, uint32_t column)
{
	const struct ast *x = a->first->next;
	const struct my_column *to = &t->base.table->columns[column];
	size_t at = m->out->len;

	m->by_row = !m->stored && !m->locals && m->statement->kind == AST_UPDATE;
	if (x->kind == AST_DEFAULT && x->first && !m->function_limit)
		emit_term(m, stored_resolve(m, x, t->base.table, to, 0));
	else
		stored_assigned(m, x, t->base.table, to);
	m->by_row = false;
	const struct term *value = term_take(m, at);
	return TERM(m, "CASE WHEN % NOT NULL THEN % END", view_rowid(m, &t->rows), value);
}

/* The output from `start` on is the table ` new`. */
static void put_update(struct emit *m, const struct ast *x, struct changed *row,
		       const struct view_base *checked, size_t start)
{
	const struct my_table *table = row->table;

	if (!checked && is_queued(m, x, row)) {
		each_row_update(m, x, row, "` new`.` row`", emit_take(m, start));
		return;
	}
	EMIT(m, " WHERE $n._rowid_=` new`.` row`", table->name);
	uint32_t key = define_rowid(table);
	if (checked && key != UINT32_MAX && row->values[key].p) /* the row gets another rowid */
		emit_term(m, TERM(m, " AND my_keep(%,%)", VIEW_LIST, row->values[key]));
	else if (checked)
		emit_printf(m, " AND my_keep(%d,` new`.` row`)", VIEW_LIST);
	size_t middle = m->out->len;
	emit_put(m, x->flags & AST_F_IGNORE ? "UPDATE OR IGNORE " : "UPDATE ");
	EMIT(m, "$n SET ", table->name);
	update_put_touched(m, row);
	emit_put(m, " FROM ");
	emit_turn(m, start, middle);
	emit_end_statement(m);
	view_check(m, checked);
}

/* In a join, the new values come from the rows as they were, also those of columns set before.
 * UPDATE `t` SET `x`=q.`x` FROM (SELECT `t`.rowid AS ` row`,… AS `x` FROM …) AS
 * q WHERE … */
static void update_one(struct emit *m, const struct ast *x, const struct update_target *target)
{
	const struct view_base base = target->base;
	const struct my_table *table = base.table;
	bool joins = has_several(x) || base.joins;
	struct scope scope;
	size_t start = m->out->len;

	put_from(m, x, &target->rows, &scope);
	struct scope_table *t = table_called(&scope, target->rows.name);
	if (!t || !emit_ok(m))
		return;
	size_t middle = m->out->len;
	put_rowid(m, target);
	emit_put(m, " AS ` row`");
	struct changed row;
	if (!changed_init(m, &row, table, table->name))
		return;
	for (const struct ast *a = ast_find(x, AST_SET)->first; a && emit_ok(m); a = a->next) {
		uint32_t i = column_of(m, a, &scope, target);
		if (i == UINT32_MAX)
			continue;
		if (row.values[i].p)
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'setting a column "
				  "twice in an UPDATE of joined tables or views'");
		if (!emit_ok(m))
			return;
		size_t at = m->out->len;
		EMIT(m, "` new`.$n", table->columns[i].name);
		changed_take(m, &row, i, at);
		emit_put(m, ",");
		const struct term *value = value_of(m, a, target, i);
		emit_term(m, TERM(m, "% AS %", value, term_name(m, table->columns[i].name)));
		if (!joins)
			see_assigned(m, t, a->first, &table->columns[i], value);
	}
	emit_turn(m, start, middle);
	emit_insert(m, start, "(SELECT ");
	if (joins && is_limited(x))
		emit_wrap(m, start, "(SELECT * FROM ", ")");
	/* If the join matches a row several times, the first match supplies its values. */
	emit_put(m, joins ? " GROUP BY 1) AS ` new`" : ") AS ` new`");
	m->scope = NULL;
	put_update(m, x, &row, base.checked, start);
}

/* --- UPDATE of tables that depend on each other: all new values are made first --- */

#define KEPT "my_variable(31" /* rows as JSON; their texts begin with a letter for the type */

/* Writes the select items for one target: its rowid and new values, numbered from n. Returns the
 * next number. */
static unsigned put_new(struct emit *m, const struct ast *set, struct scope *scope,
			const struct update_target *t, unsigned n)
{
	emit_put(m, n ? "," : "");
	put_rowid(m, t);
	emit_printf(m, " AS ` %u`", n++);
	for (const struct ast *a = set->first; a && emit_ok(m); a = a->next) {
		uint32_t i = column_of(m, a, scope, t);
		if (i == UINT32_MAX)
			continue;
		emit_term(m, TERM(m, ",% AS ` %`", value_of(m, a, t, i), n));
		n++;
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
			    const struct update_target *t, unsigned n)
{
	const struct my_table *table = t->base.table;
	const struct ast *set = ast_find(x, AST_SET);
	struct changed changed;
	unsigned row = n++;

	if (!changed_init(m, &changed, table, table->name))
		return n;
	size_t start = m->out->len;
	emit_printf(m, "(SELECT json_extract(value,'$[%u]') AS ` row`", row);
	for (const struct ast *a = set->first; a && emit_ok(m); a = a->next) {
		uint32_t i = column_of(m, a, scope, t);
		if (i == UINT32_MAX)
			continue;
		emit_put(m, ",");
		put_kept(m, n);
		emit_printf(m, " AS ` %u`", n);
		size_t at = m->out->len;
		emit_printf(m, "` new`.` %u`", n++);
		changed_take(m, &changed, i, at);
	}
	emit_put(m, " FROM json_each(" KEPT ")) WHERE ` row` NOT NULL GROUP BY 1) AS ` new`");
	m->scope = NULL;
	put_update(m, x, &changed, t->base.checked, start);
	m->scope = scope;
	return n;
}

/* The statement for a second alias would not find a row whose key has changed. */
static void check_key(struct emit *m, const struct ast *set, struct scope *scope,
		      const struct update_targets *targets, const struct update_target *t)
{
	uint32_t key = define_rowid(t->base.table), aliases = 0;

	if (key == UINT32_MAX || !m->c->session->variables->defaults.compat)
		return;
	for (unsigned i = 0; i < targets->n; i++)
		aliases += targets->all[i].base.table == t->base.table;
	for (const struct ast *a = set->first; a && aliases > 1; a = a->next)
		if (column_of(m, a, scope, t) == key)
			emit_fail(m, 1706, "HY000",
				  "The primary key of '%.*s' cannot change while its table is also "
				  "updated under another name; use two statements",
				  (int)t->rows.name.n, (const char *)t->rows.name.p);
}

static void update_together(struct emit *m, const struct ast *x, struct update_targets *targets)
{
	const struct ast *set = ast_find(x, AST_SET);
	const struct my_table *first = targets->all[0].base.table;
	size_t start = m->out->len;
	struct scope scope;
	unsigned n = 0;

	put_from(m, x, link_rows(targets), &scope);
	size_t middle = m->out->len;
	for (unsigned i = 0; i < targets->n && emit_ok(m); i++) {
		check_key(m, set, &scope, targets, &targets->all[i]);
		n = put_new(m, set, &scope, &targets->all[i], n);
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
		k = update_kept(m, x, &scope, &targets->all[i], k);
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

/* For two targets: must the rows of both be found before either table is changed? */
static bool is_entangled(struct emit *m, const struct ast *x, const struct update_targets *t)
{
	return is_limited(x) || ast_find(x, AST_WITH) ||
	       t->all[0].base.table == t->all[1].base.table ||
	       hides_columns(each_row_catalog(m), x);
}

void joined_update(struct emit *m, const struct ast *x)
{
	struct update_targets t = {.n = 0};
	struct scope scope;

	if (!begin(m, x))
		return;
	m->d->info = INFO_FOUND;
	find_tables(m, x, &scope);
	for (const struct ast *a = ast_find(x, AST_SET)->first; a && emit_ok(m); a = a->next)
		add_target(m, &t, table_of(m, a->first, &scope), a->first);
	if (!emit_ok(m))
		return;
	for (unsigned i = 0; i < t.n; i++) {
		check_order(m, x, &scope, &t.all[i]);
		view_forget(m, t.all[i].base.checked);
	}
	bool turned = t.n == 2 && depends(m, x, &scope, t.all[1].table, t.all[0].table);
	if (t.n > 2 || (t.n == 2 && is_entangled(m, x, &t)) ||
	    (turned && depends(m, x, &scope, t.all[0].table, t.all[1].table))) {
		update_together(m, x, &t);
		return;
	}
	for (unsigned i = 0; i < t.n && emit_ok(m); i++)
		update_one(m, x, &t.all[turned ? t.n - 1 - i : i]);
	m->scope = NULL;
}

/* --- DELETE --- */

static void take_targets(struct emit *m, const struct ast *x, struct scope *scope,
			 struct update_targets *t)
{
	const struct ast *targets = ast_find(x, AST_TARGETS);

	if (!targets)
		add_target(m, t, scope->tables, NULL); /* DELETE FROM a view */
	for (const struct ast *n = targets ? targets->first : NULL; n && emit_ok(m); n = n->next) {
		struct scope_table *table = scope->tables;
		while (table && !scope_same_table(table->name, n->text))
			table = table->next;
		if (table)
			add_target(m, t, table, NULL);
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
static void order_targets(struct update_targets *t)
{
	for (unsigned i = 0; i < t->n; i++)
		for (unsigned k = i + 1; k < t->n; k++) {
			struct update_target a = t->all[i], b = t->all[k];
			if (!refers(b.base.table, a.base.table))
				continue;
			t->all[i] = b;
			t->all[k] = a;
		}
}

static void begin_delete(struct emit *m, const struct update_target *t)
{
	EMIT(m, "DELETE FROM $n WHERE _rowid_", t->base.table->name);
}

/* Returns false if one statement will do. */
static bool delete_queued(struct emit *m, const struct ast *x, const struct update_target *t,
			  struct slice from)
{
	const struct my_table *table = t->base.table;
	size_t at = m->out->len;

	if (!may_queue(m, x, table) || !each_row_deletes(m, x, table))
		return false;
	emit_put(m, "(SELECT ");
	put_rowid(m, t);
	emit_term(m, TERM(m, " AS _rowid_%)", from));
	each_row_delete(m, x, table, emit_take(m, at));
	return true;
}

/* The first DELETE could change what the join finds for the next. So it saves the rowids of the
 * other tables with my_keep() (agent/store/functions/functions.h). */
void joined_delete(struct emit *m, const struct ast *x)
{
	struct update_targets t = {.n = 0};
	struct scope scope;

	if (!begin(m, x))
		return;
	find_tables(m, x, &scope);
	if (emit_ok(m))
		take_targets(m, x, &scope, &t);
	m->scope = NULL;
	if (!emit_ok(m))
		return;
	order_targets(&t);
	size_t at = m->out->len;
	put_from(m, x, link_rows(&t), &scope);
	m->scope = NULL;
	struct slice from = emit_take(m, at);
	if (t.n == 1 && delete_queued(m, x, &t.all[0], from))
		return;
	for (unsigned i = 1; i < t.n; i++) {
		begin_delete(m, &t.all[i]);
		emit_printf(m, "=my_keep(%u)", i);
		emit_end_statement(m);
	}
	begin_delete(m, &t.all[0]);
	emit_put(m, " IN (SELECT ");
	for (unsigned i = 1; i < t.n; i++) {
		emit_printf(m, "iif(my_keep(%u,", i);
		put_rowid(m, &t.all[i]);
		emit_put(m, "),");
	}
	put_rowid(m, &t.all[0]);
	for (unsigned i = 1; i < t.n; i++)
		emit_put(m, ",NULL)");
	EMIT(m, "$s)", from);
	emit_end_statement(m);
	for (unsigned i = 1; i < t.n; i++) {
		begin_delete(m, &t.all[i]);
		emit_printf(m, " IN (SELECT value FROM json_each(my_kept(%u)))", i);
		emit_end_statement(m);
	}
}

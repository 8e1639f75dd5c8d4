#include "agent/planner/dml/update.h"

#include "agent/planner/access.h"
#include "agent/planner/dml/each_row.h"
#include "agent/planner/dml/enforce.h"
#include "agent/planner/dml/live.h"
#include "agent/planner/dml/returning.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/explanation.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/optimizer/optimizer.h"
#include "agent/planner/optimizer/simplify.h"
#include "agent/planner/query/clustered.h"
#include "agent/planner/query/select.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/rules/rules.h"

static bool is_joined(struct emit *m, const struct ast *x)
{
	const struct ast *from = ast_find(x, AST_FROM);

	/* In a SQLite trigger, an alias, ORDER BY or LIMIT is possible only in a subquery. */
	if (m->stored &&
	    (ast_find(from->first, AST_ALIAS) || ast_find(x, AST_ORDER) || ast_find(x, AST_LIMIT)))
		return true;
	if (from->first->next || from->first->kind != AST_TABLE)
		return true;
	const struct catalog *c = emit_catalog(m, from->first);
	const struct catalog_table *t = c ? catalog_table(c, from->first->text) : NULL;
	return t && view_is_planned(c, t);
}

/* `t` AS `alias` */
static struct slice put_table(struct emit *m, const struct my_table *t, const struct ast *table)
{
	const struct ast *alias = ast_find(table, AST_ALIAS);

	emit_name(m, t->name);
	if (!alias)
		return t->name;
	EMIT(m, " AS $n", alias->text);
	return alias->text;
}

void update_put_guard(struct emit *m, size_t at)
{
	if (!m->guard.n)
		return;
	struct slice condition = emit_take(m, at);
	/* As a subquery, the guard is evaluated once, before SQLite looks for rows. */
	emit_put(m, condition.n ? "(SELECT " : " WHERE (SELECT ");
	emit_slice(m, m->guard);
	emit_put(m, condition.n ? ") AND (" : "");
	EMIT(m, "$s)", condition);
}

/* [WHERE] [ORDER] [LIMIT]. SQLite wants a LIMIT behind an ORDER BY. */
static struct access_scan put_conditions(struct emit *m, const struct ast *x, struct scope *scope)
{
	struct ast *where = ast_find(x, AST_WHERE);
	struct block *block = block_new(m, x, scope);
	struct side_effects effects = block_watch_effects(m);

	explanation_note(m, ast_find(x, AST_FROM), scope);
	scope->clause = CLAUSE_WHERE;
	block_set_from(block, block_table(block, scope->tables, NULL), NULL);
	simplify_condition(m, where);
	struct first first = first_of_change(m, scope, x);
	const struct term *test =
		optimizer_run_change(m, block, first_where(m, scope, &first, where), effects);
	emit_put(m, test ? " WHERE " : "");
	size_t at = m->out->len;
	emit_term(m, test);
	update_put_guard(m, at);
	const struct term *order = sort_change(m, scope, x);
	emit_term(m, order);
	emit_put(m, ast_find(x, AST_ORDER) && !ast_find(x, AST_LIMIT) ? " LIMIT -1" : "");
	return (struct access_scan){
		.scope = scope, .where = test ? TERM(m, " WHERE %", test) : NULL, .order = order};
}

/* For a statement that SQLite runs as the client wrote it. */
static void describe(struct emit *m, const struct ast *x, struct access_scan *scan)
{
	const struct scope_table *t = scan->scope->tables;

	if (!emit_ok(m) || x != m->statement || x->flags & AST_F_IGNORE)
		return;
	scan->from =
		TERM(m, " FROM % AS %", term_name(m, t->stored->table.name), term_name(m, t->name));
	access_describe_scan(m, scan);
}

void update_put_touched(struct emit *m, struct changed *row)
{
	const struct my_table *t = row->table;
	struct changed old;
	bool touches = !t->legacy && (m->stored || rules_fired(m, t, W_UPDATE).any) &&
		       changed_init(m, &old, t, row->scope.name);

	for (uint32_t i = 0; touches && i < t->columns_n; i++) {
		size_t at = m->out->len;
		EMIT(m, "$n.$n", row->scope.name, t->columns[i].name);
		changed_take(m, &old, i, at);
	}
	for (uint32_t i = 0; touches && i < t->columns_n; i++) {
		size_t at = m->out->len;
		if (changed_touch(m, row, old.columns, i))
			changed_take(m, row, i, at);
	}
	changed_put(m, row);
}

static const struct catalog_table *begin(struct emit *m, const struct ast *x)
{
	const struct catalog_table *t = emit_target(m, ast_find(x, AST_FROM)->first);

	if (!t || t->table.is_view) {
		emit_uncovered(m);
		return NULL;
	}
	struct ast *order = clustered_change(m, x, &t->table), *from = ast_find(x, AST_FROM);
	if (order) {
		order->next = from->next;
		from->next = order;
	}
	m->lax = stored_lax(m, x);
	m->d->ids = IDS_NONE;
	m->d->counts = true;
	return t;
}

/* Does it leave all columns that refer to other tables as they are? */
static bool keeps_parents(const struct changed *c)
{
	const struct my_table *t = c->table;

	for (uint32_t i = 0; i < t->foreigns_n; i++)
		for (uint32_t k = 0; k < t->foreigns[i].columns_n; k++)
			if (c->values[t->foreigns[i].columns[k]].p)
				return false;
	return true;
}

/* Computes all new values first, in the order of the rows, and then updates. SQLite's UPDATE
 * ignores that order, on which @n := @n + 1 depends. */
static void update_in_order(struct emit *m, const struct ast *x, const struct catalog_table *t,
			    const struct changed *row, struct scope *scope)
{
	const struct ast *from = ast_find(x, AST_FROM);
	const char *between = "";

	emit_put(m, x->flags & AST_F_IGNORE ? "UPDATE OR IGNORE " : "UPDATE ");
	EMIT(m, "$n SET ", t->table.name);
	for (uint32_t i = 0; i < t->table.columns_n; i++) {
		if (!row->values[i].p)
			continue;
		emit_put(m, between);
		EMIT(m, "$n=` new`.$n", t->table.columns[i].name, t->table.columns[i].name);
		between = ",";
	}
	emit_put(m, " FROM (WITH ` rows` AS MATERIALIZED (SELECT _rowid_ AS ` row`,* FROM ");
	struct slice name = put_table(m, &t->table, from->first);
	scope->tables = scope_of_table(m, t, name);
	put_conditions(m, x, scope);
	emit_put(m, "),` values` AS MATERIALIZED (SELECT ` row`");
	for (uint32_t i = 0; i < t->table.columns_n; i++) {
		if (!row->values[i].p)
			continue;
		EMIT(m, ",$s AS $n", row->values[i], t->table.columns[i].name);
	}
	EMIT(m,
	     " FROM ` rows` AS $n) SELECT * FROM ` values`) AS ` new` WHERE $n._rowid_=` new`.` "
	     "row`",
	     name, t->table.name);
	emit_end_statement(m);
}

/* (SELECT `columns` FROM … ORDER BY …) AS `t`: the rows that the statement changes. */
static struct slice rows_of(struct emit *m, const struct ast *x, const struct catalog_table *t,
			    struct scope *scope, const char *columns)
{
	size_t at = m->out->len;

	emit_printf(m, "(SELECT _rowid_ AS _rowid_%s FROM ", columns);
	struct slice name = put_table(m, &t->table, ast_find(x, AST_FROM)->first);
	scope->tables = scope_of_table(m, t, name);
	m->scope = scope;
	put_conditions(m, x, scope);
	EMIT(m, ") AS $n", name);
	return emit_take(m, at);
}

static bool may_read(const struct catalog *c, const struct ast *x, const struct my_table *table)
{
	const struct catalog_table *t =
		c && x->kind == AST_TABLE ? catalog_table(c, x->text) : NULL;
	bool reads = t && (t->table.is_view || &t->table == table);

	for (x = x->first; x && !reads; x = x->next)
		reads = may_read(c, x, table);
	return reads;
}

/* Could a subquery see the rows that SQLite has changed so far? In WHERE, only one that names the
 * row's table counts, so that "id IN (SELECT …)" stays a single statement. */
static bool sees_changes(struct emit *m, const struct ast *x, const struct changed *row, bool where)
{
	if (ast_is_query(x))
		return may_read(each_row_catalog(m), x, row->table) &&
		       (!where || ast_has_named(x, AST_QUALIFIER, row->scope.name));
	for (x = x->first; x; x = x->next)
		if (x->kind != AST_WITH && sees_changes(m, x, row, where || x->kind == AST_WHERE))
			return true;
	return false;
}

static void assign_row(struct emit *m, const struct ast *x, struct changed *row,
		       const struct scope *scope, bool by_row)
{
	const struct my_table *t = row->table;

	m->scope = scope;
	m->d->info = INFO_FOUND;
	row->nullable = by_row && rules_apply(m, t, W_UPDATE) && rules_fired(m, t, W_UPDATE).any;
	changed_assign(m, row, ast_find(x, AST_SET), by_row);
	if (!(x->flags & AST_F_IGNORE))
		check_changed(m, row);
	if (by_row && spelling_checks(t))
		spelling_row(m, t, row->values, row->scope.name);
	m->d->parents = keeps_parents(row);
}

/* Returns false if the statement is still to be written. */
static bool write_live(struct emit *m, const struct ast *x, const struct catalog_table *t)
{
	const struct ast *set = ast_find(x, AST_SET), *with = ast_find(x, AST_WITH),
			 *alias = ast_find(ast_find(x, AST_FROM)->first, AST_ALIAS);
	bool tests = live_within(ast_find(x, AST_WHERE));
	struct ast *test = NULL;
	struct changed row;
	struct scope scope = {.tables = &row.scope, .clause = CLAUSE_SET};

	/* SQLite's own UPDATE computes each row's values in turn. */
	if ((m->stored && !tests) ||
	    !changed_init(m, &row, &t->table, alias ? alias->text : t->table.name))
		return false;
	if (!each_row_may(m, t, x) || (tests && ast_find(x, AST_LIMIT)) ||
	    (set && sees_changes(m, set, &row, false)) ||
	    (with && sees_changes(m, with, &row, false))) {
		live_refuse(m);
		return false;
	}
	if (set)
		assign_row(m, x, &row, &scope, true);
	const struct ast *rest = live_split_where(m, x, &test);
	if (rest) {
		struct slice from = rows_of(m, rest, t, &scope, "");
		each_row_live(m, x, &row, from, resolve_truth(m, test).term);
	}
	m->scope = NULL;
	return true;
}

static void write_update(struct emit *m, const struct ast *x)
{
	const struct ast *from = ast_find(x, AST_FROM);
	struct changed row;
	struct scope scope = {.tables = &row.scope, .clause = CLAUSE_SET};
	bool live = live_mark(m, x);

	if (is_joined(m, x)) {
		if (live)
			live_refuse(m);
		joined_update(m, x);
		return;
	}
	const struct catalog_table *t = begin(m, x);
	if (!t || (live && write_live(m, x, t)))
		return;
	const struct ast *alias = ast_find(from->first, AST_ALIAS);
	if (!changed_init(m, &row, &t->table, alias ? alias->text : t->table.name))
		return;

	bool may_queue = each_row_may(m, t, x);
	bool counts = ast_find(x, AST_ORDER) && assigned_within(ast_find(x, AST_SET));
	bool in_order = counts && !may_queue, rules = rules_apply(m, &t->table, W_UPDATE);
	struct fired triggers = rules_fired(m, &t->table, W_UPDATE);
	assign_row(m, x, &row, &scope, !in_order);
	if (in_order) {
		update_in_order(m, x, t, &row, &scope);
		m->scope = NULL;
		return;
	}

	uint32_t shifted = m->function_limit ? UINT32_MAX : shift_column(&row, x);
	bool keeps_time = shifted != UINT32_MAX && my_type_moment(t->table.columns[shifted].type);
	/* Triggers would fire for both steps, and see a key that no row ever has. */
	if (keeps_time ? rules
		       : triggers.any || (may_queue && m->c->session->variables->defaults.mysql))
		shifted = UINT32_MAX;
	if (may_queue && (counts || sees_changes(m, x, &row, false) ||
			  (shifted == UINT32_MAX && each_row_updates(m, x, &row)))) {
		each_row_update(m, x, &row, "_rowid_", rows_of(m, x, t, &scope, ",*"));
		m->scope = NULL;
		return;
	}
	if (shifted != UINT32_MAX)
		shift_begin(m, &row, shifted);
	emit_put(m, x->flags & AST_F_IGNORE ? "UPDATE OR IGNORE " : "UPDATE ");
	struct slice name = put_table(m, &t->table, from->first);
	emit_put(m, " SET ");
	if (rules && shifted == UINT32_MAX)
		rules_update(m, &row);
	else
		update_put_touched(m, &row);
	/* Conditions see the row as it was. */
	scope.tables = scope_of_table(m, t, name);
	struct access_scan scan = put_conditions(m, x, &scope);
	m->scope = NULL;
	if (shifted == UINT32_MAX)
		describe(m, x, &scan);
	emit_end_statement(m);
	if (shifted != UINT32_MAX)
		shift_end(m, &row, shifted);
}

static void write_delete(struct emit *m, const struct ast *x)
{
	const struct ast *from = ast_find(x, AST_FROM);
	struct scope scope = {.tables = NULL};
	bool live = live_mark(m, x);

	if (is_joined(m, x) || ast_find(x, AST_TARGETS)) {
		if (live)
			live_refuse(m);
		joined_delete(m, x);
		return;
	}
	const struct catalog_table *t = begin(m, x);
	if (!t || (live && write_live(m, x, t)))
		return;
	if (each_row_may(m, t, x) && each_row_deletes(m, x, &t->table)) {
		each_row_delete(m, x, &t->table, rows_of(m, x, t, &scope, ""));
		m->scope = NULL;
		return;
	}
	emit_put(m, "DELETE FROM ");
	scope.tables = scope_of_table(m, t, put_table(m, &t->table, from->first));
	m->scope = &scope;
	struct access_scan scan = put_conditions(m, x, &scope);
	m->scope = NULL;
	returning_put(m, x, ast_find(x, AST_FROM)->first);
	describe(m, x, &scan);
	emit_end_statement(m);
}

void plan_update(struct emit *m, const struct ast *x)
{
	queries_around(m, x, write_update);
}

void plan_delete(struct emit *m, const struct ast *x)
{
	queries_around(m, x, write_delete);
}

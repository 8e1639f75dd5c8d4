#include "agent/planner/authorize_state.h"

#include "common/sqlite/sql_reads.h"

/* The names that a statement or query gives to those inside it. */
struct enclosing {
	const struct enclosing *outer;
	const struct ast *ctes, *ctes_end;
	const struct ast *from; /* of a query, outside of that clause */
};

void authorize_require_tables(const struct auth_walk *w, const struct ast *x, uint32_t privileges)
{
	for (x = x ? x->first : NULL; x; x = x->next)
		if (x->kind == AST_TABLE)
			authorize_require(w, x, privileges);
		else if (x->kind == AST_JOIN)
			authorize_require_tables(w, x, privileges);
}

/* --- names --- */

static bool is_cte(const struct auth_walk *w, const struct ast *table)
{
	for (const struct enclosing *e = w->enclosing; e && !ast_find(table, AST_QUALIFIER);
	     e = e->outer)
		for (const struct ast *cte = e->ctes; cte != e->ctes_end; cte = cte->next) {
			emit_spend(w->m, 1);
			if (slice_eq_nocase(cte->text, table->text))
				return true;
		}
	return false;
}

static bool is_called(const struct ast *table, struct slice name)
{
	const struct ast *alias = ast_find(table, AST_ALIAS);

	return my_name_eq(alias ? alias->text : table->text, name);
}

/* `in_doubt` is the result if the table's columns are not known. */
static bool has_column(const struct auth_walk *w, const struct ast *table, const struct ast *column,
		       bool in_doubt)
{
	const struct ast *qualifier = ast_find(column, AST_QUALIFIER);

	if (qualifier && !is_called(table, qualifier->text))
		return in_doubt && my_name_eq(table->text, qualifier->text);
	const struct catalog *c = is_cte(w, table) ? NULL : authorize_catalog(w, table);
	const struct catalog_table *t = c ? catalog_table(c, table->text) : NULL;
	if (!t || !t->ours || (qualifier && qualifier->first) || slice_begins(column->text, "_"))
		return in_doubt; /* db.t.a and _rowid have rules of their own */
	return my_table_column(&t->table, column->text) != UINT32_MAX;
}

static bool is_in_from(const struct auth_walk *w, const struct ast *from, const struct ast *column)
{
	for (const struct ast *x = from ? from->first : NULL; x; x = x->next)
		if (x->kind == AST_JOIN ? is_in_from(w, x, column)
					: x->kind == AST_TABLE && has_column(w, x, column, false))
			return true;
	return false;
}

static void require_of_row(const struct auth_walk *w, const struct ast *column, uint32_t privileges)
{
	const struct ast *row = w->row.n ? ast_find(column, AST_QUALIFIER) : NULL;

	if (row && (slice_is(row->text, "NEW") || slice_is(row->text, "OLD"))) {
		struct auth_walk own = *w;
		own.flags |= PERMISSION_OF_DEFINER;
		authorize_require_on(&own, w->row, privileges);
	}
}

static void visit_column(struct auth_walk *w, const struct ast *column)
{
	bool is_local = w->stored; /* it may be a variable, or belong to a subquery */

	require_of_row(w, column,
		       PRIVILEGE_SELECT | (column->flags & AST_F_OUT ? PRIVILEGE_UPDATE : 0u));
	if (!w->target)
		return;
	for (const struct enclosing *e = w->enclosing; e; e = e->outer) {
		if (is_in_from(w, e->from, column))
			return;
		is_local |= e->from != NULL;
	}
	if (!is_local || has_column(w, w->target, column, true)) {
		authorize_require(w, w->target, PRIVILEGE_SELECT);
		w->target = NULL;
	}
}

/* --- changes --- */

static bool is_changed(const struct auth_walk *w, const struct ast *change, const struct ast *table)
{
	const struct ast *list =
		ast_find(change, change->kind == AST_UPDATE ? AST_SET : AST_TARGETS);

	for (const struct ast *x = list ? list->first : NULL; x; x = x->next)
		if (x->kind == AST_ASSIGN
			    ? has_column(w, table, x->first, true)
			    : is_called(table, x->text) || my_name_eq(table->text, x->text))
			return true;
	return !list;
}

static void require_changed(const struct auth_walk *w, const struct ast *change,
			    const struct ast *from, uint32_t privileges)
{
	for (const struct ast *x = from->first; x; x = x->next)
		if (x->kind == AST_JOIN)
			require_changed(w, change, x, privileges);
		else if (x->kind == AST_TABLE && is_changed(w, change, x))
			authorize_require(w, x, privileges);
}

static uint32_t privileges_of(const struct ast *x)
{
	bool replaces = x->kind == AST_LOAD ? x->flags & AST_F_REPLACE : x->word == W_REPLACE;
	uint32_t reads = ast_find(x, AST_RETURNING) ? PRIVILEGE_SELECT : 0;

	if (x->kind == AST_UPDATE || x->kind == AST_DELETE)
		return reads | (x->kind == AST_UPDATE ? PRIVILEGE_UPDATE : PRIVILEGE_DELETE);
	return reads | PRIVILEGE_INSERT | (replaces ? PRIVILEGE_DELETE : 0u) |
	       (ast_find(x, AST_UPSERT) ? PRIVILEGE_UPDATE | PRIVILEGE_SELECT : 0u);
}

static void visit_change(struct auth_walk *w, const struct ast *x)
{
	const struct ast *from = ast_find(x, AST_FROM);
	bool joins =
		from && from->first &&
		(from->first->kind != AST_TABLE || from->first->next || ast_find(x, AST_TARGETS));

	if (joins)
		require_changed(w, x, from, privileges_of(x));
	else
		authorize_require_tables(w, from ? from : x, privileges_of(x));
	w->target = joins || ast_find_query(x) ? NULL : ast_find(from ? from : x, AST_TABLE);
	for (const struct ast *part = x->first; part; part = part->next)
		if (part->kind != AST_TABLE && part->kind != AST_NAMES && part->kind != AST_WITH &&
		    part->kind != AST_TARGETS && part->kind != AST_LIST && (part != from || joins))
			authorize_visit(w, part);
	w->target = NULL;
}

/* --- queries and changes, wherever they are --- */

/* FOR UPDATE OF a, b */
static bool is_locked(const struct ast *lock, const struct ast *table)
{
	const struct ast *of = ast_find(lock, AST_NAMES);

	for (const struct ast *x = of ? of->first : NULL; x; x = x->next)
		if (is_called(table, x->text))
			return true;
	return !of;
}

/* Requires the privileges for a locking clause on the tables of one FROM, but not of its
 * subqueries. After a UNION, the clause applies to the last query. */
static void require_locked(const struct auth_walk *w, const struct ast *lock, const struct ast *x)
{
	const struct ast *last_query = NULL;

	for (const struct ast *part = x->first; part; part = part->next) {
		if (part->kind == AST_FROM || part->kind == AST_JOIN)
			require_locked(w, lock, part);
		else if (part->kind == AST_TABLE && !is_cte(w, part) && is_locked(lock, part))
			authorize_require(w, part,
					  PRIVILEGE_UPDATE | PRIVILEGE_DELETE |
						  PRIVILEGE_LOCK_TABLES);
		else if (x->kind == AST_COMPOUND && ast_is_query(part))
			last_query = part;
		else if (part->kind == AST_BRANCH)
			last_query = ast_find_query(part);
	}
	if (last_query)
		require_locked(w, lock, last_query);
}

/* The permissions of stored objects stay as they were when these were created. */
static void visit_lock(const struct auth_walk *w, const struct ast *query, const struct ast *lock)
{
	const struct ast *whole = w->m->statement;
	struct auth_walk any = *w;

	if (lock->word != W_UPDATE || w->stored || whole->kind == AST_EXPLAIN ||
	    whole->kind == AST_CREATE_VIEW || whole->kind == AST_EVENT)
		return;
	any.flags |= PERMISSION_ANY;
	any.opens = false;
	any.may_warn = true;
	require_locked(&any, lock, query);
}

static void visit_statement(struct auth_walk *w, const struct ast *x)
{
	const struct ast *with = ast_find(x, AST_WITH), *from = ast_find(x, AST_FROM);
	struct enclosing e = {.outer = w->enclosing, .ctes = with ? with->first : NULL};

	w->enclosing = &e;
	for (const struct ast *cte = e.ctes; cte; cte = cte->next) {
		e.ctes_end = with->flags & AST_F_RECURSIVE ? cte->next : cte;
		authorize_visit(w, cte);
	}
	e.ctes_end = NULL;
	if (!ast_is_query(x))
		visit_change(w, x);
	for (const struct ast *part = x->first; part && ast_is_query(x); part = part->next) {
		e.from = part == from ? NULL : from;
		if (part->kind == AST_LOCK)
			visit_lock(w, x, part);
		if (part != with)
			authorize_visit(w, part);
	}
	w->enclosing = e.outer;
}

void authorize_visit(struct auth_walk *w, const struct ast *x)
{
	const struct ast *child = x->first;

	switch (x->kind) {
	case AST_TABLE:
		if (!is_cte(w, x))
			authorize_require(w, x, PRIVILEGE_SELECT);
		return;
	case AST_COLUMN:
		visit_column(w, x);
		return;
	case AST_SELECT:
	case AST_VALUES:
	case AST_TABLE_QUERY:
	case AST_COMPOUND:
	case AST_INSERT:
	case AST_UPDATE:
	case AST_DELETE:
	case AST_LOAD:
		visit_statement(w, x);
		return;
	case AST_ASSIGN: /* its first child is not read */
		if (child)
			require_of_row(w, child, PRIVILEGE_UPDATE);
		child = child ? child->next : NULL;
		break;
	case AST_CALL:
	case AST_INVOKE:
		if (sql_reads_are_hidden(x->text))
			authorize_require_on(w, slice_str(""), PRIVILEGE_SELECT);
		authorize_note_call(w, x);
		break;
	case AST_REFERENCES: { /* earlier releases did not ask for REFERENCES */
		struct auth_walk any = *w;
		any.flags |= PERMISSION_ANY;
		any.opens = false;
		any.database = w->defined_in;
		authorize_require_tables(&any, x,
					 PRIVILEGE_REFERENCES | PRIVILEGE_CREATE | PRIVILEGE_ALTER);
		return;
	}
	default:
		break;
	}
	for (; child && emit_ok(w->m); child = child->next)
		authorize_visit(w, child);
}

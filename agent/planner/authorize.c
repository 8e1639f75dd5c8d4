#include "agent/planner/authorize_state.h"

#include "agent/planner/per_user.h"
#include "agent/planner/planner.h"
#include "common/sql_token.h"

#include <stdio.h>

/* The rows of these tables are used, unlike those of a table that is only described or defined. */
static void visit(struct auth_walk *w, const struct ast *x)
{
	w->opens = true;
	authorize_visit(w, x);
	w->opens = false;
}

/* For the tables that are children of `x`. */
static void require_any(const struct auth_walk *w, const struct ast *x, uint32_t privileges)
{
	struct auth_walk any = *w;

	any.flags = PERMISSION_ANY;
	authorize_require_tables(&any, x, privileges);
}

/* On the table of the trigger that `x` names. */
static void require_for_trigger(const struct auth_walk *w, const struct ast *x, uint32_t privileges)
{
	const struct catalog *c = authorize_catalog(w, x);
	struct slice name = c ? per_user_trigger(w->m, c, x->text, false) : x->text;
	struct auth_walk there = *w;

	there.database = authorize_database(w, x);
	for (uint32_t i = 0; c && i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].name, name))
			authorize_require_on(&there, c->triggers[i].table, privileges);
}

/* SET NEW.a = … */
static bool sets_row(const struct ast *x)
{
	if (x->kind == AST_ASSIGN)
		return x->first && x->first->kind == AST_COLUMN && x->first->first;
	if (x->kind == AST_INSERT || x->kind == AST_UPDATE)
		return false;
	for (x = x->first; x; x = x->next)
		if (sets_row(x))
			return true;
	return false;
}

static void create_trigger(const struct auth_walk *outer, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE);
	struct auth_walk w = *outer;

	w.database = authorize_database(&w, x);
	w.database = authorize_database(&w, table);
	if (x->flags & AST_F_OR_REPLACE)
		require_for_trigger(&w, x, PRIVILEGE_TRIGGER);
	authorize_require(&w, table,
			  PRIVILEGE_TRIGGER | PRIVILEGE_SELECT |
				  (sets_row(x) ? PRIVILEGE_UPDATE : 0u));
	w.row = table->text;
	w.stored = w.a->calls_stored = w.a->in_trigger = true;
	visit(&w, x);
}

static void create_table(struct auth_walk *w, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE);
	bool fills =
		ast_has(x, AST_SELECT) || ast_has(x, AST_VALUES) || ast_has(x, AST_TABLE_QUERY);

	w->defined_in = authorize_database(w, table);
	if (x->flags & AST_F_TEMPORARY)
		authorize_require(w, table, PRIVILEGE_TEMPORARY);
	else
		authorize_require(w, table,
				  PRIVILEGE_CREATE | (fills ? PRIVILEGE_INSERT : 0u) |
					  (x->flags & AST_F_OR_REPLACE ? PRIVILEGE_DROP : 0u));
	for (const struct ast *part = x->first; part; part = part->next)
		if (part != table)
			visit(w, part);
}

static void rename_table(struct auth_walk *w, const struct ast *from, const struct ast *to)
{
	authorize_require(w, from, PRIVILEGE_ALTER | PRIVILEGE_DROP);
	authorize_require(w, to, PRIVILEGE_CREATE | PRIVILEGE_INSERT);
}

static void alter_table(struct auth_walk *w, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE);

	w->defined_in = authorize_database(w, table);
	authorize_require(w, table, PRIVILEGE_ALTER);
	for (const struct ast *part = x->first; part; part = part->next) {
		if (part->kind == AST_RENAME && ast_find(part, AST_TABLE))
			rename_table(w, table, ast_find(part, AST_TABLE));
		else if (part != table)
			visit(w, part);
	}
}

static void drop_objects(struct auth_walk *w, const struct ast *x)
{
	bool routine = x->word == W_PROCEDURE || x->word == W_FUNCTION;

	/* If only a newer schema has the trigger, the statement is planned again. */
	if (x->word == W_TRIGGER) {
		require_for_trigger(w, x->first, PRIVILEGE_TRIGGER);
		return;
	}
	/* The service checks CREATE and DROP NAMESPACE, and DROP TEMPORARY finds no other table. */
	if (x->word != W_DATABASE && !(x->flags & AST_F_TEMPORARY))
		for (const struct ast *object = x->first; object; object = object->next)
			authorize_require(w, object,
					  routine	       ? PRIVILEGE_ALTER_ROUTINE
					  : x->word == W_EVENT ? PRIVILEGE_EVENT
							       : PRIVILEGE_DROP);
}

/* false: the statement changes no definition. */
static bool define(struct auth_walk *w, const struct ast *x)
{
	bool replaces = x->flags & (AST_F_OR_REPLACE | AST_F_ALTER);

	switch (x->kind) {
	case AST_CREATE_TABLE:
		create_table(w, x);
		break;
	case AST_ALTER_TABLE:
		alter_table(w, x);
		break;
	case AST_CREATE_INDEX:
	case AST_DROP_INDEX:
		authorize_require_tables(w, x, PRIVILEGE_INDEX);
		break;
	case AST_CREATE_VIEW:
		authorize_require_tables(w, x,
					 PRIVILEGE_CREATE_VIEW | (replaces ? PRIVILEGE_DROP : 0u));
		for (const struct ast *part = x->first; part; part = part->next)
			if (part->kind != AST_TABLE)
				visit(w, part);
		break;
	case AST_CREATE_TRIGGER:
		create_trigger(w, x);
		break;
	case AST_CREATE_ROUTINE:
		authorize_require(
			w, x, PRIVILEGE_CREATE_ROUTINE | (replaces ? PRIVILEGE_ALTER_ROUTINE : 0u));
		break;
	case AST_EVENT:
		authorize_require(w, x, PRIVILEGE_EVENT);
		visit(w, x);
		break;
	case AST_DROP_OBJECTS:
		drop_objects(w, x);
		break;
	case AST_RENAME_TABLES:
		for (const struct ast *t = x->first; t && t->next; t = t->next->next)
			rename_table(w, t, t->next);
		break;
	case AST_TRUNCATE:
		authorize_require_tables(w, x, PRIVILEGE_DROP);
		break;
	case AST_ALTER_DATABASE:
		w->database = x->text.n ? x->text : w->database;
		authorize_require_on(w, slice_str(""), PRIVILEGE_ALTER);
		break;
	default:
		return x->kind == AST_CREATE_DATABASE;
	}
	return true;
}

static void describe(const struct auth_walk *w, const struct ast *x)
{
	bool compat = w->m->c->session->variables->defaults.compat;

	require_any(
		w, x,
		PRIVILEGE_SELECT |
			(compat ? PRIVILEGE_INSERT | PRIVILEGE_UPDATE | PRIVILEGE_REFERENCES : 0u));
}

static void show_table(const struct auth_walk *w, const struct ast *x, const struct ast *object)
{
	struct auth_walk of_view = *w;

	require_any(w, x, PRIVILEGES_ALL);
	const struct catalog *c = object ? authorize_catalog(w, object) : NULL;
	const struct catalog_table *t = c ? catalog_table(c, object->text) : NULL;
	of_view.may_warn = true;
	if (t && t->table.is_view)
		authorize_require(&of_view, object, PRIVILEGE_SHOW_VIEW);
}

/* Any privilege on the database shows all its definitions, except those of views. */
static void show_definition(const struct auth_walk *w, const struct ast *x, enum word what)
{
	const struct ast *object = ast_find(x, AST_TABLE);
	struct auth_walk any = *w;

	any.flags = PERMISSION_ANY;
	any.database = authorize_database(w, object);
	if (what == W_VIEW)
		authorize_require(w, object, PRIVILEGE_SHOW_VIEW | PRIVILEGE_SELECT);
	else if (what == W_TABLE)
		show_table(w, x, object);
	else if (what == W_TRIGGER && object)
		require_for_trigger(&any, object, PRIVILEGES_ALL);
	else if (what != W_DATABASE && object)
		authorize_require_on(&any, slice_str(""), PRIVILEGES_ALL);
}

static void show(struct auth_walk *w, const struct ast *x)
{
	const struct ast *unit = ast_find(x, AST_UNIT), *where = ast_find(x, AST_WHERE),
			 *like = ast_find(x, AST_LIKE);

	if (x->word == W_CREATE && unit)
		show_definition(w, x, (enum word)unit->word);
	if (x->word == W_COLUMNS)
		describe(w, x);
	if (x->word == W_KEY)
		require_any(w, x, PRIVILEGES_ALL);
	if (where)
		visit(w, where);
	if (like)
		visit(w, like);
}

/* RELOAD cannot be granted. The account of a dump needs this for FLUSH TABLES WITH READ LOCK. */
static void flush(struct emit *m)
{
	if (plan_denied(m->c->session, "*") & PRIVILEGE_LOCK_TABLES)
		emit_reject(m, 1227, "42000",
			    "Access denied; you need (at least one of) the RELOAD privilege(s) for "
			    "this operation; in drover, grant LOCK TABLES ON *.*");
}

static bool statement(struct auth_walk *w, const struct ast *x)
{
	switch (x->kind) {
	case AST_INSERT:
	case AST_UPDATE:
	case AST_DELETE:
	case AST_LOAD:
		visit(w, x);
		return true;
	case AST_SELECT:
	case AST_VALUES:
	case AST_TABLE_QUERY:
	case AST_COMPOUND:
	case AST_SET:
	case AST_DO:
	case AST_EXPLAIN:
		visit(w, x);
		w->m->d->checked = true;
		return w->a->exempt;
	case AST_MAINTAIN:
		require_any(w, x, PRIVILEGES_ALL);
		return x->word == W_CHECK;
	case AST_INVOKE:
		authorize_require(w, x, PRIVILEGE_EXECUTE);
		return false;
	case AST_LOCK_TABLES:
		authorize_require_tables(w, x, PRIVILEGE_LOCK_TABLES | PRIVILEGE_SELECT);
		return true;
	case AST_SHOW:
		show(w, x);
		w->m->d->checked = true;
		return true;
	case AST_OTHER:
		if (x->word == W_FLUSH)
			flush(w->m);
		return false;
	case AST_DESCRIBE:
		describe(w, x);
		return true;
	default:
		return define(w, x);
	}
}

void authorize_statement(struct emit *m, const struct ast *x)
{
	struct auth_walk w = {.m = m,
			      .a = emit_memory(m, sizeof *w.a),
			      .database = slice_str(m->c->session->database)};

	if (!w.a)
		return;
	w.a->last = &w.a->first;
	m->authorization = w.a;
	m->d->authorized = statement(&w, x);
}

static bool reveals_views(struct slice sql)
{
	size_t at = 0;

	if (token_is_word(token_peek(sql, 0), "EXPLAIN"))
		return true;
	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_is_name(t, true, slice_str("sqlite_schema")) ||
		    token_is_name(t, true, slice_str("sqlite_master")))
			return true;
	return false;
}

int authorize_fallback(struct plan *d, const struct plan_context *c, struct err *e)
{
	const struct plan_session *s = c->session;
	struct emit m = {.c = c, .d = d, .out = &d->sql, .memory = &d->memory, .e = e};
	char database[SQL_NAMESPACE_MAX];
	bool reveals = false;

	for (unsigned i = 0; i < d->statements_n; i++)
		reveals |= reveals_views(plan_statement(d, i));
	if (!reveals)
		return 1;
	d->uncacheable = true;
	snprintf(database, sizeof database, "%s",
		 d->database[0]	  ? d->database
		 : s->database[0] ? s->database
				  : "main");
	uint32_t held = plan_privileges(s, database, slice_str(""));
	if (!held || held & PRIVILEGE_SHOW_VIEW) /* with no privileges, the store refuses it */
		return 1;
	const struct catalog *all = c->catalog(c->ctx, database);
	if (!all) {
		plan_clear(d);
		snprintf(d->database, sizeof d->database, "%s", database);
		return PLAN_WAITS;
	}
	for (uint32_t i = 0; i < all->tables_n; i++) {
		const struct catalog_table *t = &all->tables[i];
		if (!t->table.is_view ||
		    plan_privileges(s, database, t->table.name) & PRIVILEGE_SHOW_VIEW)
			continue;
		emit_reject(
			&m, 1142, "42000",
			"SHOW VIEW command denied: sqlite_schema and SQLite's EXPLAIN reveal the "
			"views of '%s'; use information_schema",
			database);
		break;
	}
	return m.rc ? m.rc : 1;
}

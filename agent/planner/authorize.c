#include "agent/planner/authorize.h"

#include "common/mysql/temporary.h"
#include "common/proto/privileges.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define NAME_ARGS(s) (int)((s).n < 64 ? (s).n : 64), (const char *)((s).n ? (s).p : (void *)"")
#define OF_ROWS (PRIVILEGE_SELECT | PRIVILEGE_INSERT | PRIVILEGE_UPDATE | PRIVILEGE_DELETE)

struct walk {
	struct emit *m;
	const char *database; /* of names without one */
	/* The table whose columns an expression reads; NULL: it cannot name any. */
	const struct ast *target;
	uint32_t only; /* other privileges are not required */
	bool query;    /* the store decides whether SELECT is needed */
	bool exempt;   /* it names a table that needs no privileges */
	bool searches; /* it may read a table that it does not name as one */
};

static void refuse(struct emit *m, const char *database, const struct ast *x, uint32_t missing)
{
	const char *user = m->c->session->user, *at = strrchr(user, '@');
	int name_n = (int)(at ? (size_t)(at - user) : strlen(user));
	const char *host = at ? at + 1 : "%";
	struct buf names;

	buf_init(&names, ERR_TEXT_MAX);
	privileges_print(missing, ", ", &names);
	if (missing & (PRIVILEGE_EXECUTE | PRIVILEGE_ALTER_ROUTINE))
		emit_fail(m, 1370, "42000",
			  "%s command denied to user '%.*s'@'%s' for routine '%s.%.*s'",
			  buf_str(&names), name_n, user, host, database, NAME_ARGS(x->text));
	else if (x->kind != AST_TABLE || missing & (PRIVILEGE_TEMPORARY | PRIVILEGE_LOCK_TABLES))
		emit_fail(m, x->kind == AST_CREATE_TRIGGER ? 1142 : 1044, "42000",
			  "Access denied for user '%.*s'@'%s' to database '%s': %s is needed%s",
			  name_n, user, host, database, buf_str(&names),
			  missing & PRIVILEGE_LOCK_TABLES ? ". For a dump, use --single-transaction"
							  : "");
	else
		emit_fail(m, 1142, "42000",
			  "%s command denied to user '%.*s'@'%s' for table `%s`.`%.*s`",
			  buf_str(&names), name_n, user, host, database, NAME_ARGS(x->text));
	buf_done(&names);
}

static void require_in(struct walk *w, const char *database, const struct ast *x, uint32_t needs)
{
	const struct plan_session *s = w->m->c->session;
	struct plan *d = w->m->d;

	needs &= w->only;
	if (!needs || !emit_ok(w->m))
		return;
	/* A name without any database is left to authorize_planned(). */
	uint32_t missing = database[0] ? needs & plan_denied(s, database) : 0;
	if (missing)
		refuse(w->m, database, x, missing);
	/* A plan is cached only if all its needs are in one database. */
	d->uncacheable |= d->needs && strcasecmp(d->needs_in, database) != 0;
	d->needs |= needs;
	*stpncpy(d->needs_in, database, sizeof d->needs_in - 1) = 0;
}

/* `x` names a table, trigger or routine, perhaps with its database. */
static void require(struct walk *w, const struct ast *x, uint32_t needs)
{
	const struct ast *qualifier = x ? ast_find(x, AST_QUALIFIER) : NULL;
	char named[SQL_NAMESPACE_MAX];
	const char *database = qualifier ? named : w->database;

	if (!x)
		return;
	if (qualifier)
		snprintf(named, sizeof named, "%.*s", NAME_ARGS(qualifier->text));
	bool lists = needs == PRIVILEGE_SELECT && strcasecmp(database, "information_schema") == 0;
	if (x->kind == AST_TABLE && needs != PRIVILEGE_TEMPORARY &&
	    (lists || temporary_is(x->text)))
		w->exempt = true;
	else if (needs != PRIVILEGE_SELECT || !w->query)
		require_in(w, database, x, needs);
}

/* For the tables that are children of `x`, also through joins. Returns one of them, an ordinary one
 * if there is any. */
static const struct ast *require_tables(struct walk *w, const struct ast *x, uint32_t needs)
{
	const struct ast *found = NULL;

	for (x = x ? x->first : NULL; x; x = x->next) {
		const struct ast *table = x->kind == AST_TABLE ? x : NULL;
		if (table)
			require(w, table, needs);
		else if (x->kind == AST_JOIN)
			table = require_tables(w, x, needs);
		if (table && (!found || temporary_is(found->text)))
			found = table;
	}
	return found;
}

static void visit(struct walk *w, const struct ast *x);

static void visit_children(struct walk *w, const struct ast *x)
{
	for (x = x->first; x; x = x->next)
		visit(w, x);
}

static void visit_change(struct walk *w, const struct ast *x)
{
	const struct ast *from = ast_find(x, AST_FROM), *outer = w->target;
	uint32_t needs = x->kind == AST_UPDATE ? PRIVILEGE_UPDATE : PRIVILEGE_DELETE;

	if (x->kind == AST_INSERT || x->kind == AST_LOAD) {
		bool replaces =
			x->kind == AST_LOAD ? x->flags & AST_F_REPLACE : x->word == W_REPLACE;
		needs = PRIVILEGE_INSERT | (replaces ? PRIVILEGE_DELETE : 0u) |
			(ast_find(x, AST_UPSERT) ? PRIVILEGE_UPDATE | PRIVILEGE_SELECT : 0u);
	}
	bool joins = from && from->first && (from->first->kind != AST_TABLE || from->first->next);
	if (joins || ast_find(x, AST_TARGETS) || ast_find(x, AST_RETURNING))
		needs |= PRIVILEGE_SELECT;
	w->target = require_tables(w, from ? from : x, needs);
	for (const struct ast *part = x->first; part; part = part->next)
		if (part->kind != AST_TABLE && part->kind != AST_NAMES &&
		    part->kind != AST_TARGETS && part->kind != AST_LIST && (part != from || joins))
			visit(w, part);
	w->target = outer;
}

/* Queries and changes, wherever they are. */
static void visit(struct walk *w, const struct ast *x)
{
	switch (x->kind) {
	case AST_TABLE:
		require(w, x, PRIVILEGE_SELECT);
		return;
	case AST_COLUMN:
		require(w, w->target, PRIVILEGE_SELECT);
		return;
	case AST_INSERT:
	case AST_UPDATE:
	case AST_DELETE:
	case AST_LOAD:
		visit_change(w, x);
		return;
	case AST_ASSIGN: /* its first child is not read */
		for (x = x->first ? x->first->next : NULL; x; x = x->next)
			visit(w, x);
		return;
	case AST_CALL: /* these search the table that an argument names */
		if (x->text.n >= 11 && strncasecmp((const char *)x->text.p, "my_spelling", 11) == 0)
			w->searches = true;
		break;
	case AST_REFERENCES:
		return;
	default:
		break;
	}
	visit_children(w, x);
}

/* Whether the tree has a node of this kind. */
static bool contains(const struct ast *x, enum ast_kind kind)
{
	for (x = x->first; x; x = x->next)
		if (x->kind == kind || contains(x, kind))
			return true;
	return false;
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

static void create_trigger(struct walk *w, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE);
	const struct ast *qualifier = table ? ast_find(table, AST_QUALIFIER) : NULL;
	char database[SQL_NAMESPACE_MAX];
	const char *own = w->database;

	if (qualifier || (qualifier = ast_find(x, AST_QUALIFIER))) {
		snprintf(database, sizeof database, "%.*s", NAME_ARGS(qualifier->text));
		w->database = database;
	}
	require(w, table,
		PRIVILEGE_TRIGGER | PRIVILEGE_SELECT | (sets_row(x) ? PRIVILEGE_UPDATE : 0u) |
			(contains(x, AST_INVOKE) ? PRIVILEGE_EXECUTE | OF_ROWS : 0u));
	visit_children(w, x);
	w->database = own;
}

static void create_table(struct walk *w, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE);
	bool fills =
		contains(x, AST_SELECT) || contains(x, AST_VALUES) || contains(x, AST_TABLE_QUERY);

	if (x->flags & AST_F_TEMPORARY)
		require(w, table, PRIVILEGE_TEMPORARY);
	else
		require(w, table,
			PRIVILEGE_CREATE | (fills ? PRIVILEGE_INSERT : 0u) |
				(x->flags & AST_F_OR_REPLACE ? PRIVILEGE_DROP : 0u));
	for (const struct ast *part = x->first; part; part = part->next)
		if (part != table)
			visit(w, part);
}

static void rename_table(struct walk *w, const struct ast *from, const struct ast *to)
{
	require(w, from, PRIVILEGE_ALTER | PRIVILEGE_DROP);
	require(w, to, PRIVILEGE_CREATE | PRIVILEGE_INSERT);
}

static void alter_table(struct walk *w, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE);

	require(w, table, PRIVILEGE_ALTER);
	for (const struct ast *part = x->first; part; part = part->next) {
		if (part->kind == AST_RENAME && ast_find(part, AST_TABLE))
			rename_table(w, table, ast_find(part, AST_TABLE));
		else if (part != table)
			visit(w, part);
	}
}

static void drop_objects(struct walk *w, const struct ast *x)
{
	bool routine = x->word == W_PROCEDURE || x->word == W_FUNCTION;

	/* The service checks CREATE and DROP NAMESPACE, and DROP TEMPORARY finds no other table. */
	if (x->word != W_DATABASE && !(x->flags & AST_F_TEMPORARY))
		for (const struct ast *object = x->first; object; object = object->next)
			require(w, object,
				routine		       ? PRIVILEGE_ALTER_ROUTINE
				: x->word == W_TRIGGER ? PRIVILEGE_TRIGGER
						       : PRIVILEGE_DROP);
}

/* false: the statement changes no definition. */
static bool define(struct walk *w, const struct ast *x)
{
	bool replaces = x->flags & AST_F_OR_REPLACE;
	char database[SQL_NAMESPACE_MAX];

	switch (x->kind) {
	case AST_CREATE_TABLE:
		create_table(w, x);
		break;
	case AST_ALTER_TABLE:
		alter_table(w, x);
		break;
	case AST_CREATE_INDEX:
	case AST_DROP_INDEX:
		require_tables(w, x, PRIVILEGE_INDEX);
		break;
	case AST_CREATE_VIEW:
		require_tables(w, x,
			       PRIVILEGE_CREATE_VIEW |
				       (replaces || x->flags & AST_F_ALTER ? PRIVILEGE_DROP : 0u));
		for (const struct ast *part = x->first; part; part = part->next)
			if (part->kind != AST_TABLE)
				visit(w, part);
		break;
	case AST_CREATE_TRIGGER:
		create_trigger(w, x);
		break;
	case AST_CREATE_ROUTINE:
		require(w, x, PRIVILEGE_CREATE_ROUTINE | (replaces ? PRIVILEGE_ALTER_ROUTINE : 0u));
		break;
	case AST_DROP_OBJECTS:
		drop_objects(w, x);
		break;
	case AST_RENAME_TABLES:
		for (const struct ast *t = x->first; t && t->next; t = t->next->next)
			rename_table(w, t, t->next);
		break;
	case AST_TRUNCATE:
		require_tables(w, x, PRIVILEGE_DROP);
		break;
	case AST_ALTER_DATABASE:
		snprintf(database, sizeof database, "%.*s", NAME_ARGS(x->text));
		require_in(w, database[0] ? database : w->database, x, PRIVILEGE_ALTER);
		break;
	default:
		return x->kind == AST_CREATE_DATABASE;
	}
	return true;
}

static bool query(struct walk *w, const struct ast *x)
{
	w->query = true;
	visit(w, x);
	if (!w->exempt)
		return false;
	/* The store would ask for SELECT because of the exempt table. */
	w->query = false;
	visit(w, x);
	return true;
}

static void show(struct walk *w, const struct ast *x)
{
	const struct ast *unit = ast_find(x, AST_UNIT), *where = ast_find(x, AST_WHERE),
			 *like = ast_find(x, AST_LIKE);

	if (x->word == W_CREATE && unit && unit->word == W_VIEW)
		require_tables(w, x, PRIVILEGE_SHOW_VIEW | PRIVILEGE_SELECT);
	if (x->word == W_COLUMNS)
		require_tables(w, x, PRIVILEGE_SELECT);
	if (where)
		visit(w, where);
	if (like)
		visit(w, like);
}

static bool statement(struct walk *w, const struct ast *x)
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
		return query(w, x);
	case AST_INVOKE:
		require(w, x, PRIVILEGE_EXECUTE);
		return false;
	case AST_LOCK_TABLES:
		require_tables(w, x, PRIVILEGE_LOCK_TABLES | PRIVILEGE_SELECT);
		return true;
	case AST_SHOW:
		show(w, x);
		return true;
	case AST_DESCRIBE:
		require_tables(w, x, PRIVILEGE_SELECT);
		return true;
	default:
		return define(w, x);
	}
}

bool authorize_statement(struct emit *m, const struct ast *x)
{
	struct walk w = {.m = m, .database = m->c->session->database, .only = PRIVILEGES_ALL};

	return statement(&w, x) && !w.searches;
}

void authorize_planned(struct emit *m, const struct ast *x)
{
	struct walk w = {.m = m, .only = PRIVILEGES_ALL & ~(uint32_t)PRIVILEGE_EXECUTE};
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;

	if (m->d->kind == PLAN_SESSION || (!database[0] && m->d->needs_database))
		return;
	require_in(&w, database[0] ? database : "main", x, m->d->needs);
}

void authorize_function(struct emit *m, const char *database, const struct ast *create)
{
	struct walk w = {.m = m, .database = database, .only = PRIVILEGES_ALL};

	require_in(&w, database, create, PRIVILEGE_EXECUTE);
	/* Its body may become part of the statement. Changes are statements of their own, unless a
	 * trigger calls it. */
	if (m->statement && m->statement->kind != AST_CREATE_TRIGGER)
		w.only = PRIVILEGE_SELECT;
	visit_children(&w, create);
	if (w.searches)
		require_in(&w, database, create, PRIVILEGE_SELECT);
}

#include "agent/planner/temporary.h"

#include "agent/planner/expr/scope.h"
#include "common/proto/user_shard.h"

#include <stdio.h>
#include <strings.h>

/* The queries of WITH, whose names hide tables. */
struct cte_name {
	const struct cte_name *before;
	struct slice name;
};

static const char *database_of(struct emit *m, const struct ast *table, char *ret_name)
{
	const struct ast *database = ast_find(table, AST_QUALIFIER);

	if (!database)
		return m->c->session->database;
	slice_copy(database->text, ret_name, SQL_NAMESPACE_MAX);
	return ret_name;
}

/* The temporary table of this name. NULL: there is none, or the list must be reloaded first. */
static const struct catalog_table *find(struct emit *m, const struct ast *table)
{
	char name[SQL_NAMESPACE_MAX];
	const char *database = database_of(m, table, name);
	const struct temporary_database *in = temporaries_in(m->c->temporaries, database);

	if (in && in->stale && !m->waits) {
		snprintf(m->d->database, sizeof m->d->database, "%s", database);
		m->waits = true;
	}
	return m->waits ? NULL : temporaries_find(in, table->text);
}

/* --- LOCK TABLES --- */

static void check_locked(struct emit *m, const struct ast *table, bool writes)
{
	const struct ast *alias = ast_find(table, AST_ALIAS);
	struct slice called = alias ? alias->text : table->text;
	char name[SQL_NAMESPACE_MAX];

	if (!m->confined || temporary_is(table->text) ||
	    strcasecmp(database_of(m, table, name), "information_schema") == 0)
		return;
	bool here =
		user_shard_within(slice_str(m->c->locked->database), database_of(m, table, name)) ||
		strcasecmp(database_of(m, table, name), m->c->locked->database) == 0;
	char as = here ? locked_as(m->c->locked, called) : 0;
	if (!as)
		emit_fail(m, 1100, "HY000", "Table '%.*s' was not locked with LOCK TABLES",
			  (int)called.n, (const char *)called.p);
	else if (writes && as == 'r')
		emit_fail(m, 1099, "HY000",
			  "Table '%.*s' was locked with a READ lock and can't be updated",
			  (int)called.n, (const char *)called.p);
}

/* --- names --- */

static void use(struct emit *m, struct ast *table, struct slice stored)
{
	table->text = stored;
	if (m->d->temporary < TEMPORARY_USED)
		m->d->temporary = TEMPORARY_USED;
}

static bool resolve(struct emit *m, struct ast *table)
{
	const struct catalog_table *t = find(m, table);

	if (!t && !temporary_is(table->text))
		return false;
	use(m, table, t ? t->table.name : table->text);
	return true;
}

/* A name that no table has yet. */
static void invent(struct emit *m, struct ast *table)
{
	const struct temporaries *t = m->c->temporaries;
	struct buf name;

	buf_init(&name, 1024);
	buf_printf(&name, "%s%06x_%.*s", t->prefix, t->made_n & 0xffffff, (int)table->text.n,
		   (const char *)table->text.p);
	use(m, table, emit_keep(m, buf_slice(&name)));
	buf_done(&name);
}

/* --- queries --- */

static bool is_known(const struct cte_name *k, const struct ast *table)
{
	if (ast_find(table, AST_QUALIFIER))
		return false;
	while (k && !slice_eq_nocase(k->name, table->text))
		k = k->before;
	return k != NULL;
}

static void walk(struct emit *m, struct ast *x, const struct cte_name *known);

static void walk_all(struct emit *m, struct ast *first, const struct cte_name *known)
{
	for (; first; first = first->next)
		walk(m, first, known);
}

/* Walks the CTEs from `cte` on and then `rest`, each with the earlier CTEs' names in scope. */
static void walk_with(struct emit *m, struct ast *cte, bool recursive, struct ast *rest,
		      const struct cte_name *known)
{
	if (!cte) {
		walk_all(m, rest, known);
		return;
	}
	const struct cte_name k = {.before = known, .name = cte->text};
	walk_all(m, cte->first, recursive ? &k : known);
	walk_with(m, cte->next, recursive, rest, &k);
}

/* DELETE a FROM t AS a: the names are those in FROM. */
static bool is_alias(const struct ast *x, struct slice name)
{
	const struct ast *alias =
		x->kind == AST_TABLE || x->kind == AST_DERIVED ? ast_find(x, AST_ALIAS) : NULL;

	if (alias && slice_eq_nocase(alias->text, name))
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (is_alias(child, name))
			return true;
	return false;
}

static void walk(struct emit *m, struct ast *x, const struct cte_name *known)
{
	if (x->kind == AST_TABLE) {
		if (!is_known(known, x) && !resolve(m, x))
			check_locked(m, x, false);
	} else if (x->first && x->first->kind == AST_WITH) {
		walk_with(m, x->first->first, x->first->flags & AST_F_RECURSIVE, x->first->next,
			  known);
	} else if (x->kind == AST_DELETE && ast_find(x, AST_TARGETS)) {
		for (struct ast *t = ast_find(x, AST_TARGETS)->first; t; t = t->next)
			if (!is_alias(ast_find(x, AST_FROM), t->text))
				resolve(m, t);
		walk_all(m, ast_find(x, AST_FROM), known);
	} else {
		walk_all(m, x->first, known);
	}
}

/* --- definitions --- */

static void create_table(struct emit *m, struct ast *x)
{
	struct ast *name = ast_find(x, AST_TABLE);

	walk_all(m, name->next, NULL);
	if (!(x->flags & AST_F_TEMPORARY)) {
		check_locked(m, name, true);
		return;
	}
	if (ast_find(x, AST_FOREIGN))
		emit_fail(m, 1005, "HY000",
			  "Can't create table `%s`.`%.*s` (errno: 150 \"Foreign key constraint is "
			  "incorrectly formed\")",
			  m->c->session->database, (int)name->text.n, (const char *)name->text.p);
	if (x->flags & AST_F_OR_REPLACE || !resolve(m, name))
		invent(m, name);
	x->flags &= ~(uint32_t)AST_F_OR_REPLACE;
	m->d->temporary = TEMPORARY_MADE;
}

/* DROP TEMPORARY does not see other tables. */
static void drop_tables(struct emit *m, struct ast *x)
{
	bool all = true;

	for (struct ast *t = x->first; t; t = t->next) {
		bool found = resolve(m, t);
		if (!found && x->flags & AST_F_TEMPORARY)
			invent(m, t);
		else if (!found)
			check_locked(m, t, true);
		all &= found;
	}
	if (x->flags & AST_F_TEMPORARY)
		m->d->temporary = TEMPORARY_MADE;
	else if (all)
		m->d->temporary = TEMPORARY_CHANGED;
}

/* The new name is one of the session's, too. */
static void rename_table(struct emit *m, struct ast *from, struct ast *to)
{
	if (!temporary_is(from->text) && !resolve(m, from))
		return;
	m->d->temporary = TEMPORARY_CHANGED;
	if (find(m, to))
		emit_fail(m, 1050, "42S01", "Table '%.*s' already exists", (int)to->text.n,
			  (const char *)to->text.p);
	else
		invent(m, to);
}

static void alter_table(struct emit *m, struct ast *x)
{
	struct ast *table = ast_find(x, AST_TABLE);

	if (!resolve(m, table)) {
		check_locked(m, table, true);
		return;
	}
	m->d->temporary = TEMPORARY_CHANGED;
	for (struct ast *change = x->first; change; change = change->next)
		if (change->kind == AST_RENAME && change->word == W_TABLE)
			rename_table(m, table, change->first);
}

/* The first temporary table in a list of trees. */
static struct ast *first(struct ast *x)
{
	struct ast *found = NULL;

	for (; x && !found; x = x->next)
		found = x->kind == AST_TABLE && temporary_is(x->text) ? x : first(x->first);
	return found;
}

static void refuse(struct emit *m, struct ast *x)
{
	struct ast *table = ast_find(x, AST_TABLE);
	struct slice name = table->text;

	if (x->kind == AST_CREATE_TRIGGER && resolve(m, table))
		emit_fail(m, 1361, "HY000",
			  "Trigger's '%.*s' is a view, temporary table or sequence", (int)name.n,
			  (const char *)name.p);
	if (x->kind == AST_CREATE_TRIGGER)
		return;
	walk_all(m, table->next, NULL);
	if ((table = first(table)))
		emit_fail(m, 1352, "HY000", "View's SELECT refers to a temporary table '%.*s'",
			  (int)table->text.n, (const char *)table->text.p);
}

/* The table that the statement writes to; NULL: none, or several. */
static const struct ast *target_of(const struct ast *x)
{
	const struct ast *from = ast_find(x, AST_FROM);
	const struct ast *table = from ? from->first : ast_find(x, AST_TABLE);

	if (x->kind != AST_INSERT && x->kind != AST_UPDATE && x->kind != AST_DELETE &&
	    x->kind != AST_TRUNCATE)
		return NULL;
	return table && table->kind == AST_TABLE && !(from && table->next) ? table : NULL;
}

void temporary_resolve(struct emit *m, struct ast *x)
{
	bool looks = x->kind == AST_SHOW || x->kind == AST_DESCRIBE || x->kind == AST_LOCK_TABLES;
	const struct ast *target;

	m->confined = m->c->locked && m->c->locked->database[0] && !looks;
	if (!m->c->temporaries ||
	    (!temporaries_any(m->c->temporaries) && !m->confined && !(x->flags & AST_F_TEMPORARY)))
		return;
	switch (x->kind) {
	case AST_CREATE_TABLE:
		create_table(m, x);
		break;
	case AST_DROP_OBJECTS:
		if (x->word == W_TABLE)
			drop_tables(m, x);
		break;
	case AST_ALTER_TABLE:
	case AST_CREATE_INDEX:
	case AST_DROP_INDEX:
		alter_table(m, x);
		break;
	case AST_RENAME_TABLES:
		for (struct ast *t = x->first; t && t->next; t = t->next->next)
			rename_table(m, t, t->next);
		break;
	case AST_CREATE_VIEW:
	case AST_CREATE_TRIGGER:
		refuse(m, x);
		break;
	default:
		walk(m, x, NULL);
		target = target_of(x);
		if (target && temporary_is(target->text))
			m->d->temporary = TEMPORARY_CHANGED;
		else if (target)
			check_locked(m, target, true);
		break;
	}
}

void temporary_resolve_body(struct emit *m, struct ast *routine)
{
	bool confined = m->confined;

	m->confined = false;
	if (temporaries_any(m->c->temporaries))
		walk(m, routine, NULL);
	m->confined = confined;
}

bool temporary_is_named(const struct temporaries *t, struct slice sql)
{
	struct lexer l = lexer_of(sql, false);
	char name[64 * 4 + 1];
	struct lexeme token;

	while ((token = lexer_next(&l)).kind != LEXEME_END && token.kind != LEXEME_BAD &&
	       !lexeme_is_symbol(&token, ";"))
		for (const struct temporary_database *in = t->first; in; in = in->next)
			if (lexeme_names(&token) && lexeme_copy(&token, name, sizeof name) &&
			    temporaries_find(in, slice_str(name)))
				return true;
	return false;
}

void temporary_tell(struct emit *m)
{
	struct plan *d = m->d;

	for (uint32_t i = 0; i < d->columns_n; i++) {
		d->columns[i].table = temporary_shown(d->columns[i].table);
		d->columns[i].original_table = temporary_shown(d->columns[i].original_table);
	}
	if (m->rc)
		temporary_show(m->e->text);
}

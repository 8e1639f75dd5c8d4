#include "agent/planner/ddl/database.h"

#include "agent/planner/ddl/restate.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/show/schema.h"
#include "common/mysql/parse/lexer.h"

#include <string.h>

/* MySQL and MariaDB ignore such a comment, and their clients do not strip it. */
#define OPTIONS_COMMENT "/*!999999 WITH "

/* Sets the plan's database. Fails if the name is too long or is information_schema. */
static bool take_name(struct emit *m, struct slice name)
{
	struct plan *d = m->d;

	if (name.n >= sizeof d->database) {
		emit_fail(m, 1102, "42000", "Incorrect database name '%.*s'", (int)name.n,
			  (const char *)name.p);
		return false;
	}
	if (my_name_eq(name, slice_str("information_schema"))) {
		emit_fail(m, 1044, "42000", "Access denied for user to database '%.*s'",
			  (int)name.n, (const char *)name.p);
		return false;
	}
	memcpy(d->database, name.p, name.n);
	d->database[name.n] = 0;
	return true;
}

/* drover's own statements, which have no quoted names, call a database a namespace. */
static void put_namespace(struct emit *m, const char *verb, struct slice name, struct slice options)
{
	m->d->kind = PLAN_DATABASE;
	emit_put(m, verb);
	emit_slice(m, name);
	emit_put(m, options.n ? " WITH " : "");
	emit_slice(m, options);
	emit_end_statement(m);
}

/* The collation that the statement specifies; 0: none. */
static uint16_t collation_in(struct emit *m, const struct ast *x)
{
	uint16_t collation = 0;

	if (emit_ok(m))
		m->rc = my_database_collation(x, &collation, m->e);
	collate_require(m, collation);
	return collation;
}

/* 0: the default of releases 0.1.0 and 0.2.0, which is not stored. */
static uint16_t server_collation(const struct emit *m)
{
	const struct variables *v = m->c->session->variables;
	struct value name;

	variables_get(v, slice_str("collation_server"), &name);
	uint16_t id = collation_named(name.s)->id;
	return v->defaults.mysql || id != COLLATION_UTF8MB4_BIN ? id : 0;
}

bool database_is_known(const struct emit *m, struct slice name)
{
	const struct plan_session *s = m->c->session;
	const char *known;

	for (size_t i = 0; (known = s->databases(s->ctx, i)); i++)
		if (my_name_eq(slice_str(known), name))
			return true;
	return false;
}

void database_put_options(const struct emit *m, const char *database, struct buf *text)
{
	const struct plan_session *s = m->c->session;
	size_t before = text->len;

	buf_put_text(text, " " OPTIONS_COMMENT "(");
	size_t empty = text->len;
	if (s->options)
		s->options(s->ctx, database, text);
	if (text->len == empty)
		buf_cut(text, before);
	else
		buf_put_text(text, ") */");
}

/* What database_put_options() has written into this statement, from the parenthesis on. */
static struct slice options_in(const struct emit *m, const struct ast *x)
{
	const struct parse_options o = {.modes = m->modes, .version = LEXER_VERSION};
	struct my_lexer l = my_lexer_of(slice_from(m->sql, x->at), &o);
	struct slice options;

	while (!(options = my_lexer_comment(&l, OPTIONS_COMMENT)).p) {
		enum word word = my_lexer_next(&l).word;
		if (word == S_END || word == S_SEMICOLON)
			return slice_str("");
	}
	return options;
}

void plan_create_database(struct emit *m, const struct ast *x)
{
	if (!take_name(m, x->text))
		return;
	uint16_t named = collation_in(m, x);
	m->d->collation = named ? named : server_collation(m);
	if (x->flags & AST_F_IF_NOT_EXISTS && database_is_known(m, x->text))
		emit_note(m, 1007, "Can't create database '%s'; database exists", m->d->database);
	else if (!m->d->collation)
		emit_note(m, 1105,
			  "Database '%s' compares strings case-sensitively (utf8mb4_bin), unlike "
			  "MySQL; specify COLLATE or use the setting mysql_defaults",
			  m->d->database);
	put_namespace(m,
		      x->flags & AST_F_IF_NOT_EXISTS ? "CREATE NAMESPACE IF NOT EXISTS "
						     : "CREATE NAMESPACE ",
		      x->text, options_in(m, x));
}

void plan_drop_database(struct emit *m, const struct ast *x)
{
	bool if_exists = x->flags & AST_F_IF_EXISTS;
	struct slice name = x->first->text;

	m->d->drops = true;
	if (!take_name(m, name))
		return;
	if (if_exists && !database_is_known(m, name))
		emit_note(m, 1008, "Can't drop database '%s'; database doesn't exist",
			  m->d->database);
	put_namespace(m, if_exists ? "DROP NAMESPACE IF EXISTS " : "DROP NAMESPACE ", name,
		      slice_str(""));
}

void plan_alter_database(struct emit *m, const struct ast *x)
{
	const char *own = m->c->session->database;
	struct slice name = x->text.n ? x->text : slice_str(own);
	uint16_t collation = collation_in(m, x);

	if (!name.n)
		emit_fail(m, 1046, "3D000", "No database selected");
	if (!emit_ok(m) || !take_name(m, name))
		return;
	if (!m->c->catalog(m->c->ctx, m->d->database)) {
		m->waits = true;
		return;
	}
	const struct ast *option = x->first;
	while (option && option->word != W_CHARSET && option->word != W_COLLATE)
		option = option->next;
	if (!option)
		return;
	m->d->kind = PLAN_WRITE;
	emit_put(m, "DROP VIEW IF EXISTS `" CATALOG_DEFAULTS "`");
	emit_end_statement(m);
	collation = collation ? collation : server_collation(m);
	restate_database(m, collation);
	emit_put(m, catalog_defaults(collation).text);
	emit_end_statement(m);
}

void database_variable(struct emit *m, struct slice name, struct value *value)
{
	const struct plan_session *s = m->c->session;
	bool is_charset = my_name_eq(name, slice_str("character_set_database"));

	if ((!is_charset && !my_name_eq(name, slice_str("collation_database"))) ||
	    variables_is_set(s->variables,
			     is_charset ? "character_set_database" : "collation_database") ||
	    !database_is_known(m, slice_str(s->database)))
		return;
	const struct my_collation *c = schema_collation(m, s->database);
	if (c)
		*value = value_text(slice_str(is_charset ? c->charset : c->name));
}

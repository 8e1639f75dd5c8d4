/* SHOW CREATE. */
#include "agent/planner/ddl/database.h"
#include "agent/planner/ddl/definer.h"
#include "agent/planner/ddl/view_text.h"
#include "agent/planner/dump/dump_definition.h"
#include "agent/planner/show/mysql_database.h"
#include "agent/planner/show/schema.h"
#include "agent/planner/show/show.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* With sql_quote_show_create = 0, removes the quotes from names that need none. */
static void unquote(const struct emit *m, struct buf *text)
{
	if (variables_on(m->c->session->variables, "sql_quote_show_create") || !buf_ok(text))
		return;
	struct lexer l = lexer_of(buf_slice(text), false);
	struct lexeme t;

	while ((t = lexer_next(&l)).kind != LEXEME_END && t.kind != LEXEME_BAD) {
		if (t.text.p[0] != '`' ||
		    my_name_needs_quotes(slice_of(t.text.p + 1, t.text.n - 2)))
			continue;
		uint8_t *name = text->data + (t.text.p - text->data);
		memmove(name, name + 1, t.text.n - 2);
		memmove(name + t.text.n - 2, l.p, (size_t)(l.end - l.p));
		l.p -= 2;
		l.end -= 2;
		text->len -= 2;
	}
}

/* One row, with the object's name and its definition. */
static void put_row(struct emit *m, const char *what, struct slice name, const struct buf *text)
{
	EMIT(m, "SELECT $t", name);
	emit_printf(m, " AS `%s`,", what);
	emit_text(m, buf_slice(text));
	emit_printf(m, " AS `Create %s`", what);
}

/* false: it is none. emit_table() would leave out one whose query MySQL cannot resolve. */
static bool show_sqlite_view(struct emit *m, const struct ast *name)
{
	const struct catalog *c = emit_catalog(m, name);
	const struct catalog_table *t = c ? catalog_table(c, name->text) : NULL;

	if (!t || t->ours || !t->table.is_view)
		return false;
	struct slice text = dump_definition_of_view(m, t);

	EMIT(m, "SELECT $t AS `View`,$t", t->table.name, text);
	dump_definition_show(m, c, t, text);
	emit_put(m, " AS `Create View`,'utf8mb4' AS character_set_client,'utf8mb4_bin' AS "
		    "collation_connection");
	emit_end_statement(m);
	return true;
}

/* Does the query itself give all columns their names? */
static bool names_columns(const struct my_table *view, const struct ast *query)
{
	while (query && query->kind == AST_COMPOUND)
		query = ast_find_query(query);
	const struct ast *items = query ? ast_find(query, AST_ITEMS) : NULL;
	uint32_t i = 0;

	for (const struct ast *x = items ? items->first : NULL; x && i < view->columns_n;
	     x = x->next, i++)
		if ((x->kind != AST_ALIAS && x->kind != AST_COLUMN) ||
		    !slice_eq(x->text, view->columns[i].name))
			return false;
	return i == view->columns_n;
}

static void show_view(struct emit *m, const struct catalog_table *c)
{
	const struct my_table *t = &c->table;
	const struct attributes *a = &t->attributes;
	struct slice definer = definer_clause(m, a), sql;
	const char *check;
	const struct ast *query = emit_shows_all(m) ? view_text_parse(m, t, &check, &sql) : NULL;
	bool lists = a->lists_columns || !names_columns(t, query);
	struct buf text;

	buf_init(&text, PLAN_SQL_BYTES_MAX);
	buf_printf(&text, "CREATE ALGORITHM=%s %.*sSQL SECURITY %s VIEW ",
		   attributes_algorithm(a->algorithm), (int)definer.n, (const char *)definer.p,
		   definer_shows_invoker(m, a) ? "INVOKER" : "DEFINER");
	my_name_print(t->name, &text);
	for (uint32_t i = 0; lists && i < t->columns_n; i++) {
		buf_printf(&text, i ? "," : " (");
		my_name_print(t->columns[i].name, &text);
	}
	buf_printf(&text, lists ? ") AS " : " AS ");
	unquote(m, &text);
	view_text_print(m, t, query, &text);
	put_row(m, "View", t->name, &text);
	emit_printf(m, ",'%s' AS character_set_client,'%s' AS collation_connection",
		    schema_client_charset(a, c->sql),
		    collation_of(view_text_of(t).collation)->name);
	emit_end_statement(m);
	buf_done(&text);
}

/* The number that the next row gets is known when the statement runs. */
static void put_next_id(struct emit *m, const struct my_table *t)
{
	EMIT(m,
	     "||coalesce((SELECT 'AUTO_INCREMENT='||n||' ' FROM (SELECT max(coalesce((SELECT seq+1 "
	     "FROM sqlite_sequence WHERE name=$t",
	     t->name);
	emit_printf(m, "),1),%llu) n) WHERE n>1),'')||", (unsigned long long)t->auto_increment);
}

static unsigned form_of(const struct emit *m)
{
	return (m->c->session->variables->defaults.compat ? MY_FORM_MYSQL : 0u) |
	       (emit_is_dump(m) ? MY_FORM_DUMP : 0u);
}

/* For checks and foreign keys, whose first member is their name. */
static int by_name(const void *a, const void *b)
{
	const struct slice *x = a, *y = b;
	int order = strncasecmp((const char *)x->p, (const char *)y->p, x->n < y->n ? x->n : y->n);

	return order ? order : (x->n > y->n) - (x->n < y->n);
}

static bool other_has_check(struct emit *m, const struct catalog *c, const struct my_table *t,
			    struct slice name)
{
	for (const struct catalog_table *o = c->tables; o < c->tables + c->tables_n && emit_ok(m);
	     o++) {
		emit_spend(m, o->table.checks_n);
		for (uint32_t i = 0; i < o->table.checks_n && &o->table != t; i++)
			if (my_name_eq(o->table.checks[i].name, name))
				return true;
	}
	return false;
}

struct my_table show_arranged(struct emit *m, const struct catalog *c, const struct my_table *t,
			      unsigned form)
{
	struct my_table copy = *t;

	copy.checks = emit_memory(m, (t->checks_n + 1) * sizeof *t->checks);
	copy.foreigns = emit_memory(m, (t->foreigns_n + 1) * sizeof *t->foreigns);
	if (!c || !copy.checks || !copy.foreigns)
		return *t;
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		copy.foreigns[i] = t->foreigns[i];
	for (uint32_t i = 0; i < t->checks_n; i++) {
		copy.checks[i] = t->checks[i];
		copy.checks[i].shares_name =
			form & MY_FORM_DUMP && other_has_check(m, c, t, t->checks[i].name);
	}
	if (form == MY_FORM_MYSQL) {
		qsort(copy.checks, copy.checks_n, sizeof *copy.checks, by_name);
		qsort(copy.foreigns, copy.foreigns_n, sizeof *copy.foreigns, by_name);
	}
	return copy;
}

static void show_table(struct emit *m, const struct catalog *c, const struct catalog_table *stored)
{
	const struct my_table *t = &stored->table;
	uint32_t column = my_table_numbered(t);
	struct my_table plain = show_arranged(m, c, t, form_of(m)), numbered = plain;
	struct buf text, other;
	size_t n = 0;

	plain.name = numbered.name = temporary_shown(t->name);
	plain.auto_increment = 0;
	numbered.auto_increment = 2;
	buf_init(&text, PLAN_SQL_BYTES_MAX);
	buf_init(&other, PLAN_SQL_BYTES_MAX);
	my_table_print(&plain, form_of(m), &text);
	my_table_print(&numbered, form_of(m), &other);
	unquote(m, &text);
	unquote(m, &other);
	/* The first difference is where AUTO_INCREMENT=n belongs. */
	while (n < text.len && n < other.len && text.data[n] == other.data[n])
		n++;
	EMIT(m, "SELECT $t AS `Table`,", plain.name);
	size_t from = temporary_is(t->name) ? sizeof "CREATE" - 1 : 0;
	emit_put(m, from ? "'CREATE TEMPORARY'||" : "");
	emit_text(m, slice_of(text.data + from, n - from));
	if (column != UINT32_MAX && t->columns[column].flags & MY_AUTO_INCREMENT)
		put_next_id(m, t);
	else
		emit_put(m, "||");
	emit_text(m, slice_of(text.data + n, text.len - n));
	dump_definition_show(m, c, stored, buf_slice(&text));
	emit_put(m, " AS `Create Table`");
	emit_end_statement(m);
	buf_done(&text);
	buf_done(&other);
}

/* This node may not have heard of a database yet that was created on another. A request for its
 * catalog finds that out, and the statement is then planned again. false: it need not wait. */
static bool waits_for_database(struct emit *m, struct slice name)
{
	const struct plan_session *s = m->c->session;
	char database[SQL_NAMESPACE_MAX];

	slice_copy(name, database, sizeof database);
	if (!database[0] || strchr(database, '~') || mysql_database_is(m, slice_str(database)) ||
	    !s->vanished || table_set_has(s->vanished, slice_str(database)) ||
	    !plan_privileges(s, database, slice_str("")))
		return false;
	return !schema_collation(m, database);
}

static void show_schema(struct emit *m, struct slice name, bool if_not_exists)
{
	const struct plan_session *s = m->c->session;
	const char *known;
	struct buf text;
	size_t i = 0;

	/* Loading a CREATE DATABASE would hide the built-in one. */
	if (mysql_database_is(m, name) && mysql_database_is_dumped(m)) {
		emit_put(m, "SELECT 'mysql' AS `Database`,'DO 0' AS `Create Database`");
		emit_end_statement(m);
		return;
	}
	while ((known = s->databases(s->ctx, i)) && !slice_eq_nocase(slice_str(known), name))
		i++;
	bool own = !known && my_name_eq(name, slice_str("information_schema"));
	known = own ? "information_schema" : known;
	if (!known) {
		if (!waits_for_database(m, name))
			emit_fail(m, 1049, "42000", "Unknown database '%.*s'", (int)name.n,
				  (const char *)name.p);
		return;
	}
	const struct my_collation *collation =
		own ? collation_of_charset(slice_str("utf8mb3"), false)
		    : schema_collation(m, known);
	if (!collation)
		return;
	buf_init(&text, PLAN_SQL_BYTES_MAX);
	buf_printf(&text, "CREATE DATABASE ");
	buf_printf(&text, if_not_exists ? "/*!32312 IF NOT EXISTS*/ " : "");
	my_name_print(slice_str(known), &text);
	buf_printf(&text, " /*!40100 DEFAULT CHARACTER SET %s", collation->charset);
	if (emit_shows_all(m) && collation_for_mysql(collation) != collation) {
		buf_printf(&text, " */ COLLATE ");
		my_collation_show(collation, MY_FORM_DUMP, &text);
	} else if (own && schema_is_compat(m)) {
		buf_printf(&text, " */");
	} else {
		buf_printf(&text, " COLLATE %s */", collation->name);
	}
	if (form_of(m) & MY_FORM_MYSQL)
		buf_printf(&text, " /*!80016 DEFAULT ENCRYPTION='N' */");
	database_put_options(m, known, &text);
	unquote(m, &text);
	put_row(m, "Database", slice_str(known), &text);
	emit_end_statement(m);
	buf_done(&text);
}

void show_create(struct emit *m, const struct ast *x)
{
	const struct ast *what = x->first, *object = ast_find(x, AST_TABLE);
	const struct catalog_table *t;

	switch (what->word) {
	case W_TABLE:
	case W_VIEW:
		if (show_sqlite_view(m, object))
			break;
		t = emit_table(m, object);
		if (t && t->table.is_view)
			show_view(m, t);
		else if (t && what->word == W_VIEW)
			emit_fail(m, 1347, "HY000", "'%s.%.*s' is not of type 'VIEW'",
				  m->d->database[0] ? m->d->database : m->c->session->database,
				  (int)t->table.name.n, (const char *)t->table.name.p);
		else if (t)
			show_table(m, emit_catalog(m, object), t);
		break;
	case W_TRIGGER:
		schema_show_trigger(m, object);
		break;
	case W_DATABASE:
		show_schema(m, object->text, x->flags & AST_F_IF_NOT_EXISTS);
		break;
	case W_EVENT:
		schema_show_event(m, object);
		break;
	case W_FUNCTION:
	case W_PROCEDURE:
		schema_show_routine(m, (enum word)what->word, object);
		break;
	default:
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'SHOW CREATE %s'",
			  word_text((enum word)what->word));
	}
}

#include "agent/planner/dump/dump_definition.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/drop.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dump/dump_rows.h"
#include "common/mysql/number.h"
#include "common/mysql/parse/lexer.h"
#include "common/mysql/parse/parse.h"
#include "common/mysql/schema/sqlite_text.h"
#include "common/sql_token.h"

#include <inttypes.h>
#include <stdio.h>
#include <xxhash.h>

#define OPENS "/*!999999 SQLITE "
#define SUM_BYTES 17

/* Of a table's parentheses or a view's query. It covers the values of the tokens, since clients
 * change blanks and comments, and names may be shown without quotes. */
static void checksum(struct slice create, bool is_view, char *ret_text)
{
	struct lexer l = lexer_of(create, false);
	struct lexeme t;
	struct buf value;
	uint64_t sum = 0;
	unsigned depth = 0;

	do
		t = lexer_next(&l);
	while (t.kind != LEXEME_END &&
	       !(is_view ? lexeme_is(&t, "AS") : lexeme_is_symbol(&t, "(")));
	buf_init(&value, PLAN_SQL_BYTES_MAX);
	for (; t.kind != LEXEME_END; t = lexer_next(&l)) {
		depth += lexeme_is_symbol(&t, "(");
		depth -= lexeme_is_symbol(&t, ")");
		if (!depth && !is_view)
			break;
		buf_clear(&value);
		lexeme_value(&t, false, &value);
		sum = XXH64(value.data, value.len, sum);
	}
	buf_done(&value);
	snprintf(ret_text, SUM_BYTES, "%016" PRIx64, sum);
}

/* A dump lists the triggers of tables itself, but not those of views, nor those for ON UPDATE. */
static bool belongs_to(const struct catalog_trigger *trigger, const struct catalog_table *t)
{
	return !t->ours && my_name_eq(trigger->table, t->table.name) &&
	       (t->table.is_view || trigger->is_rule);
}

/* The table's statements in SQLite's dialect; returns their number. NULL: no memory. */
static struct slice *statements_of(struct emit *m, const struct catalog *c,
				   const struct catalog_table *t, uint32_t *ret_n)
{
	struct slice *all = emit_memory(m, (1 + c->indexes_n + c->triggers_n) * sizeof *all);
	uint32_t n = 0;

	if (all && !t->ours)
		all[n++] = t->sql;
	for (uint32_t i = 0; all && i < c->indexes_n; i++)
		if (my_name_eq(c->indexes[i].table, t->table.name))
			all[n++] = c->indexes[i].sql;
	for (uint32_t i = 0; all && i < c->triggers_n; i++)
		if (belongs_to(&c->triggers[i], t))
			all[n++] = c->triggers[i].sql;
	*ret_n = n;
	return all;
}

/* --- showing --- */

static void put_field(struct buf *b, const char *word, struct slice text)
{
	buf_printf(b, "%s '", word);
	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i];
		bool near_star =
			(i && text.p[i - 1] == '*') || (i + 1 < text.n && text.p[i + 1] == '*');
		if (c < ' ' || c == '%' || c == '\\' || (c == '/' && near_star))
			buf_printf(b, "%%%02x", c);
		else
			buf_append(b, c == '\'' ? (const uint8_t *)"''" : &c, 1 + (c == '\''));
	}
	buf_put_text(b, "' ");
}

void dump_definition_show(struct emit *m, const struct catalog *c, const struct catalog_table *t,
			  struct slice shown)
{
	uint32_t n = 0;
	const struct slice *statements = c ? statements_of(m, c, t, &n) : NULL;
	char sum[SUM_BYTES];
	struct buf b;

	checksum(shown, t->table.is_view, sum);
	buf_init(&b, PLAN_SQL_BYTES_MAX);
	buf_put_text(&b, " " OPENS);
	put_field(&b, "of", t->table.name);
	put_field(&b, "sum", slice_str(sum));
	size_t empty = b.len;
	for (uint32_t i = 0; i < n; i++)
		put_field(&b, "sql", statements[i]);
	for (uint32_t i = 0; i < t->table.columns_n; i++) {
		if (!t->table.columns[i].sqlite.p)
			continue;
		put_field(&b, "column", t->table.columns[i].name);
		put_field(&b, "is", t->table.columns[i].sqlite);
	}
	if (!buf_ok(&b) && emit_ok(m))
		m->rc = err_set(m->e, ERR_LIMIT, "the definition is too large");
	if (b.len > empty)
		emit_term(m, TERM(m, "||%||'classes '''||%||''' */'", term_text(m, buf_slice(&b)),
				  dump_rows_classes(m, t)));
	buf_done(&b);
}

struct slice dump_definition_of_view(struct emit *m, const struct catalog_table *view)
{
	static const struct parse_options options = {.version = LEXER_VERSION};
	struct ast *x = NULL;
	struct err ignored;
	size_t end = 0, at = m->out->len;

	if (sqlite_text_lexes_alike(view->sql) &&
	    parse_statement(view->sql, &options, &end, m->memory, &x, &ignored) == 1)
		return view->sql;
	EMIT(m, "CREATE VIEW $n AS SELECT `a query in the dialect of SQLite`", view->table.name);
	return emit_take(m, at);
}

/* --- creating --- */

/* What follows OPENS, up to the end of the comment; .p is NULL if there is none. */
static struct slice comment_of(struct slice sql, const struct ast *x)
{
	if (x->kind != AST_CREATE_TABLE && x->kind != AST_CREATE_VIEW)
		return (struct slice){0};
	const struct parse_options o = {.version = LEXER_VERSION};
	struct my_lexer l = my_lexer_of(slice_from(sql, x->at), &o);
	struct slice comment = {0};

	while (l.p <= sql.p + x->at + x->n && !(comment = my_lexer_comment(&l, OPENS)).p)
		if (my_lexer_next(&l).word == S_END)
			break;
	return comment;
}

bool dump_definition_is_in(struct slice sql, const struct ast *x)
{
	return comment_of(sql, x).p != NULL;
}

/* Takes the field if it is next; otherwise .p is NULL. */
static struct slice take_field(struct emit *m, struct lexer *l, const char *word)
{
	struct lexer ahead = *l;
	struct lexeme name = lexer_next(&ahead), t = lexer_next(&ahead);
	uint8_t *text =
		lexeme_is(&name, word) && t.kind == LEXEME_TEXT ? emit_memory(m, t.text.n) : NULL;

	if (!text)
		return (struct slice){0};
	*l = ahead;
	return marks_unescape(token_content(t.text, (struct token){TOKEN_STRING, t.text}, text),
			      text);
}

static void refuse_damaged(struct emit *m)
{
	emit_fail(
		m, 1064, "42000",
		"The SQLITE comment of this definition is damaged or from a newer version; remove "
		"it to create the definition with MySQL's rules");
}

/* SQLite's statements are not checked here, and run only on the leader. */
static void put_statement(struct emit *m, struct slice sql, const struct sqlite_copy *copy)
{
	if (emit_ok(m) && !sqlite_text_put_copy(sql, copy, m->out))
		refuse_damaged(m);
	emit_end_statement(m);
	m->d->authorized = m->d->defines = false;
}

/* Drops what OR REPLACE replaces. Returns whether IF NOT EXISTS leaves an object as it is. */
static bool keeps_old(struct emit *m, const struct catalog *c, const struct ast *x)
{
	const struct catalog_table *old = catalog_table(c, ast_find(x, AST_TABLE)->text);

	if (x->flags & AST_F_TEMPORARY || m->d->temporary)
		emit_fail(m, 1235, "42000",
			  "A temporary table cannot have a definition in SQLite's dialect; define "
			  "its columns in MySQL's");
	if (!old || !(x->flags & AST_F_OR_REPLACE ||
		      (x->kind == AST_CREATE_VIEW && x->flags & AST_F_ALTER)))
		return old && x->flags & AST_F_IF_NOT_EXISTS;
	if (x->kind == AST_CREATE_TABLE) {
		define_drop(m, c, old->table.name);
		return false;
	}
	EMIT(m, "DROP VIEW $n", old->table.name);
	emit_end_statement(m);
	return false;
}

/* Only a table with AUTOINCREMENT is shown with this option. */
static void put_counter(struct emit *m, const struct ast *x, struct slice name)
{
	for (const struct ast *o = x->first; o; o = o->next) {
		if (o->kind != AST_OPTION || o->word != W_AUTO_INCREMENT)
			continue;
		struct my_column key = {.flags = MY_AUTO_INCREMENT};
		struct my_table t = {.columns = &key,
				     .columns_n = 1,
				     .auto_increment = (uint64_t)number_read_int(o->first->text)};
		define_first_number(m, &t, name);
	}
}

/* A MySQL table, with the columns that SQLite's dialect has added. */
static void put_mysql_table(struct emit *m, const struct catalog *c, const struct ast *x,
			    struct lexer fields, bool kept)
{
	struct my_table t;

	define_complete_references(m, c, x);
	if (!emit_ok(m) || (m->rc = my_table_create(x, m->sql, c->collation, m->memory, &t, m->e)))
		return;
	while (take_field(m, &fields, "sql").p)
		;
	for (struct slice name; (name = take_field(m, &fields, "column")).p;) {
		struct slice definition = take_field(m, &fields, "is");
		uint32_t i = my_table_column(&t, name);
		if (i == UINT32_MAX || !definition.p || !sqlite_text_is_column(definition))
			refuse_damaged(m);
		else
			t.columns[i].sqlite = definition;
	}
	for (uint32_t i = 0; i < t.foreigns_n && !kept; i++)
		define_check_foreign(m, c, &t, &t.foreigns[i], false);
	define_format(m, &t, NULL, NULL, emit_is_legacy(m));
	define_table(m, &t, kept, !kept);
	if (!kept)
		trigger_refresh(m, c, &t, TABLE_CREATED);
	m->d->authorized = false;
}

/* Triggers that were loaded earlier may use the table. */
static void refresh_triggers(struct emit *m, const struct catalog *c, const struct ast *x,
			     struct slice name)
{
	struct my_table t = {.name = name, .collation = COLLATION_UTF8MB4_BIN, .legacy = true};

	t.columns = emit_memory(m, ast_count(x) * sizeof *t.columns);
	for (const struct ast *part = x->first; part && t.columns; part = part->next)
		if (part->kind == AST_COLUMN_DEF)
			t.columns[t.columns_n++] = (struct my_column){
				.name = part->text, .type = my_type(MY_LONGTEXT), .flags = MY_FREE};
	if (t.columns_n)
		trigger_refresh(m, c, &t, TABLE_CREATED);
}

static bool is_index(struct slice sql)
{
	return !sql.p || slice_begins(sql, "CREATE INDEX") ||
	       slice_begins(sql, "CREATE UNIQUE INDEX");
}

void dump_definition_load(struct emit *m, const struct ast *x)
{
	const struct ast *name = ast_find(x, AST_TABLE);
	const struct catalog *c = emit_catalog(m, name);
	struct lexer fields = lexer_of(comment_of(m->sql, x), true);
	struct sqlite_copy copy = {.from = take_field(m, &fields, "of"), .to = name->text};
	struct slice shown_sum = take_field(m, &fields, "sum"), sql;
	char sum[SUM_BYTES];

	if (!c)
		return;
	checksum(slice_of(m->sql.p + x->at, x->n), x->kind == AST_CREATE_VIEW, sum);
	if (!copy.from.p || !shown_sum.p)
		refuse_damaged(m);
	else if (!slice_eq(shown_sum, slice_str(sum)) ||
		 (x->kind == AST_CREATE_TABLE && ast_find_query(x)))
		emit_fail(m, 1235, "42000",
			  "The definition of '%.*s' was edited and no longer matches its SQLITE "
			  "comment; remove the comment to create it with MySQL's rules",
			  (int)name->text.n, (const char *)name->text.p);
	copy.if_not_exists = keeps_old(m, c, x);
	struct lexer ahead = fields;
	bool is_mysql = x->kind == AST_CREATE_TABLE && is_index(take_field(m, &ahead, "sql"));
	if (is_mysql)
		put_mysql_table(m, c, x, fields, copy.if_not_exists);
	for (uint32_t i = is_mysql; (sql = take_field(m, &fields, "sql")).p; i++)
		if (i == 0 || !copy.if_not_exists)
			put_statement(m, sql, &copy);
	while (take_field(m, &fields, "column").p)
		take_field(m, &fields, "is");
	struct slice classes = take_field(m, &fields, "classes");
	if (!classes.p || lexer_next(&fields).kind != LEXEME_END || !m->d->statements_n)
		refuse_damaged(m);
	if (!is_mysql && !copy.if_not_exists) {
		put_counter(m, x, name->text);
		refresh_triggers(m, c, x, name->text);
	}
	m->d->restores = term_print(m, TERM(m, "% %", classes, name->text));
}

void dump_definition_like(struct emit *m, const struct catalog *c, const struct catalog_table *t,
			  const struct ast *x)
{
	if (!c)
		return;
	struct sqlite_copy copy = {.from = t->table.name,
				   .to = ast_find(x, AST_TABLE)->text,
				   .if_not_exists = keeps_old(m, c, x),
				   .drops_foreign_keys = true};
	uint32_t n = 0;
	const struct slice *statements = statements_of(m, c, t, &n);

	for (uint32_t i = 0; i < (copy.if_not_exists && n ? 1 : n); i++)
		put_statement(m, statements[i], &copy);
}

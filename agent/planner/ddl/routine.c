#include "agent/planner/ddl/routine.h"

#include "agent/planner/ddl/definer.h"
#include "agent/planner/ddl/trigger.h"
#include "common/mysql/parse/lexer.h"
#include "agent/planner/routine/code.h"
#include "agent/planner/routine/called.h"

#include <string.h>
#include <time.h>

#define NAME(s) (int)((s).n < 64 ? (s).n : 64), (const char *)(s).p

/* The name of its view. */
static void put_view(struct emit *m, enum word word, struct slice name)
{
	struct buf text;

	buf_init(&text, PLAN_SQL_BYTES_MAX);
	buf_printf(&text, "%s ", word_text(word));
	buf_append(&text, name.p, name.n);
	emit_name(m, buf_slice(&text));
	buf_done(&text);
}

/* Writes a statement that fails on the leader with error 1305. If the leader's schema is newer than
 * this node's, the statement is planned again instead. */
static void refuse_missing(struct emit *m, const char *begin, enum word word, struct slice name,
			   const char *end)
{
	struct err missing;

	my_refuse(&missing, 1305, "42000", "%s %s.%.*s does not exist", word_text(word),
		  m->d->database[0] ? m->d->database : m->c->session->database, NAME(name));
	emit_put(m, begin);
	emit_stand_in(m, &missing);
	emit_put(m, end);
	emit_end_statement(m);
}

static struct slice text_of(const struct emit *m, const struct ast *x)
{
	return slice_of(m->sql.p + x->at, x->n);
}

static void add(struct buf *b, struct slice text)
{
	buf_append(b, text.p, text.n);
}

/* The blanks and comments between the parentheses of a routine without parameters. */
static struct slice empty_list(const struct emit *m, const struct ast *x)
{
	const struct parse_options o = {.modes = m->modes, .version = LEXER_VERSION};
	struct slice text = slice_from(m->sql, x->at);
	struct my_lexer l = my_lexer_of(text, &o);
	struct my_token t = my_lexer_next(&l);

	while (t.word != S_END && t.word != x->word)
		t = my_lexer_next(&l);
	while (t.word != S_END && t.word != S_OPEN)
		t = my_lexer_next(&l);
	struct my_token next = my_lexer_next(&l);
	return next.word == S_CLOSE ? slice_of(text.p + t.at + 1, next.at - t.at - 1)
				    : slice_str("");
}

/* In MariaDB's form: parameters and body as they were written. */
static void print(const struct emit *m, const struct ast *x, struct buf *b)
{
	const struct ast *first = ast_find(x, AST_PARAMETER), *last = first;

	buf_printf(b, "CREATE %s ", word_text((enum word)x->word));
	my_name_print(x->text, b);
	buf_printf(b, "(");
	while (last && last->next && last->next->kind == AST_PARAMETER)
		last = last->next;
	if (first)
		add(b, slice_of(m->sql.p + first->at, last->at + last->n - first->at));
	else
		add(b, empty_list(m, x));
	buf_printf(b, ")");
	for (const struct ast *part = last ? last->next : x->first; part; part = part->next) {
		if (part->kind == AST_QUALIFIER ||
		    (part->kind == AST_OPTION && part->word == W_DEFINER))
			continue;
		buf_printf(b, part->kind == AST_TYPE	 ? " RETURNS "
			      : part->kind == AST_OPTION ? "\n    "
							 : "\n");
		add(b, text_of(m, part));
	}
}

static void store(struct emit *m, const struct catalog *c, const struct definition *d,
		  bool replaces)
{
	m->d->defines = true;
	if (replaces) {
		emit_put(m, "DROP VIEW IF EXISTS ");
		put_view(m, d->word, d->name);
		emit_end_statement(m);
	}
	emit_put(m, "CREATE VIEW ");
	put_view(m, d->word, d->name);
	emit_put(m, " AS SELECT " MARK_ROUTINE);
	attributes_write(&d->attributes, m->out);
	EMIT(m, "$t AS definition,$t AS sql_mode,$t AS created", d->sql, d->modes, d->created);
	emit_end_statement(m);
	trigger_refresh_routine(m, c, d->word, d->name, d);
}

static bool is_data_access(const struct ast *option)
{
	return option->word == W_NO || option->word == W_CONTAINS || option->word == W_READS ||
	       option->word == W_MODIFIES;
}

/* The user's text is not copied: an executable comment in it could give the routine another body.
 */
static void put_words(struct emit *m, const struct ast *option)
{
	enum word word = option->word;

	emit_printf(m, "\n    %s%s", option->flags & AST_F_NOT ? "NOT " : "", word_text(word));
	if (word == W_SQL)
		emit_printf(m, " SECURITY %s", word_text(option->first->word));
	else if (word != W_DETERMINISTIC)
		emit_put(m, word == W_READS || word == W_MODIFIES ? " SQL DATA" : " SQL");
}

/* Writes a characteristic for the routine's sql_mode, unless one from `later` on replaces it. */
static void put_characteristic(struct emit *m, const struct definition *d, struct slice sql,
			       const struct ast *option, const struct ast *later)
{
	for (; later && emit_ok(m); later = later->next) {
		emit_spend(m, 1);
		if (later->word == option->word ||
		    (is_data_access(later) && is_data_access(option)))
			return;
	}
	if (option->word != W_COMMENT) {
		put_words(m, option);
		return;
	}
	if (option->first->kind != AST_TEXT) { /* only in the routine's own text */
		EMIT(m, "\n    $s", slice_of(sql.p + option->at, option->n));
		return;
	}
	emit_put(m, "\n    COMMENT ");
	if (sql_mode_read(d->modes, NULL) & MODE_NO_BACKSLASH_ESCAPES)
		buf_put_quoted(m->out, '\'', option->first->text);
	else
		my_text_print(option->first->text, m->out);
}

/* The text of the routine with the characteristics of an ALTER. */
static struct slice altered_text(struct emit *m, const struct definition *d, const struct ast *x)
{
	const struct ast *changes = ast_find(x, AST_OPTION);
	size_t at = m->out->len;
	struct slice sql;
	const struct ast *part = called_parse(m, d, &sql);

	if (!part)
		return d->sql;
	for (part = part->first; part->next && part->kind != AST_OPTION;)
		part = part->next;
	struct slice head = slice_of(sql.p, part->at);
	while (slice_ends(head, " ") || slice_ends(head, "\n"))
		head.n--;
	emit_slice(m, head);
	for (; part->next; part = part->next)
		put_characteristic(m, d, sql, part, changes);
	for (; changes; changes = changes->next)
		put_characteristic(m, d, m->sql, changes, changes->next);
	EMIT(m, "\n$s", slice_from(sql, part->at));
	return emit_take(m, at);
}

static void alter(struct emit *m, const struct catalog *c, const struct definition *old,
		  const struct ast *x)
{
	struct slice sql;

	if (!old) {
		m->d->defines = true;
		refuse_missing(m, "DROP VIEW ", (enum word)x->word, x->text, "");
		return;
	}
	struct definition now = *old;
	now.sql = altered_text(m, old, x);
	const struct ast *create = called_parse(m, &now, &sql);
	if (!create || memchr(now.sql.p, 0, now.sql.n))
		emit_fail(
			m, 1235, "42000",
			"The altered routine could not be read again; drop and create it instead");
	else if (ast_option(x, W_SQL))
		definer_alter_security(m, c, create, &now.attributes);
	store(m, c, &now, true);
}

void plan_create_routine(struct emit *m, const struct ast *x)
{
	const struct catalog *c = emit_catalog(m, x);
	const struct definition *old = c ? catalog_routine(c, (enum word)x->word, x->text) : NULL;
	char now[32];
	struct tm tm;
	time_t s = time(NULL);
	struct code code;
	struct buf text;

	if (c && x->flags & AST_F_ALTER) {
		alter(m, c, old, x);
		return;
	}
	if (!c || (m->rc = code_new(&code, x, c->database, c->collation, m->memory, m->e)))
		return;
	if (x->text.n > 64) {
		emit_fail(m, 1059, "42000", "Identifier name '%.*s' is too long", NAME(x->text));
	} else if (memchr(m->sql.p + x->at, 0, x->n)) { /* it could not be read again */
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'a zero byte in a routine'; "
			  "write it as \\0");
	} else if (old && x->flags & AST_F_IF_NOT_EXISTS) {
		emit_note(m, 1304, "%s %.*s already exists", word_text((enum word)x->word),
			  NAME(x->text));
		m->d->kind = PLAN_NOTHING;
		return;
	} else if (old && !(x->flags & AST_F_OR_REPLACE)) {
		emit_fail(m, 1304, "42000", "%s %.*s already exists", word_text((enum word)x->word),
			  NAME(x->text));
	}
	buf_init(&text, PLAN_SQL_BYTES_MAX);
	print(m, x, &text);
	strftime(now, sizeof now, "%Y-%m-%d %H:%M:%S", gmtime_r(&s, &tm));
	const struct definition made = {.word = (enum word)x->word,
					.name = x->text,
					.sql = emit_keep(m, buf_slice(&text)),
					.modes = m->c->session->variables->modes_text,
					.created = slice_str(now),
					.collation = c->collation,
					.attributes = definer_attributes(m, c, x)};
	buf_done(&text);
	store(m, c, &made, x->flags & AST_F_OR_REPLACE);
}

void plan_drop_routine(struct emit *m, const struct ast *x)
{
	const struct ast *name = x->first;
	enum word word = (enum word)x->word;
	const struct catalog *c = emit_catalog(m, name);

	if (!c)
		return;
	m->d->defines = true;
	if (catalog_routine(c, word, name->text)) {
		emit_put(m, "DROP VIEW ");
		put_view(m, word, name->text);
		emit_end_statement(m);
		trigger_refresh_routine(m, c, word, name->text, NULL);
	} else if (x->flags & AST_F_IF_EXISTS) {
		emit_note(m, 1305, "%s %s.%.*s does not exist", word_text(word), c->database,
			  NAME(name->text));
		emit_put(m, "DROP VIEW IF EXISTS ");
		put_view(m, word, name->text);
		emit_end_statement(m);
	} else {
		refuse_missing(m, "DROP VIEW ", word, name->text, "");
	}
}

void plan_invoke(struct emit *m, const struct ast *x)
{
	const struct catalog *c = emit_catalog(m, x);

	if (!c)
		return;
	m->d->tree = x;
	if (catalog_routine(c, W_PROCEDURE, x->text))
		return;
	m->d->kind = PLAN_READ;
	refuse_missing(m, "SELECT 1 FROM ", W_PROCEDURE, x->text, "");
}

void plan_compound(struct emit *m, const struct ast *x)
{
	static const char head[] = "CREATE PROCEDURE block() ";
	struct ast *block = emit_memory(m, sizeof *block);
	size_t n = sizeof head - 1;
	uint8_t *text = emit_memory(m, n + x->n);

	if (plan_params(x))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'parameters in compound "
			  "statements'; put them into @variables");
	if (!emit_ok(m))
		return;
	memcpy(mempcpy(text, head, n), m->sql.p + x->at, x->n);
	*block = (struct ast){.kind = AST_BLOCK, .text = slice_of(text, n + x->n)};
	m->d->tree = block;
}

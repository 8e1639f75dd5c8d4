#include "agent/planner/translate/translate.h"

#include "agent/sql/command.h"
#include "agent/sql/names.h"
#include "common/proto/own_tables.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* --- copying --- */

#define CASTS_MAX 100 /* inside of each other; SQLite takes fewer */

struct translation {
	struct lexer l;
	struct lexeme tok, last; /* tok is not taken yet */
	const struct plan_session *c;
	struct plan *d;
	struct err *e;
	int rc;
	unsigned blocks; /* open ones in a trigger, whose semicolons end nothing */
	unsigned casts;	 /* open ones */
	bool values;	 /* behind VALUES, where there are no names */
	bool tables;	 /* it names one without its database */
};

static int fail(struct translation *t, int code, const char *what, struct slice near)
{
	if (!t->rc)
		t->rc = err_set(t->e, code, "%s '%.*s'", what, (int)(near.n < 60 ? near.n : 60),
				near.n ? (const char *)near.p : "");
	t->tok = (struct lexeme){.kind = LEXEME_END};
	return t->rc;
}

static void take(struct translation *t)
{
	if (t->rc)
		return;
	t->last = t->tok;
	t->tok = lexer_next(&t->l);
	if (t->tok.kind == LEXEME_BAD)
		fail(t, ERR_INVALID,
		     "You have an error in your SQL syntax: a quote or comment does not end near",
		     t->tok.text);
}

static bool ends(const struct translation *t)
{
	return t->tok.kind == LEXEME_END || (lexeme_is_symbol(&t->tok, ";") && !t->blocks);
}

static void put(struct translation *t, struct slice s)
{
	struct buf *b = &t->d->sql;

	if (t->tok.spaced || (b->len && isalnum(b->data[b->len - 1]) && s.n && isalnum(s.p[0])))
		buf_append(b, " ", 1);
	buf_append(b, s.p, s.n);
}

static void put_value(struct translation *t, struct value v)
{
	char number[48];

	if (v.type == VALUE_TEXT)
		v = value_bytes(v.s); /* SQLite's texts end at a NUL */
	if (v.type == VALUE_TEXT) {
		put(t, slice_str("")); /* the space before it */
		buf_put_quoted(&t->d->sql, '\'', v.s);
		return;
	}
	if (v.type == VALUE_BLOB) {
		put(t, slice_str("x'"));
		buf_put_hex(&t->d->sql, v.s);
		buf_append(&t->d->sql, "'", 1);
		return;
	}
	if (v.type == VALUE_REAL)
		value_real_text(v.r, number, sizeof number);
	else
		snprintf(number, sizeof number, "%lld", (long long)v.i);
	put(t, v.type == VALUE_NULL ? slice_str("NULL") : slice_str(number));
}

/* A text with escapes, as SQLite writes it. */
static void put_text(struct translation *t)
{
	struct buf value;

	buf_init(&value, PLAN_SQL_BYTES_MAX);
	lexeme_value(&t->tok, t->l.literal_backslash, &value);
	put_value(t, value_text(buf_slice(&value)));
	buf_done(&value);
}

/* Guesses whether "a" is a string (MySQL) or a name (SQLite): a string if inserted or compared. */
static bool means_text(const struct translation *t)
{
	struct lexeme next = lexer_peek(&t->l);

	if (t->c->variables->modes & MODE_ANSI_QUOTES || lexeme_is_symbol(&next, ".") ||
	    lexeme_is_symbol(&t->last, "."))
		return false;
	return t->values || memchr(t->tok.text.p, '\\', t->tok.text.n) ||
	       lexeme_in(&t->last, "LIKE IN BETWEEN THEN ELSE REGEXP") ||
	       (t->last.kind == LEXEME_SYMBOL && strchr("=<>", t->last.text.p[t->last.text.n - 1]));
}

static void put_variable(struct translation *t)
{
	struct value v;

	t->d->uncacheable = true;
	if (variables_get(t->c->variables, t->tok.text, &v))
		put_value(t, v);
	else if (fail(t, ERR_NOT_FOUND, "Unknown system variable", t->tok.text) == ERR_NOT_FOUND)
		t->e->detail.reason = REASON_NO_VARIABLE;
}

/* --- functions --- */

static bool session_value(const struct translation *t, struct value *ret)
{
	const struct plan_session *c = t->c;

	if (lexeme_in(&t->tok, "DATABASE SCHEMA"))
		*ret = c->database[0] ? value_text(slice_str(c->database)) : value_null();
	else if (lexeme_in(&t->tok, "USER CURRENT_USER SESSION_USER SYSTEM_USER"))
		*ret = value_text(slice_str(c->user));
	else if (lexeme_is(&t->tok, "VERSION"))
		variables_get(c->variables, slice_str("version"), ret);
	else if (lexeme_is(&t->tok, "CONNECTION_ID"))
		*ret = value_int(c->connection);
	else if (lexeme_is(&t->tok, "LAST_INSERT_ID"))
		*ret = value_int((int64_t)c->last_id);
	else if (lexeme_is(&t->tok, "ROW_COUNT"))
		*ret = value_int(c->changes);
	else if (lexeme_is(&t->tok, "FOUND_ROWS"))
		*ret = value_int(c->found_rows);
	else
		return false;
	return true;
}

static void put_one(struct translation *t);

/* Takes a type and tells its digits behind the point: the 2 of DECIMAL(5, 2). */
static struct slice take_type(struct translation *t)
{
	struct slice scale = slice_str("0");
	bool open = false;

	for (; !ends(t) && (open || !lexeme_is_symbol(&t->tok, ")")); take(t)) {
		if (lexeme_is_symbol(&t->last, ","))
			scale = t->tok.text;
		open = lexeme_is_symbol(&t->tok, "(") || (open && !lexeme_is_symbol(&t->tok, ")"));
	}
	return scale;
}

/* Puts a function in the place of the word CAST that was written at `at`. */
static void cast_becomes(struct translation *t, size_t at, const char *function)
{
	struct buf *b = &t->d->sql;
	size_t n = strlen(function), was = strlen("CAST");

	if (!buf_reserve(b, n))
		return;
	memmove(b->data + at + n, b->data + at + was, b->len - at - was);
	memcpy(b->data + at, function, n);
	b->len += n - was;
}

/* Translates MySQL's types in a CAST. SQLite accepts any name as a type, and would convert the
 * value to a number for these. Call at the AS. */
static void put_cast_type(struct translation *t, size_t at)
{
	static const char *const functions[] = {"date", "time", "datetime", "json"};
	struct lexeme type = lexer_peek(&t->l);

	if (lexeme_in(&type, "INTERVAL UUID INET4 INET6")) {
		fail(t, ERR_UNSUPPORTED, "This version of drover doesn't yet support a CAST to",
		     type.text);
	} else if (lexeme_in(&type, "SIGNED UNSIGNED BINARY")) {
		put(t, slice_str(lexeme_is(&type, "BINARY") ? "AS BLOB" : "AS INTEGER"));
		take_type(t);
	} else if (lexeme_in(&type, "DECIMAL DEC")) {
		cast_becomes(t, at, "round");
		put(t, slice_str(","));
		put(t, take_type(t));
	}
	for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
		if (!lexeme_is(&type, functions[i]))
			continue;
		cast_becomes(t, at, functions[i]);
		take_type(t);
	}
}

/* Copies a CAST. Its closing parenthesis is written, but stays the current token. */
static void put_cast(struct translation *t)
{
	unsigned depth = 0;

	put(t, t->tok.text);
	size_t at = t->d->sql.len - t->tok.text.n;
	if (++t->casts > CASTS_MAX)
		fail(t, ERR_LIMIT, "the statement is too complex: it is nested too deeply near",
		     t->tok.text);
	for (take(t); !ends(t); put_one(t)) {
		if (depth == 1 && lexeme_is(&t->tok, "AS") && buf_ok(&t->d->sql))
			put_cast_type(t, at);
		depth += lexeme_is_symbol(&t->tok, "(");
		if (ends(t) || (lexeme_is_symbol(&t->tok, ")") && --depth == 0))
			break;
	}
	t->casts--;
	if (ends(t))
		fail(t, ERR_INVALID,
		     "You have an error in your SQL syntax: a CAST does not end near",
		     t->last.text);
	put(t, t->tok.text);
}

/* Translates a call that SQLite lacks under this name, or treats differently. false: any other. */
static bool put_call(struct translation *t)
{
	static const char *const names[][2] = {
		{"IF", "iif"},
		{"LEFT", "text_left"},
		{"RIGHT", "text_right"},
		{"ISNULL", "is_null"},
		{"CURRENT_TIMESTAMP", "now"},
		{"CURRENT_DATE", "curdate"},
		{"CURRENT_TIME", "curtime"},
	};
	struct lexer ahead = t->l;
	struct lexeme open = lexer_next(&ahead), first = lexer_next(&ahead);
	struct value v;

	if (!lexeme_is_symbol(&open, "(") || lexeme_is_symbol(&t->last, "."))
		return false;
	if (lexeme_is(&t->tok, "CAST") && !(t->c->variables->modes & MODE_SQLITE)) {
		put_cast(t);
		return true;
	}
	if (lexeme_is_symbol(&first, ")") && session_value(t, &v)) {
		t->d->uncacheable = true;
		put_value(t, v);
		take(t);
		take(t);
		return true;
	}
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (!lexeme_is(&t->tok, names[i][0]))
			continue;
		put(t, slice_str(names[i][1]));
		return true;
	}
	return false;
}

/* --- names --- */

/* shop.t runs in the database shop; the node removes the qualifier (agent/sql/names.h). */
static void choose_database(struct translation *t)
{
	struct slice sql = buf_slice(&t->d->sql);
	const char *own = t->c->database, *named = t->d->database;
	bool unqualified = false;

	if (t->rc || !sql.n || !memchr(sql.p, '.', sql.n))
		return;
	int rc = names_survey(sql, t->d->database, &unqualified, t->e);
	if (rc == ERR_INVALID || (unqualified && named[0] && own[0] && strcasecmp(named, own) != 0))
		rc = err_set(t->e, ERR_UNSUPPORTED,
			     "This version of drover doesn't yet support 'one statement on tables "
			     "of two databases'");
	t->rc = rc;
}

/* After a word that a table's name follows. */
static void put_table(struct translation *t)
{
	struct lexeme next = lexer_peek(&t->l);
	bool own = t->tok.text.n > 7 && own_table_is(t->tok.text, OWN_SQLITE);

	if (!lexeme_names(&t->tok) || lexeme_is_symbol(&next, "(") ||
	    lexeme_in(&t->tok, "IF INTO SELECT SET VALUES"))
		return;
	t->tables |= !own && !lexeme_is_symbol(&next, ".");
}

static void put_one(struct translation *t)
{
	char number[16];

	switch (t->tok.kind) {
	case LEXEME_TEXT:
	case LEXEME_DOUBLE:
		if (t->tok.kind == LEXEME_TEXT ? memchr(t->tok.text.p, '\\', t->tok.text.n) ||
							 value_bytes(t->tok.text).type != VALUE_TEXT
					       : means_text(t))
			put_text(t);
		else
			put(t, t->tok.text);
		break;
	case LEXEME_VARIABLE:
		put_variable(t);
		break;
	case LEXEME_PARAM:
		snprintf(number, sizeof number, "?%u", ++t->d->params_n);
		t->d->params_of[0] = (uint16_t)t->d->params_n;
		put(t, t->tok.text.n > 1 ? t->tok.text : slice_str(number));
		break;
	default:
		if (t->tok.kind != LEXEME_WORD || !put_call(t))
			put(t, t->tok.text);
		break;
	}
	t->values |= lexeme_is(&t->tok, "VALUES");
	t->blocks += lexeme_is(&t->tok, "CASE") && t->blocks;
	t->blocks -= lexeme_is(&t->tok, "END") && t->blocks;
	take(t);
	if (lexeme_in(&t->last, "FROM JOIN INTO UPDATE TABLE EXISTS IGNORE"))
		put_table(t);
}

/* --- statements --- */

static bool take_transaction(struct translation *t)
{
	bool begin = lexeme_is(&t->tok, "BEGIN"), back = lexeme_is(&t->tok, "ROLLBACK");

	struct lexeme next = lexer_peek(&t->l);

	if ((!begin && !back && !lexeme_in(&t->tok, "COMMIT END")) || lexeme_is(&next, "NOT"))
		return false;
	t->d->kind = begin ? PLAN_BEGIN : back ? PLAN_ROLLBACK : PLAN_COMMIT;
	while (!ends(t)) /* IMMEDIATE, TRANSACTION */
		take(t);
	return true;
}

/* RETRY CONFLICT … SET has MySQL's strings, and the session's time zone. */
static void copy_retry(struct translation *t)
{
	struct slice zone = t->c->variables->zone;

	t->d->kind = PLAN_WRITE;
	t->d->uncacheable = true;
	while (!ends(t))
		put_one(t);
	if (zone.n && !token_occurs(buf_slice(&t->d->sql), "AT TIME ZONE")) {
		buf_put_text(&t->d->sql, " AT TIME ZONE ");
		buf_put_quoted(&t->d->sql, '\'', zone);
	}
}

/* Statements about users, rights and the cluster are the same in all protocols. */
static bool take_command(struct translation *t)
{
	const uint8_t *from = t->tok.text.p, *to = from;
	struct translation at = *t;
	struct parsed_command c;

	if (!lexeme_in(&t->tok,
		       "CREATE ALTER DROP GRANT REVOKE CLUSTER SET SHOW SELECT WITH RETRY DISCARD"))
		return false;
	for (; !ends(&at); take(&at))
		to = at.tok.text.p + at.tok.text.n;
	struct slice text = slice_of(from, (size_t)(to - from));
	int rc = at.rc ? 0 : command_parse(text, &c, t->e);
	if (rc == 0 && (at.rc || c.verb == COMMAND_NONE))
		return false;
	if (c.on_conflict.corrections.n) {
		copy_retry(t);
		return true;
	}
	/* ON name and ON * are in the current database. */
	if (c.has_privileges && c.bare && t->c->database[0]) {
		buf_append(&t->d->sql, text.p, c.place_at);
		buf_put_quoted(&t->d->sql, '`', slice_str(t->c->database));
		buf_put_text(&t->d->sql, ".");
		text = slice_from(text, c.place_at);
		rc = 0; /* the service parses the new text */
	}
	bool reads = lexeme_is(&t->tok, "SHOW") || c.verb == COMMAND_SYSTEM ||
		     c.verb == COMMAND_CLUSTER_LIST || c.verb == COMMAND_CLUSTER_STATUS;
	*t = at;
	t->rc = rc;
	t->d->kind = reads ? PLAN_READ : c.verb == COMMAND_CONFLICT ? PLAN_WRITE : PLAN_DATABASE;
	t->d->moves_leader = c.verb == COMMAND_CLUSTER_TRANSFER;
	buf_append(&t->d->sql, text.p, text.n);
	return true;
}

/* Rejects MySQL statements for which SQLite would give only a syntax error. */
static bool refuses(struct translation *t, const struct lexeme *second)
{
	static const char kinds[] = "TEMP TEMPORARY USER ROLE SERVER "
				    "SEQUENCE PACKAGE TABLESPACE AGGREGATE DEFINER LOGFILE";

	if (!lexeme_in(&t->tok, "GRANT REVOKE") &&
	    !(lexeme_in(&t->tok, "CREATE ALTER DROP") && lexeme_in(second, kinds)))
		return false;
	t->rc = err_set(t->e, ERR_UNSUPPORTED,
			"This version of drover doesn't yet support '%.*s %.*s'",
			(int)t->tok.text.n, (const char *)t->tok.text.p,
			(int)(second->text.n < 60 ? second->text.n : 60),
			second->text.n ? (const char *)second->text.p : "");
	return true;
}

/* CREATE TABLE … WITH (TYPE = 'USER') is drover's own statement (agent/sql/names.h). */
static bool at_table_type(const struct translation *t)
{
	if (!lexeme_is(&t->last, "WITH") || !lexeme_is_symbol(&t->tok, "("))
		return false;
	struct lexeme next = lexer_peek(&t->l);
	return lexeme_is(&next, "TYPE");
}

static void copy_statement(struct translation *t)
{
	struct lexeme second = lexer_peek(&t->l);
	bool creates = lexeme_is(&t->tok, "CREATE"),
	     trigger = creates && lexeme_is(&second, "TRIGGER");

	if (refuses(t, &second))
		return;
	t->d->kind = lexeme_in(&t->tok, "SELECT VALUES EXPLAIN") ? PLAN_READ
		     : lexeme_in(&t->tok, "INSERT REPLACE UPDATE DELETE CREATE DROP ALTER")
			     ? PLAN_WRITE
			     : PLAN_AUTO;
	while (!ends(t)) {
		t->blocks += trigger && lexeme_is(&t->tok, "BEGIN");
		if (creates && at_table_type(t))
			t->d->falls_back = false;
		put_one(t);
	}
	choose_database(t);
	t->d->needs_database = t->tables && !t->d->database[0];
	t->d->names_tables = t->tables || t->d->database[0] || t->d->kind == PLAN_AUTO;
}

int translate_next(struct plan *d, struct lexer *l, const struct plan_session *c, struct err *e)
{
	struct translation t = {.l = *l, .c = c, .d = d, .e = e};

	plan_clear(d);
	t.l.literal_backslash = c->variables->modes & MODE_NO_BACKSLASH_ESCAPES;
	take(&t);
	while (lexeme_is_symbol(&t.tok, ";"))
		take(&t);
	if (!t.rc && t.tok.kind == LEXEME_END)
		return 0;
	words_prepare();
	d->verb = word_of(t.tok.text.p, t.tok.text.n);
	d->changes_schema = lexeme_in(&t.tok, "CREATE ALTER DROP ANALYZE VACUUM RETRY DISCARD");
	d->tables.any = true;
	bool is_command = take_command(&t);
	d->falls_back = !is_command && !lexeme_is(&t.tok, "KILL"); /* KILL SESSION */
	if (!is_command && !take_transaction(&t))
		copy_statement(&t);
	if (!t.rc && !buf_ok(&d->sql))
		t.rc = err_set(e, ERR_LIMIT, "the statement is too large");
	if (t.rc)
		return t.rc;
	if (d->sql.len)
		d->ends[d->statements_n++] = d->sql.len;
	*l = t.l;
	return 1;
}

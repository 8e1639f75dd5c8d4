#include "agent/planner/translate/rewrite.h"

#include <stdio.h>
#include <string.h>

/* --- tokens --- */

static void take(struct rewrite *r)
{
	r->last = r->tok;
	r->tok = lexer_next(&r->l);
	r->failed |= r->tok.kind == LEXEME_BAD;
}

void rewrite_init(struct rewrite *r, const struct lexer *l, const struct plan_context *c)
{
	*r = (struct rewrite){.l = *l, .c = c};
	r->l.literal_backslash = c->session->variables->modes & MODE_NO_BACKSLASH_ESCAPES;
	buf_init(&r->out, PLAN_SQL_BYTES_MAX);
	buf_init(&r->more, PLAN_SQL_BYTES_MAX);
	snprintf(r->database, sizeof r->database, "%s", c->session->database);
	do
		take(r);
	while (lexeme_is_symbol(&r->tok, ";"));
}

void rewrite_done(struct rewrite *r)
{
	buf_done(&r->out);
	buf_done(&r->more);
}

bool rewrite_ends(const struct rewrite *r)
{
	return r->failed || r->tok.kind == LEXEME_END || lexeme_is_symbol(&r->tok, ";");
}

struct lexeme rewrite_peek(const struct rewrite *r, unsigned n)
{
	struct lexer ahead = r->l;
	struct lexeme t = r->tok;

	while (n-- > 0)
		t = lexer_next(&ahead);
	return t;
}

void rewrite_same(struct rewrite *r)
{
	if (rewrite_ends(r))
		return;
	if (r->tok.spaced)
		buf_append(&r->out, " ", 1);
	buf_append(&r->out, r->tok.text.p, r->tok.text.n);
	take(r);
}

void rewrite_skip(struct rewrite *r)
{
	unsigned depth = 0;

	r->changed = true;
	while (!rewrite_ends(r)) {
		depth += lexeme_is_symbol(&r->tok, "(");
		depth -= depth && lexeme_is_symbol(&r->tok, ")");
		take(r);
		if (!depth)
			break;
	}
	r->tok.spaced = true;
}

bool rewrite_skip_if(struct rewrite *r, const char *words)
{
	bool is = lexeme_in(&r->tok, words) || lexeme_is_symbol(&r->tok, words);

	if (is)
		rewrite_skip(r);
	return is;
}

void rewrite_put(struct rewrite *r, const char *text)
{
	r->changed = true;
	buf_printf(&r->out, " %s", text);
}

void rewrite_replace(struct rewrite *r, const char *text)
{
	rewrite_put(r, text);
	rewrite_skip(r);
}

void rewrite_insert(struct rewrite *r, size_t at, const char *text)
{
	size_t n = strlen(text);

	r->changed = true;
	if (!buf_reserve(&r->out, n))
		return;
	memmove(r->out.data + at + n, r->out.data + at, r->out.len - at);
	memcpy(r->out.data + at, text, n);
	r->out.len += n;
}

const struct catalog *rewrite_catalog(struct rewrite *r)
{
	const struct catalog *c = r->database[0] ? r->c->catalog(r->c->ctx, r->database) : NULL;

	r->waits |= r->database[0] && !c;
	return c;
}

/* --- SQLite's statements that become MySQL's --- */

static void take_name(struct rewrite *r, char *ret_name, size_t size)
{
	r->failed |= !lexeme_names(&r->tok) || !lexeme_copy(&r->tok, ret_name, size);
	rewrite_skip(r);
}

bool rewrite_is_savepoint(const struct lexer *l)
{
	struct lexer ahead = *l;
	struct lexeme first = lexer_next(&ahead), second = lexer_next(&ahead),
		      third = lexer_next(&ahead);

	return lexeme_in(&first, "SAVEPOINT RELEASE") ||
	       (lexeme_is(&first, "ROLLBACK") &&
		(lexeme_is(&second, "TO") || lexeme_is(&third, "TO")));
}

/* ROLLBACK TRANSACTION TO "a", RELEASE a */
static void savepoint(struct rewrite *r)
{
	bool sets = lexeme_is(&r->tok, "SAVEPOINT"), back = lexeme_is(&r->tok, "ROLLBACK");
	char name[256];

	rewrite_replace(r, sets ? "SAVEPOINT " : back ? "ROLLBACK TO " : "RELEASE SAVEPOINT ");
	if (back) {
		rewrite_skip_if(r, "TRANSACTION WORK");
		r->failed |= !rewrite_skip_if(r, "TO");
	}
	if (!sets)
		rewrite_skip_if(r, "SAVEPOINT");
	take_name(r, name, sizeof name);
	buf_put_quoted(&r->out, '`', slice_str(r->failed ? "" : name));
	r->is_mysql = true;
}

/* Finds the table that has a key of this name; in MySQL it is unique only within a table. NULL:
 * there is none, or SQLite has an index of exactly this name. *ret_several: several tables
 * match. */
static const struct my_table *table_of_key(struct rewrite *r, const char *name, bool *ret_several)
{
	const struct catalog *c = rewrite_catalog(r);
	const struct my_table *found = NULL;

	if (!c || catalog_index(c, slice_str(name)))
		return NULL;
	for (uint32_t i = 0; i < c->tables_n; i++) {
		const struct my_key *key = my_table_key(&c->tables[i].table, slice_str(name));
		if (!key || key->kind == MY_PRIMARY)
			continue;
		*ret_several |= found != NULL;
		found = &c->tables[i].table;
	}
	return found;
}

/* [database.]name, as the last words of the statement */
static const struct my_table *take_index(struct rewrite *r, char *ret_name, size_t size)
{
	struct lexeme next = rewrite_peek(r, 1);

	if (lexeme_is_symbol(&next, ".")) {
		take_name(r, r->database, sizeof r->database);
		rewrite_skip(r);
	}
	take_name(r, ret_name, size);
	const struct my_table *t =
		!r->failed && rewrite_ends(r) ? table_of_key(r, ret_name, &r->ambiguous) : NULL;
	r->failed |= !t;
	return t;
}

static void put_table(struct rewrite *r, const struct my_table *t)
{
	buf_put_quoted(&r->out, '`', slice_str(r->database));
	buf_append(&r->out, ".", 1);
	buf_put_quoted(&r->out, '`', t->name);
}

/* DROP INDEX without ON */
static void drop_index(struct rewrite *r)
{
	char name[256];

	rewrite_same(r);
	rewrite_same(r);
	while (lexeme_in(&r->tok, "IF EXISTS"))
		rewrite_same(r);
	const struct my_table *t = take_index(r, name, sizeof name);
	if (!t)
		return;
	rewrite_put(r, "");
	buf_put_quoted(&r->out, '`', slice_str(name));
	rewrite_put(r, "ON ");
	put_table(r, t);
	r->is_mysql = true;
}

/* REINDEX of a key becomes REINDEX of its whole table. */
static void reindex(struct rewrite *r)
{
	char name[256];

	rewrite_same(r);
	const struct my_table *t = take_index(r, name, sizeof name);
	const struct catalog *c = t ? rewrite_catalog(r) : NULL;
	r->failed |= !c || catalog_table(c, slice_str(name)) ||
		     strcmp(r->database, r->c->session->database) != 0;
	if (r->failed)
		return;
	rewrite_put(r, "");
	buf_put_quoted(&r->out, '`', t->name);
}

/* --- MySQL's notations in statements --- */

/* SET a = 1, b = 2 becomes (a, b) VALUES (1, 2). */
static void assignments(struct rewrite *r)
{
	struct buf names;

	buf_init(&names, PLAN_SQL_BYTES_MAX);
	size_t at = r->out.len;
	rewrite_replace(r, "VALUES(");
	do {
		buf_printf(&names, "%s%.*s", names.len ? "," : "(", (int)r->tok.text.n,
			   (const char *)r->tok.text.p);
		rewrite_skip(r);
		r->failed |= !rewrite_skip_if(r, "=");
		rewrite_until(r, true, "ON RETURNING");
	} while (!r->failed && lexeme_is_symbol(&r->tok, ",") && (rewrite_same(r), true));
	rewrite_put(r, ")");
	buf_append(&names, ")", 1);
	rewrite_insert(r, at, buf_str(&names));
	r->failed |= !buf_ok(&names);
	buf_done(&names);
}

static void change(struct rewrite *r)
{
	bool inserts = lexeme_in(&r->tok, "INSERT REPLACE");

	rewrite_same(r);
	rewrite_skip_if(r, "LOW_PRIORITY DELAYED HIGH_PRIORITY");
	struct lexeme next = rewrite_peek(r, 1);
	if (lexeme_is(&r->tok, "IGNORE") && !lexeme_is(&next, "SET"))
		rewrite_replace(r, "OR IGNORE");
	if (!inserts)
		return;
	rewrite_until(r, false, "SET VALUES VALUE SELECT WITH DEFAULT");
	if (lexeme_is(&r->tok, "SET"))
		assignments(r);
	else if (lexeme_is(&r->tok, "VALUE") && lexeme_is_symbol(&r->last, ")"))
		rewrite_replace(r, "VALUES");
}

static void alter_table(struct rewrite *r)
{
	rewrite_until(r, false, "ADD");
	rewrite_same(r);
	if (lexeme_in(&r->tok,
		      "CONSTRAINT PRIMARY FOREIGN UNIQUE CHECK INDEX KEY FULLTEXT SPATIAL"))
		return;
	if (lexeme_is(&r->tok, "COLUMN"))
		rewrite_same(r);
	if (!rewrite_ends(r))
		rewrite_added_column(r);
}

bool rewrite_statement(struct rewrite *r)
{
	struct lexeme second = rewrite_peek(r, 1), third = rewrite_peek(r, 2);
	bool creates = lexeme_is(&r->tok, "CREATE");

	if (lexeme_in(&r->tok, "SAVEPOINT RELEASE") ||
	    (lexeme_is(&r->tok, "ROLLBACK") &&
	     (lexeme_is(&second, "TO") || lexeme_is(&third, "TO")))) {
		savepoint(r);
	} else if (lexeme_is(&r->tok, "DROP") && lexeme_is(&second, "INDEX")) {
		drop_index(r);
	} else if (lexeme_is(&r->tok, "REINDEX")) {
		reindex(r);
	} else if (creates && lexeme_is(&second, "TABLE")) {
		rewrite_same(r);
		rewrite_same(r);
		rewrite_table(r);
	} else if (lexeme_is(&r->tok, "ALTER") && lexeme_is(&second, "TABLE")) {
		alter_table(r);
	} else if (lexeme_in(&r->tok, "INSERT REPLACE UPDATE")) {
		change(r);
	} else if (!lexeme_in(&r->tok, "SELECT VALUES WITH DELETE EXPLAIN") &&
		   !(creates && lexeme_in(&second, "VIEW INDEX UNIQUE"))) {
		return false;
	}
	r->failed |= r->is_mysql && !rewrite_ends(r);
	rewrite_until(r, false, NULL);
	return r->changed && !r->failed && rewrite_ends(r) && buf_ok(&r->out) && buf_ok(&r->more);
}

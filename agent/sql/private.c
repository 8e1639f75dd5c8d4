#include "agent/sql/private.h"

#include "common/mysql/temporary.h"
#include "common/sql_token.h"
#include "common/sqlite/sql_reads.h"

#include <string.h>
#include <strings.h>

#define DEPTH_MAX 128 /* SQLite's parser rejects deeper nesting */

struct private_scan {
	struct slice sql;
	size_t at;
	struct token before;
	bool expected; /* a table's name comes next, */
	bool listed;   /* and more after commas, perhaps in parentheses */
	bool on;       /* CREATE INDEX, CREATE TRIGGER: the first ON names a table */
	unsigned depth;
	bool in_from[DEPTH_MAX]; /* by depth: a comma there is followed by another table */
	/* After CREATE VIRTUAL TABLE … USING: */
	bool is_virtual, module, content;
};

static void expect(struct private_scan *l, bool listed)
{
	l->expected = true;
	l->listed = listed;
	if (listed)
		l->in_from[l->depth] = true;
}

/* Tokens allowed between the keyword that announces a table and its name. */
static bool is_between(const struct private_scan *l, struct token t)
{
	static const char *const words[] = {"if", "not", "exists", "or", NULL};
	static const char *const actions[] = {"ignore", "replace",  "abort",
					      "fail",	"rollback", NULL};

	return token_is_any(t, words) ||
	       (token_is_word(l->before, "or") && token_is_any(t, actions));
}

static void open_parenthesis(struct private_scan *l)
{
	static const char *const queries[] = {"select", "values", "with", NULL};
	bool tables = l->expected && l->listed && !token_is_any(token_peek(l->sql, l->at), queries);

	if (l->depth + 1 < DEPTH_MAX)
		l->depth++;
	l->in_from[l->depth] = l->expected = tables;
}

/* Keywords and signs that determine what follows. */
static void follow(struct private_scan *l, struct token t)
{
	static const char *const single[] = {"into",	"update",  "table", "references", "in",
					     "analyze", "reindex", "view",  NULL};
	/* Not WINDOW and BEGIN, which can be aliases. */
	static const char *const ends[] = {"where",	"group",     "order", "limit",	"having",
					   "union",	"except",    "set",   "select", "values",
					   "intersect", "returning", NULL};

	if (token_is_char(t, '('))
		open_parenthesis(l);
	else if (token_is_char(t, ')') && l->depth > 0)
		l->in_from[l->depth--] = l->expected = false;
	else if (token_is_char(t, ',') && l->in_from[l->depth])
		expect(l, true);
	else if (token_is_word(t, "join") ||
		 (token_is_word(t, "from") && !token_is_word(l->before, "distinct")))
		expect(l, true);
	else if (token_is_any(t, single) || (token_is_word(t, "on") && l->on) ||
		 (token_is_word(t, "to") && token_is_word(l->before, "rename")))
		expect(l, false);
	else if (token_is_any(t, ends))
		l->in_from[l->depth] = false;
	if (token_is_word(t, "index") || token_is_word(t, "trigger"))
		l->on = true;
	else if (token_is_word(t, "on"))
		l->on = false;
	l->is_virtual |= token_is_word(t, "virtual");
}

/* A module's arguments are not table names, except that a full-text index may use another table's
 * content. FTS5 also accepts an abbreviated option name. */
static bool is_content(struct private_scan *l, struct token t)
{
	if (t.kind == TOKEN_WORD && t.text.n <= strlen("content") &&
	    strncasecmp("content", (const char *)t.text.p, t.text.n) == 0 &&
	    token_is_char(token_peek(l->sql, l->at), '='))
		l->content = true;
	else if (token_is_char(t, ','))
		l->content = false;
	return l->content;
}

static struct slice unquoted(struct token t)
{
	if (t.kind != TOKEN_QUOTED && t.kind != TOKEN_STRING)
		return t.text;
	return slice_of(t.text.p + 1, t.text.n > 2 ? t.text.n - 2 : 0);
}

/* The next token; *ret_table: it is in the place of a table's name. */
static struct token next(struct private_scan *l, bool *ret_table)
{
	struct token t = token_next(l->sql, &l->at);
	bool named = t.kind != TOKEN_OTHER && t.kind != TOKEN_PARAM;

	*ret_table = false;
	l->module |= l->is_virtual && token_is_word(t, "using");
	if (token_is_char(t, ';')) {
		*l = (struct private_scan){.sql = l->sql, .at = l->at};
	} else if (l->module) {
		*ret_table = is_content(l, t);
	} else if (l->expected && named && !is_between(l, t)) {
		/* schema.name */
		*ret_table = true;
		l->expected = token_is_char(token_peek(l->sql, l->at), '.');
		if (t.kind == TOKEN_WORD)
			follow(l, t);
	} else if (!l->expected || !token_is_char(t, '.')) {
		follow(l, t);
	}
	l->before = t;
	return t;
}

bool private_named(struct slice sql, bool (*take)(void *ctx, struct slice name), void *ctx)
{
	struct private_scan l = {.sql = sql};
	struct token t;
	bool table;

	if (sql.n == 0 || !memchr(sql.p, '@', sql.n))
		return false;
	while ((t = next(&l, &table)).kind != TOKEN_END) {
		struct slice name = unquoted(t);
		if (table && memchr(name.p, '@', name.n) && (!take || take(ctx, name)))
			return true;
	}
	return false;
}

bool private_tables(struct slice sql, bool (*take)(void *ctx, struct slice name), void *ctx)
{
	struct private_scan l = {.sql = sql};
	struct token t;
	bool table;

	while ((t = next(&l, &table)).kind != TOKEN_END)
		if (table && take(ctx, unquoted(t)))
			return true;
	return false;
}

bool private_is_others(const char *user, struct slice table)
{
	const uint8_t *at = table.n ? memrchr(table.p, '@', table.n) : NULL;
	size_t owner_n = at ? (size_t)(table.p + table.n - at - 1) : 0;

	return owner_n > 0 && !(owner_n == strcspn(user, "@") &&
				strncasecmp((const char *)at + 1, user, owner_n) == 0);
}

bool private_may_be_hidden(struct slice sql)
{
	size_t before = strlen("drover");

	for (size_t i = before; i < sql.n; i++) {
		const uint8_t *line = memchr(sql.p + i, '_', sql.n - i);
		if (!line)
			break;
		i = (size_t)(line - sql.p);
		struct slice rest = slice_of(line - before, sql.n - i + before);
		if ((line[-1] | 0x20) == 'r' &&
		    (temporary_is(rest) || slice_begins_nocase(rest, SQL_CHECK_TABLE)))
			return true;
	}
	return false;
}

bool private_checks_table(struct slice sql)
{
	size_t at = 0;

	if (!private_may_be_hidden(sql))
		return false;
	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_is_name(t, false, slice_str(SQL_CHECK_TABLE)))
			return true;
	return false;
}

bool private_temporary(struct slice sql, const char *own)
{
	struct private_scan l = {.sql = sql};
	struct token t;
	bool table, drops = false;

	if (!private_may_be_hidden(sql))
		return false;
	while ((t = next(&l, &table)).kind != TOKEN_END) {
		struct slice name = unquoted(t);
		drops = token_is_word(t, "drop") || (drops && !token_is_char(t, ';'));
		if (temporary_is(name) && (table || drops || t.kind != TOKEN_STRING) &&
		    !(own && name.n >= strlen(own) && memcmp(name.p, own, strlen(own)) == 0))
			return true;
	}
	return false;
}

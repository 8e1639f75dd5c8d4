#include "common/mysql/schema/sqlite_text.h"

#include "common/sql_token.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define NAME_BYTES_MAX 1024

bool sqlite_text_is_first_release(struct slice table)
{
	size_t at = 0;

	if (!token_take(table, &at, "CREATE TABLE"))
		return false;
	struct token t = token_next(table, &at);
	if (t.kind != TOKEN_QUOTED || t.text.p[0] == '[' || !token_take(table, &at, "("))
		return false;
	token_take_item(table, &at);
	return token_take(table, &at, ",") && slice_begins(slice_from(table, at - 2), " , ") &&
	       !memchr(table.p, '\n', at);
}

/* --- differences from MySQL --- */

static bool has_comment(struct slice sql)
{
	for (size_t at = 0; at < sql.n;) {
		size_t end = token_skip_space(sql, at);
		for (; at < end; at++)
			if (!isspace(sql.p[at]))
				return true;
		token_next(sql, &at);
	}
	return false;
}

bool sqlite_text_lexes_alike(struct slice sql)
{
	return !sql.n || (!memchr(sql.p, '\\', sql.n) && !has_comment(sql));
}

static bool has_letters(struct slice text)
{
	for (size_t i = 0; i < text.n; i++)
		if (isalpha(text.p[i]))
			return true;
	return false;
}

/* In SQLite || concatenates, / divides integers, LIKE ignores case, and length() counts characters.
 */
bool sqlite_text_put_condition(struct slice condition, struct buf *out)
{
	size_t at = 0, copied = 0;
	struct token t;

	while ((t = token_next(condition, &at)).kind != TOKEN_END) {
		struct token next = token_peek(condition, at);
		if (token_is_char(t, '/') || (token_is_char(t, '|') && token_is_char(next, '|')) ||
		    (token_is_word(t, "LIKE") &&
		     (next.kind != TOKEN_STRING || has_letters(next.text))))
			return false;
		if (token_is_word(t, "length") && token_is_char(next, '(')) {
			buf_append(out, condition.p + copied, at - t.text.n - copied);
			buf_put_text(out, "char_length");
			copied = at;
		}
	}
	buf_append(out, condition.p + copied, condition.n - copied);
	return true;
}

const char *sqlite_text_unusual_rule(struct slice sql)
{
	struct token t, last = {0};
	size_t at = 0;
	unsigned depth = 0;

	token_take(sql, &at, "CREATE");
	bool index = !token_take(sql, &at, "TABLE");
	if (index && !token_take(sql, &at, "UNIQUE"))
		return NULL;
	for (; (t = token_next(sql, &at)).kind != TOKEN_END; last = t) {
		struct token next = token_peek(sql, at);
		depth += token_is_char(t, '(');
		depth -= token_is_char(t, ')');
		if (token_is_word(t, "COLLATE") && (index || depth > 1))
			return "COLLATE in a unique key or a CHECK";
		if (token_is_word(t, "COLLATE") &&
		    !token_is_name(next, true, slice_str("BINARY")) &&
		    !token_is_name(next, true, slice_str("NOCASE")))
			return "a collation other than BINARY and NOCASE";
		if (token_is_word(last, "ON") && token_is_word(t, "CONFLICT") &&
		    !token_is_word(next, "ABORT"))
			return "an ON CONFLICT clause";
		if (token_is_word(last, "INITIALLY") && token_is_word(t, "DEFERRED"))
			return "a deferred foreign key";
	}
	return NULL;
}

bool sqlite_text_is_column(struct slice definition)
{
	struct buf b;
	size_t at = 0;

	/* An open quote or comment would hide this parenthesis. */
	buf_init(&b, definition.n + 2);
	buf_append(&b, definition.p, definition.n);
	buf_append(&b, ")", 1);
	token_take_item(buf_slice(&b), &at);
	bool whole = token_take(buf_slice(&b), &at, ")") && at == definition.n + 1;
	buf_done(&b);
	return whole && !token_occurs(definition, ";");
}

/* --- copies --- */

static void skip_parentheses(struct slice sql, size_t *at)
{
	if (token_take(sql, at, "("))
		token_take_group(sql, at);
}

/* *at is after REFERENCES. */
static void skip_references(struct slice sql, size_t *at)
{
	token_next(sql, at);
	skip_parentheses(sql, at);
	for (;;) {
		if (token_take(sql, at, "ON")) {
			token_next(sql, at);
			if (!token_take(sql, at, "SET"))
				token_take(sql, at, "NO");
		} else if (!token_take(sql, at, "MATCH")) {
			break;
		}
		token_next(sql, at);
	}
	size_t ahead = *at;
	token_take(sql, &ahead, "NOT");
	if (!token_take(sql, &ahead, "DEFERRABLE"))
		return;
	if (token_take(sql, &ahead, "INITIALLY"))
		token_next(sql, &ahead);
	*at = ahead;
}

/* Does a foreign key begin with the token that ends at *at? Then *at moves past it. */
static bool take_foreign_key(struct slice sql, struct token t, size_t *at)
{
	size_t ahead = *at;

	if (token_is_char(t, ','))
		t = token_next(sql, &ahead);
	if (token_is_word(t, "CONSTRAINT")) {
		token_next(sql, &ahead);
		t = token_next(sql, &ahead);
	}
	if (token_is_word(t, "FOREIGN")) {
		token_next(sql, &ahead);
		skip_parentheses(sql, &ahead);
		t = token_next(sql, &ahead);
	}
	if (!token_is_word(t, "REFERENCES"))
		return false;
	skip_references(sql, &ahead);
	*at = ahead;
	return true;
}

static bool put_dependent_name(struct token t, const struct sqlite_copy *copy, struct buf *out)
{
	char name[NAME_BYTES_MAX];
	struct buf joined;

	if (!token_name(t, true, name, sizeof name))
		return false;
	bool prefixed = strlen(name) > copy->from.n && name[copy->from.n] == '.' &&
			strncasecmp(name, (const char *)copy->from.p, copy->from.n) == 0;
	buf_init(&joined, 2 * NAME_BYTES_MAX);
	buf_append(&joined, copy->to.p, copy->to.n);
	buf_printf(&joined, ".%s", prefixed ? name + copy->from.n + 1 : name);
	buf_put_quoted(out, '`', buf_slice(&joined));
	bool fits = buf_ok(&joined);
	buf_done(&joined);
	return fits;
}

/* What follows the name. A table's foreign keys to itself keep their parent, as in MySQL. */
static void put_body(struct slice sql, size_t at, const struct sqlite_copy *copy, bool is_view,
		     struct buf *out)
{
	bool renames = !slice_eq(copy->from, copy->to) && !is_view;
	struct token t, last = {0};
	size_t copied = at;

	for (; (t = token_next(sql, &at)).kind != TOKEN_END; last = t) {
		size_t begin = at - t.text.n;
		bool names = renames && token_is_name(t, true, copy->from) &&
			     (token_is_word(last, "ON") || token_is_word(last, "UPDATE") ||
			      token_is_char(token_peek(sql, at), '.'));
		if (!names && !(copy->drops_foreign_keys && take_foreign_key(sql, t, &at)))
			continue;
		buf_append(out, sql.p + copied, begin - copied);
		if (names)
			buf_put_quoted(out, '`', copy->to);
		copied = at;
	}
	buf_append(out, sql.p + copied, sql.n - copied);
}

bool sqlite_text_put_copy(struct slice sql, const struct sqlite_copy *copy, struct buf *out)
{
	size_t at = 0;

	if (!token_take(sql, &at, "CREATE"))
		return false;
	if (!token_take(sql, &at, "UNIQUE"))
		token_take(sql, &at, "VIRTUAL");
	struct token kind = token_next(sql, &at);
	bool is_view = token_is_word(kind, "VIEW"),
	     dependent = token_is_word(kind, "INDEX") || token_is_word(kind, "TRIGGER");
	if (!dependent && !is_view && !token_is_word(kind, "TABLE"))
		return false;
	buf_append(out, sql.p, at);
	buf_put_text(out, copy->if_not_exists ? " IF NOT EXISTS " : " ");
	struct token name = token_next(sql, &at);
	if (dependent ? slice_eq(copy->from, copy->to) : token_is_name(name, true, copy->to))
		buf_append(out, name.text.p, name.text.n);
	else if (!dependent)
		buf_put_quoted(out, '`', copy->to);
	else if (!put_dependent_name(name, copy, out))
		return false;
	put_body(sql, at, copy, is_view, out);
	return true;
}

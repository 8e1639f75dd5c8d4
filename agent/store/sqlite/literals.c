#include "agent/store/sqlite/literals.h"

#include "common/sql_token.h"
#include "common/proto/value.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool take_string(struct slice sql, struct token t, struct buf *values)
{
	uint8_t space[LITERALS_TEXT_MAX];
	struct value v = value_text(token_content(sql, t, space));

	if (v.s.p)
		value_put(values, &v);
	return v.s.p != NULL;
}

static bool is_literal(const struct token *t)
{
	return t->kind == TOKEN_STRING || (t->text.p[0] >= '0' && t->text.p[0] <= '9');
}

static bool is_decimal(struct slice s)
{
	size_t points = 0;

	for (size_t i = 0; i < s.n && points < 2; i++)
		points += s.p[i] == '.' ? 1 : s.p[i] < '0' || s.p[i] > '9' ? 2 : 0;
	return points == 1;
}

/* Writes the token's value, if it is a literal that can be a parameter. */
static bool take(struct slice sql, const struct token *t, struct buf *values)
{
	char digits[24], *end;

	if (t->kind == TOKEN_STRING)
		return !token_is_blob(sql, *t) && take_string(sql, *t, values);
	if (t->text.p[-1] == '.' || t->text.n >= sizeof digits)
		return false;
	if (is_decimal(t->text)) {
		struct value text = value_text(t->text);
		value_put(values, &text);
		return true;
	}
	memcpy(digits, t->text.p, t->text.n);
	digits[t->text.n] = 0;
	errno = 0;
	struct value v = value_int(strtoll(digits, &end, 10));
	if (errno || *end)
		return false;
	value_put(values, &v);
	return true;
}

static bool is_own_function(const struct token *t)
{
	return t->text.n > 3 && t->text.p[2] == '_' &&
	       strncasecmp((const char *)t->text.p, "my", 2) == 0;
}

/* Does the text depend on the literals' spelling, or has it parameters already? */
static bool excludes(const struct token *t, bool reads)
{
	static const char *const words[] = {"GROUP",  "HAVING", "OVER",	     "WINDOW",	  "UNION",
					    "EXCEPT", "WITH",	"INTERSECT", "RETURNING", NULL};

	if (t->kind == TOKEN_PARAM || token_is_char(*t, ';') || token_is_word(*t, "my_program"))
		return true;
	return t->kind == TOKEN_WORD && !is_own_function(t) &&
	       (token_is_any(*t, words) || (reads && token_is_word(*t, "SELECT")));
}

/* Where the tokens are. */
struct token_context {
	int depth,
		call;  /* `call`: the depth of the outermost call of a built-in function; 0: none */
	bool searches; /* after FROM or WHERE, where SQLite looks for indexes */
	struct token before;
};

/* Whether the word before a parenthesis names a function that an index may use. */
static bool calls(const struct token *before)
{
	static const char *const others[] = {"IN", "AND", "OR",	    "NOT",  "WHERE",  "ON",
					     "IS", "BY",  "VALUES", "FROM", "EXISTS", NULL};

	return before->kind == TOKEN_QUOTED ||
	       (before->kind == TOKEN_WORD && !is_own_function(before) &&
		!token_is_any(*before, others));
}

static void move_on(struct token_context *at, const struct token *t)
{
	if (token_is_char(*t, '(')) {
		at->depth++;
		if (!at->call && calls(&at->before))
			at->call = at->depth;
	} else if (token_is_char(*t, ')')) {
		at->call = at->call == at->depth ? 0 : at->call;
		at->depth--;
	}
	if (t->kind == TOKEN_WORD)
		at->searches |= token_is_word(*t, "FROM") || token_is_word(*t, "WHERE");
	at->before = *t;
}

/* Beside a literal: an operator that makes it part of an expression, not of a comparison. */
static bool calculates(struct slice sql, const struct token *t)
{
	const uint8_t *p = t->text.p;

	if (t->kind != TOKEN_OTHER || t->text.n != 1)
		return false;
	return strchr("+-*/%&|~", *p) || /* also -> from its right: */
	       (*p == '>' && (p[-1] == '-' || p[-1] == '>')) || (*p == '<' && p[-1] == '<') ||
	       (p + 1 < sql.p + sql.n && (*p == '<' || *p == '>') && p[1] == *p);
}

/* Whether the literal may be part of an indexed expression. SQLite would not use the index if the
 * literal became a parameter. */
static bool may_be_indexed(const struct token_context *at, struct slice sql, size_t behind)
{
	if (!at->searches)
		return false;
	struct token after = token_peek(sql, behind);
	return at->call || calculates(sql, &at->before) || calculates(sql, &after);
}

uint32_t literals_take(struct slice sql, struct buf *text, struct buf *values)
{
	static const char *const verbs[] = {"SELECT", "INSERT",	 "UPDATE",
					    "DELETE", "REPLACE", NULL};
	size_t at = 0, copied = 0;
	struct token t = token_next(sql, &at);
	bool reads = token_is_word(t, "SELECT"), takes = !reads;
	bool distinct = false; /* IS DISTINCT FROM does not end the list of columns */
	struct token_context place = {.before = t};
	uint32_t n = 0;

	if (sql.n > LITERALS_TEXT_MAX || !token_is_any(t, verbs))
		return 0;
	for (; (t = token_next(sql, &at)).kind != TOKEN_END; move_on(&place, &t)) {
		size_t from = (size_t)(t.text.p - sql.p);
		if (excludes(&t, reads))
			return 0;
		if (t.kind == TOKEN_WORD) {
			takes |= place.depth == 0 && !distinct && token_is_word(t, "FROM");
			distinct = token_is_word(t, "DISTINCT");
			if (token_is_word(t, "ORDER") ||
			    (place.searches && token_is_word(t, "CASE")))
				takes = false;
		} else if (takes && is_literal(&t) && !may_be_indexed(&place, sql, at) &&
			   !(is_decimal(t.text) &&
			     (place.searches || token_is_char(place.before, '-'))) &&
			   take(sql, &t, values)) {
			if (++n > LITERALS_MAX)
				return 0;
			buf_append(text, sql.p + copied, from - copied);
			/* SQLite rounds a text as it does a literal; + removes the affinity. */
			buf_put_text(text, is_decimal(t.text) ? "(+CAST(? AS REAL))" : "?");
			copied = at;
		}
	}
	buf_append(text, sql.p + copied, sql.n - copied);
	return buf_ok(text) && buf_ok(values) ? n : 0;
}

#include "agent/planner/translate/lexer.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

struct lexer lexer_of(struct slice sql, bool plain_backslash)
{
	return (struct lexer){.p = sql.p,
			      .end = sql.n ? sql.p + sql.n : sql.p,
			      .plain_backslash = plain_backslash};
}

static int at(const struct lexer *l, size_t i)
{
	return (size_t)(l->end - l->p) > i ? l->p[i] : -1;
}

static bool is_word_byte(int c)
{
	return c >= 0x80 || isalnum(c) || c == '_' || c == '$';
}

/* Moves past the end of the comment; returns false if it has none. */
static bool skip_comment(struct lexer *l)
{
	const uint8_t *end = memmem(l->p + 2, (size_t)(l->end - l->p) - 2, "*/", 2);

	if (!end)
		return false;
	l->p = end + 2;
	return true;
}

static void skip_line(struct lexer *l)
{
	const uint8_t *end = memchr(l->p, '\n', (size_t)(l->end - l->p));

	l->p = end ? end + 1 : l->end;
}

static bool enter_executable(struct lexer *l)
{
	const uint8_t *p = l->p + 3;
	unsigned version = 0;

	while (p < l->end && isdigit(*p) && version < 1000000)
		version = version * 10 + (unsigned)(*p++ - '0');
	if (version > LEXER_VERSION)
		return skip_comment(l);
	l->p = p;
	l->executable = true;
	return true;
}

/* Skips blanks and comments. Returns false if a comment does not end. */
static bool skip_space(struct lexer *l, bool *ret_any)
{
	const uint8_t *begin = l->p;

	for (;;) {
		int c = at(l, 0), next = at(l, 1);
		if (c == ' ' || (c >= '\t' && c <= '\r')) {
			l->p++;
		} else if (c == '#' ||
			   (c == '-' && next == '-' && (at(l, 2) <= ' ' || at(l, 2) == 0x7f))) {
			skip_line(l);
		} else if (c == '/' && next == '*') {
			if (!(at(l, 2) == '!' ? enter_executable(l) : skip_comment(l)))
				return false;
		} else if (l->executable && c == '*' && next == '/') {
			l->executable = false;
			l->p += 2;
		} else {
			break;
		}
	}
	*ret_any = l->p != begin;
	return true;
}

/* Returns the position after the closing quote, NULL if there is none. */
static const uint8_t *quoted_end(const struct lexer *l, const uint8_t *p, uint8_t quote)
{
	bool escapes = !l->plain_backslash && (quote == '\'' || quote == '"');

	for (p++; p < l->end; p++) {
		if (*p == '\\' && escapes) {
			p++;
		} else if (*p == quote) {
			if (p + 1 < l->end && p[1] == quote && quote != ']')
				p++;
			else
				return p + 1;
		}
	}
	return NULL;
}

static enum token_kind quoted(struct lexer *l, size_t prefix, uint8_t quote, enum token_kind kind)
{
	const uint8_t *end = quoted_end(l, l->p + prefix, quote);

	l->p = end ? end : l->end;
	return end ? kind : TOKEN_BAD;
}

static void skip_word(struct lexer *l)
{
	while (l->p < l->end && is_word_byte(*l->p))
		l->p++;
}

static enum token_kind number(struct lexer *l)
{
	if (at(l, 0) == '0' && (at(l, 1) | 0x20) == 'x' && isxdigit(at(l, 2) < 0 ? 0 : at(l, 2))) {
		skip_word(l);
		return TOKEN_HEX;
	}
	while (l->p < l->end && (isdigit(*l->p) || *l->p == '.'))
		l->p++;
	if ((at(l, 0) | 0x20) == 'e') {
		int next = at(l, 1);
		size_t sign = next == '+' || next == '-';
		if (at(l, 1 + sign) >= '0' && at(l, 1 + sign) <= '9') {
			l->p += 1 + sign;
			while (l->p < l->end && isdigit(*l->p))
				l->p++;
			return TOKEN_NUMBER;
		}
	}
	if (l->p < l->end && is_word_byte(*l->p)) {
		skip_word(l); /* a name may begin with digits */
		return TOKEN_WORD;
	}
	return TOKEN_NUMBER;
}

static enum token_kind variable(struct lexer *l)
{
	l->p += at(l, 1) == '@' ? 2 : 1;
	int quote = at(l, 0);
	if (quote == '`' || quote == '\'' || quote == '"')
		return quoted(l, 0, (uint8_t)quote, TOKEN_VARIABLE);
	while (l->p < l->end && (is_word_byte(*l->p) || *l->p == '.'))
		l->p++;
	return TOKEN_VARIABLE;
}

static enum token_kind symbol(struct lexer *l)
{
	static const char *const long_ones[] = {"<=>", "->>", "<=", ">=", "<>", "!=", "==",
						"||",  "&&",  "<<", ">>", ":=", "->", NULL};

	for (size_t i = 0; long_ones[i]; i++) {
		size_t n = strlen(long_ones[i]);
		if ((size_t)(l->end - l->p) >= n && memcmp(l->p, long_ones[i], n) == 0) {
			l->p += n;
			return TOKEN_SYMBOL;
		}
	}
	l->p++;
	return TOKEN_SYMBOL;
}

static enum token_kind scan(struct lexer *l)
{
	int c = at(l, 0), next = at(l, 1);

	if (c < 0)
		return TOKEN_END;
	if (next == '\'' && (c | 0x20) == 'x')
		return quoted(l, 1, '\'', TOKEN_BLOB);
	if (next == '\'' && (c | 0x20) == 'b')
		return quoted(l, 1, '\'', TOKEN_BITS);
	if (isdigit(c) || (c == '.' && next >= '0' && next <= '9'))
		return number(l);
	if (is_word_byte(c) && c != '$') {
		skip_word(l);
		return TOKEN_WORD;
	}
	switch (c) {
	case '`':
		return quoted(l, 0, '`', TOKEN_NAME);
	case '[':
		return quoted(l, 0, ']', TOKEN_NAME);
	case '\'':
		return quoted(l, 0, '\'', TOKEN_TEXT);
	case '"':
		return quoted(l, 0, '"', TOKEN_DOUBLE);
	case '@':
		return variable(l);
	case '?':
	case '$':
		l->p++;
		skip_word(l);
		return TOKEN_PARAM;
	case ':':
		if (next != '=' && is_word_byte(next)) {
			l->p++;
			skip_word(l);
			return TOKEN_PARAM;
		}
		return symbol(l);
	default:
		return symbol(l);
	}
}

struct token lexer_next(struct lexer *l)
{
	struct token t = {.kind = TOKEN_BAD};

	if (!skip_space(l, &t.spaced)) {
		t.text = slice_of(l->p, (size_t)(l->end - l->p));
		l->p = l->end;
		return t;
	}
	const uint8_t *begin = l->p;
	t.kind = scan(l);
	t.text = slice_of(begin, (size_t)(l->p - begin));
	return t;
}

struct token lexer_peek(const struct lexer *l)
{
	struct lexer copy = *l;

	return lexer_next(&copy);
}

static bool same(struct slice s, const char *word, size_t n)
{
	return s.n == n && strncasecmp((const char *)s.p, word, n) == 0;
}

bool token_is(const struct token *t, const char *word)
{
	return t->kind == TOKEN_WORD && same(t->text, word, strlen(word));
}

bool token_is_symbol(const struct token *t, const char *symbol)
{
	return t->kind == TOKEN_SYMBOL && slice_eq(t->text, slice_str(symbol));
}

bool token_in(const struct token *t, const char *words)
{
	if (t->kind != TOKEN_WORD)
		return false;
	while (*words) {
		size_t n = strcspn(words, " ");
		if (same(t->text, words, n))
			return true;
		words += n + (words[n] == ' ');
	}
	return false;
}

bool token_names(const struct token *t)
{
	return t->kind == TOKEN_WORD || t->kind == TOKEN_NAME || t->kind == TOKEN_DOUBLE;
}

static void unescape(uint8_t c, struct buf *b)
{
	static const char from[] = "0nrtbZ", to[] = "\0\n\r\t\b\x1a";
	const char *found = c ? strchr(from, c) : NULL;

	/* \% and \_ are kept for LIKE. */
	if (c == '%' || c == '_')
		buf_append(b, "\\", 1);
	if (found)
		c = (uint8_t)to[found - from];
	buf_append(b, &c, 1);
}

void token_value(const struct token *t, bool plain_backslash, struct buf *ret_value)
{
	const uint8_t *p = t->text.p;

	if (t->kind == TOKEN_WORD || t->kind == TOKEN_NUMBER || t->text.n < 2) {
		buf_append(ret_value, p, t->text.n);
		return;
	}
	const uint8_t *end = p + t->text.n;
	uint8_t quote = end[-1];
	bool escapes = !plain_backslash && (quote == '\'' || quote == '"');
	for (p++, end--; p < end;) {
		const uint8_t *run = p;
		while (p < end && *p != quote && !(escapes && *p == '\\'))
			p++;
		buf_append(ret_value, run, (size_t)(p - run));
		if (p + 1 < end && *p == '\\' && escapes)
			unescape(p[1], ret_value);
		else if (p < end)
			buf_append(ret_value, p, 1);
		p += 2;
	}
}

bool token_copy(const struct token *t, char *ret_name, size_t size)
{
	struct buf b;

	buf_init(&b, size);
	token_value(t, false, &b);
	bool ok = buf_ok(&b) && b.len > 0 && b.len < size && !memchr(b.data, 0, b.len);
	if (ok) {
		memcpy(ret_name, b.data, b.len);
		ret_name[b.len] = 0;
	}
	buf_done(&b);
	return ok;
}

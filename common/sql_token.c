#include "common/sql_token.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

static bool is_name_byte(uint8_t c)
{
	static const bool is[256] = {['0' ... '9'] = true, ['A' ... 'Z'] = true,
				     ['a' ... 'z'] = true, ['_'] = true,
				     ['$'] = true,	   [0x80 ... 0xff] = true};

	return is[c];
}

/* A doubled quote inside stands for one quote. */
size_t token_skip_quoted(struct slice s, size_t at)
{
	uint8_t close = s.p[at] == '[' ? ']' : s.p[at];

	for (at++; at < s.n; at += 2) {
		const uint8_t *end = memchr(s.p + at, close, s.n - at);
		if (!end)
			break;
		at = (size_t)(end - s.p);
		if (close == ']' || at + 1 == s.n || s.p[at + 1] != close)
			return at + 1;
	}
	return s.n;
}

size_t token_skip_comment(struct slice s, size_t at)
{
	const uint8_t *end;

	if (at + 1 >= s.n)
		return at;
	if (s.p[at] == '-' && s.p[at + 1] == '-') {
		end = memchr(s.p + at, '\n', s.n - at);
		return end ? (size_t)(end - s.p) + 1 : s.n;
	}
	if (s.p[at] != '/' || s.p[at + 1] != '*')
		return at;
	end = s.n - at > 2 ? memmem(s.p + at + 2, s.n - at - 2, "*/", 2) : NULL;
	return end ? (size_t)(end - s.p) + 2 : s.n;
}

size_t token_skip_space(struct slice s, size_t at)
{
	for (;;) {
		size_t start = at;

		while (at < s.n && isspace(s.p[at]))
			at++;
		/* Only these bytes can begin a comment or a byte order mark. */
		if (at == s.n || (s.p[at] != '-' && s.p[at] != '/' && s.p[at] != 0xef))
			return at;
		/* A byte order mark, as in concatenated files. SQLite treats it as white space. */
		if (s.n - at >= 3 && memcmp(s.p + at, "\xef\xbb\xbf", 3) == 0)
			at += 3;
		at = token_skip_comment(s, at);
		if (at == start)
			return at;
	}
}

static size_t skip_name(struct slice s, size_t at)
{
	while (at < s.n && is_name_byte(s.p[at]))
		at++;
	return at;
}

/* The sign of an exponent needs a digit after it: in 0x1e--, a comment begins. */
static size_t skip_number(struct slice s, size_t at)
{
	/* SQLite 3.40 lets a keyword follow directly: 0x1JOIN */
	if (s.n - at > 2 && s.p[at] == '0' && tolower(s.p[at + 1]) == 'x' &&
	    isxdigit(s.p[at + 2])) {
		for (at += 2; at < s.n && isxdigit(s.p[at]);)
			at++;
		return at;
	}
	while (at < s.n && (isalnum(s.p[at]) || s.p[at] == '.' ||
			    ((s.p[at] == '+' || s.p[at] == '-') && tolower(s.p[at - 1]) == 'e' &&
			     at + 1 < s.n && isdigit(s.p[at + 1]))))
		at++;
	return at;
}

struct token token_next(struct slice s, size_t *at)
{
	struct token t = {.kind = TOKEN_OTHER};
	size_t from = *at, end;

	from += from < s.n && s.p[from] == ' ';
	/* Nothing else begins white space or a comment. */
	if (from < s.n &&
	    (s.p[from] <= ' ' || s.p[from] == '-' || s.p[from] == '/' || s.p[from] == 0xef))
		from = token_skip_space(s, from);
	if (from == s.n) {
		*at = from;
		return (struct token){.kind = TOKEN_END, .text = slice_from(s, from)};
	}
	uint8_t c = s.p[from];
	if (c == '\'' || c == '"' || c == '`' || c == '[') {
		t.kind = c == '\'' ? TOKEN_STRING : TOKEN_QUOTED;
		end = token_skip_quoted(s, from);
	} else if (c == '?') {
		t.kind = TOKEN_PARAM; /* a keyword may follow directly: ?LIMIT */
		for (end = from + 1; end < s.n && isdigit(s.p[end]);)
			end++;
	} else if (c == '$' || c == ':' || c == '@') {
		t.kind = TOKEN_PARAM;
		end = skip_name(s, from + 1);
	} else if (isdigit(c)) {
		end = skip_number(s, from);
	} else if (is_name_byte(c)) {
		t.kind = TOKEN_WORD;
		end = skip_name(s, from);
	} else {
		end = from + 1;
	}
	t.text = slice_of(s.p + from, end - from);
	*at = end;
	return t;
}

struct token token_peek(struct slice sql, size_t at)
{
	return token_next(sql, &at);
}

bool token_is_word(struct token t, const char *word)
{
	/* Compare the first letter first, since it usually differs. */
	return t.kind == TOKEN_WORD && (t.text.p[0] | 0x20) == (word[0] | 0x20) &&
	       t.text.n == strlen(word) && strncasecmp((const char *)t.text.p, word, t.text.n) == 0;
}

bool token_is_any(struct token t, const char *const *words)
{
	while (*words && !token_is_word(t, *words))
		words++;
	return *words != NULL;
}

bool token_name(struct token t, bool strings, char *ret_name, size_t size)
{
	struct slice s = t.text;
	size_t n = 0;

	if (t.kind == TOKEN_WORD) {
		if (s.n >= size)
			return false;
		memcpy(ret_name, s.p, s.n);
		ret_name[s.n] = 0;
		return true;
	}
	if ((t.kind != TOKEN_QUOTED && !(strings && t.kind == TOKEN_STRING)) || s.n < 2)
		return false;
	for (size_t i = 1; i + 1 < s.n; i++) {
		if (n + 1 >= size || s.p[i] == 0)
			return false;
		ret_name[n++] = (char)s.p[i];
		i += s.p[i] == s.p[0] && s.p[0] != '['; /* a doubled quote */
	}
	ret_name[n] = 0;
	return true;
}

bool token_is_name(struct token t, bool strings, struct slice name)
{
	char text[1024];

	return token_name(t, strings, text, sizeof text) && slice_is(name, text);
}

bool token_is_blob(struct slice sql, struct token t)
{
	size_t at = (size_t)(t.text.p - sql.p);

	return t.kind == TOKEN_STRING && at > 0 && (sql.p[at - 1] | 0x20) == 'x' &&
	       (at == 1 || !is_name_byte(sql.p[at - 2]));
}

struct slice token_content(struct slice sql, struct token t, uint8_t *space)
{
	const uint8_t *p = t.text.p + 1, *end = t.text.p + t.text.n, *quote;
	uint8_t close = t.text.p[0] == '[' ? ']' : t.text.p[0], *to = space;

	for (bool blob = token_is_blob(sql, t); blob && end - p > 2; p += 2)
		*to++ = (uint8_t)(hex_digit(p[0]) << 4 | hex_digit(p[1]));
	for (; (quote = memchr(p, close, (size_t)(end - p))); p = quote + 2) {
		to = mempcpy(to, p, (size_t)(quote - p));
		if (quote + 1 == end)
			return slice_of(space, (size_t)(to - space));
		*to++ = close;
	}
	return (struct slice){0};
}

bool token_take(struct slice sql, size_t *at, const char *pattern)
{
	size_t after = *at;

	for (size_t n; *pattern; pattern += n + (pattern[n] != 0)) {
		struct token t = token_next(sql, &after);
		n = (size_t)(strchrnul(pattern, ' ') - pattern);
		if (*pattern == '_' && n == 1 ? t.kind == TOKEN_END
					      : !slice_eq_nocase(t.text, slice_of(pattern, n)))
			return false;
	}
	*at = after;
	return true;
}

bool token_seek(struct slice sql, size_t *at, const char *pattern)
{
	while (!token_take(sql, at, pattern))
		if (token_next(sql, at).kind == TOKEN_END)
			return false;
	return true;
}

bool token_follows(struct slice sql, size_t at, const char *pattern)
{
	return token_take(sql, &at, pattern);
}

bool token_occurs(struct slice sql, const char *pattern)
{
	return token_seek(sql, &(size_t){0}, pattern);
}

bool token_seek_text(struct slice sql, size_t *at, struct slice text)
{
	if (*at == sql.n || !memmem(sql.p + *at, sql.n - *at, text.p, text.n))
		return false;
	for (struct token t; (t = token_next(sql, at)).kind != TOKEN_END;) {
		size_t from = *at - t.text.n;
		if (sql.n - from >= text.n && memcmp(t.text.p, text.p, text.n) == 0) {
			*at = from + text.n;
			return true;
		}
	}
	return false;
}

uint32_t token_take_rows(struct slice sql, size_t *at)
{
	uint32_t n = 0;

	for (; token_take(sql, at, n ? ", (" : "("); n++)
		token_take_group(sql, at);
	return n;
}

/* Returns the text up to the parenthesis that closes the one before *at, and moves past it. */
struct slice token_take_group(struct slice sql, size_t *at)
{
	size_t from = *at, depth = 1;
	struct token t;

	while (depth && (t = token_next(sql, at)).kind != TOKEN_END) {
		depth += token_is_char(t, '(');
		depth -= token_is_char(t, ')');
	}
	return slice_of(sql.p + from, *at - from);
}

struct slice token_take_item(struct slice sql, size_t *at)
{
	size_t from = *at;

	for (struct token t; (t = token_peek(sql, *at)).kind != TOKEN_END &&
			     !token_is_char(t, ',') && !token_is_char(t, ')');)
		if (token_is_char(token_next(sql, at), '('))
			token_take_group(sql, at);
	return slice_of(sql.p + from, *at - from);
}

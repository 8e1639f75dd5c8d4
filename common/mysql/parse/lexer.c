#include "common/mysql/parse/lexer.h"

#include <stdatomic.h>
#include <string.h>

enum {
	NAME = 1, /* may be in a bare name */
	DIGIT = 2,
	HEX = 4,
	SPACE = 8,
};

static const uint8_t classes[256] = {
	['\t' ... '\r'] = SPACE,
	[' '] = SPACE,
	['$'] = NAME,
	['_'] = NAME,
	['0' ... '9'] = NAME | DIGIT | HEX,
	['a' ... 'f'] = NAME | HEX,
	['A' ... 'F'] = NAME | HEX,
	['g' ... 'z'] = NAME,
	['G' ... 'Z'] = NAME,
	[0x80 ... 0xff] = NAME,
};

/* Returns the byte i positions ahead, or 0 past the end. */
static uint8_t ahead(const struct my_lexer *s, size_t i)
{
	return (size_t)(s->end - s->p) > i ? s->p[i] : 0;
}

static bool is(uint8_t c, unsigned class)
{
	return classes[c] & class;
}

static bool lenient(const struct my_lexer *s)
{
	return s->o->modes & PARSE_SQLITE_TOKENS;
}

static void skip(struct my_lexer *s, unsigned class)
{
	while (s->p < s->end && is(*s->p, class))
		s->p++;
}

static bool skip_comment(struct my_lexer *s)
{
	const uint8_t *end = memmem(s->p + 2, (size_t)(s->end - s->p) - 2, "*/", 2);

	if (!end)
		return false;
	s->p = end + 2;
	return true;
}

/* An executable comment that is not for this version may have others inside. */
static bool skip_executable(struct my_lexer *s)
{
	const uint8_t *begin = s->p;

	for (s->p += 2; s->end - s->p >= 2; s->p++) {
		if (memcmp(s->p, "*/", 2) == 0) {
			s->p += 2;
			return true;
		}
		if (memcmp(s->p, "/*", 2) == 0) {
			if (!skip_comment(s))
				break;
			s->p--;
		}
	}
	s->p = begin;
	return false;
}

static bool is_replaced(struct my_lexer s)
{
	return slice_begins(slice_of(s.p, (size_t)(s.end - s.p)), LEXER_ONLY_MYSQL) &&
	       skip_comment(&s) &&
	       slice_begins(slice_of(s.p, (size_t)(s.end - s.p)), " " LEXER_NOT_MYSQL);
}

static atomic_bool announces_compat;

void my_lexer_announce(bool compat)
{
	if (announces_compat != compat)
		announces_compat = compat;
}

static uint32_t version_of(const struct parse_options *o)
{
	return o->version != LEXER_VERSION ? o->version : announces_compat ? 80402 : 80036;
}

/* MySQL reads five or six digits as the version; others belong to the text. */
static bool enter_comment(struct my_lexer *s)
{
	bool mariadb = ahead(s, 2) == 'M' && ahead(s, 3) == '!';
	const uint8_t *p = s->p + (mariadb ? 4 : 3);
	uint32_t version = 0, digits = 0;

	if (!mariadb && ahead(s, 2) != '!')
		return skip_comment(s);
	while (digits < 6 && p + digits < s->end && is(p[digits], DIGIT))
		version = version * 10 + (uint32_t)(p[digits++] - '0');
	if (digits < 5 && !lenient(s))
		version = digits = 0;
	if (slice_begins(slice_of(s->p, (size_t)(s->end - s->p)), LEXER_NOT_MYSQL))
		version = 0;
	else if (mariadb ? !s->o->mariadb_version : is_replaced(*s))
		return skip_comment(s);
	if (version > (mariadb ? s->o->mariadb_version : version_of(s->o)))
		return lenient(s) ? skip_comment(s) : skip_executable(s);
	s->p = p + digits;
	s->executable = true;
	return true;
}

/* Returns false at a comment without end, or one that begins with `stop` unless that is NULL. */
static bool skip_space(struct my_lexer *s, const char *stop)
{
	for (;;) {
		uint8_t c = ahead(s, 0), next = ahead(s, 1);
		if (is(c, SPACE)) {
			s->p++;
		} else if (c == '#' ||
			   (c == '-' && next == '-' &&
			    (ahead(s, 2) <= ' ' || (ahead(s, 2) == 0x7f && lenient(s))))) {
			const uint8_t *end = memchr(s->p, '\n', (size_t)(s->end - s->p));
			s->p = end ? end + 1 : s->end;
		} else if (c == '/' && next == '*') {
			struct slice rest = slice_of(s->p, (size_t)(s->end - s->p));
			if ((stop && slice_begins(rest, stop)) || !enter_comment(s))
				return false;
		} else if (s->executable && c == '*' && next == '/') {
			s->executable = false;
			s->p += 2;
		} else {
			return true;
		}
	}
}

struct my_lexer my_lexer_of(struct slice sql, const struct parse_options *o)
{
	words_prepare();
	return (struct my_lexer){.begin = sql.p, .p = sql.p, .end = sql.p + sql.n, .o = o};
}

struct slice my_lexer_comment(const struct my_lexer *s, const char *opening)
{
	struct my_lexer at = *s;
	bool stopped = !skip_space(&at, opening);
	const uint8_t *begin = at.p;

	if (!stopped || !slice_begins(slice_of(begin, (size_t)(at.end - begin)), opening) ||
	    !skip_comment(&at))
		return (struct slice){0};
	return slice_from(slice_of(begin, (size_t)(at.p - 2 - begin)), strlen(opening));
}

static bool escapes(const struct my_lexer *s, uint8_t quote)
{
	return quote != '`' && !(s->o->modes & PARSE_NO_BACKSLASH_ESCAPES);
}

/* Takes what is quoted; s->p is at the first quote. */
static enum word quoted(struct my_lexer *s, enum word word)
{
	uint8_t quote = *s->p++;
	bool escaping = escapes(s, quote);

	s->p += slice_before_quote(slice_of(s->p, (size_t)(s->end - s->p)), quote);
	for (; s->p < s->end; s->p++) {
		if (*s->p == quote) {
			if (ahead(s, 1) != quote) {
				s->p++;
				return word;
			}
			s->p++;
		} else if (*s->p == '\\' && escaping) {
			s->p++;
		}
	}
	s->p = s->end;
	return S_BAD;
}

/* x'1f', b'101': S_BAD with other digits in it. */
static enum word quoted_digits(struct my_lexer *s, enum word word)
{
	const uint8_t *p = s->p += 2;

	while (s->p < s->end && (word == S_HEX ? is(*s->p, HEX) : *s->p == '0' || *s->p == '1'))
		s->p++;
	if (ahead(s, 0) != '\'' || (word == S_HEX && (s->p - p) % 2))
		return S_BAD;
	s->p++;
	return word;
}

static enum word number(struct my_lexer *s)
{
	const uint8_t *begin = s->p;
	enum word word = S_INTEGER;

	if (*s->p == '0' && (ahead(s, 1) == 'x' || ahead(s, 1) == 'b')) {
		enum word radix = s->p[1] == 'x' ? S_HEX : S_BITS;
		s->p += 2;
		while (s->p < s->end &&
		       (radix == S_HEX ? is(*s->p, HEX) : *s->p == '0' || *s->p == '1'))
			s->p++;
		if (s->p - begin > 2 && !is(ahead(s, 0), NAME))
			return radix;
		skip(s, NAME);
		return S_NAME;
	}
	skip(s, DIGIT);
	if (ahead(s, 0) == '.' && ahead(s, 1) != '.') {
		s->p++;
		skip(s, DIGIT);
		word = S_DECIMAL;
	}
	if ((ahead(s, 0) | 0x20) == 'e') {
		size_t sign = ahead(s, 1) == '+' || ahead(s, 1) == '-';
		if (is(ahead(s, 1 + sign), DIGIT)) {
			s->p += 1 + sign;
			skip(s, DIGIT);
			return S_FLOAT;
		}
	}
	if (word == S_INTEGER && is(ahead(s, 0), NAME)) {
		skip(s, NAME);
		return S_NAME; /* a name may begin with digits */
	}
	return word;
}

/* @name, @'name', also a host behind a user's name; "@@" alone, its name comes next. */
static enum word variable(struct my_lexer *s)
{
	s->p++;
	uint8_t c = ahead(s, 0);
	if (c == '@') {
		s->p++;
		if (!lenient(s))
			return S_SYSTEM;
		c = ahead(s, 0);
	}
	if (c == '`' || c == '\'' || c == '"')
		return quoted(s, S_VARIABLE);
	while (s->p < s->end && (is(*s->p, NAME) || *s->p == '.'))
		s->p++;
	return S_VARIABLE;
}

struct symbol {
	char text[4];
	uint16_t n, word;
};

/* Those of several bytes, longer ones first. */
static const struct symbol symbols[] = {
	{"<=>", 3, S_NULL_SAFE}, {"->>", 3, S_ARROW_TEXT}, {"<=", 2, S_LE},	{">=", 2, S_GE},
	{"<>", 2, S_NE},	 {"!=", 2, S_NE},	   {"<<", 2, S_LEFT},	{">>", 2, S_RIGHT},
	{"||", 2, S_PIPES},	 {"&&", 2, W_AND},	   {":=", 2, S_ASSIGN}, {"->", 2, S_ARROW},
};

static const uint16_t single[128] = {
	['='] = S_EQ,	 ['<'] = S_LT,	  ['>'] = S_GT,	       ['+'] = S_PLUS,	['-'] = S_MINUS,
	['*'] = S_STAR,	 ['/'] = S_SLASH, ['%'] = W_MOD,       ['|'] = S_OR,	['&'] = S_AND,
	['^'] = S_XOR,	 ['~'] = S_TILDE, ['!'] = S_BANG,      ['('] = S_OPEN,	[')'] = S_CLOSE,
	[','] = S_COMMA, ['.'] = S_DOT,	  [';'] = S_SEMICOLON, ['{'] = S_BRACE, ['}'] = S_BRACE_END,
	[':'] = S_COLON, ['?'] = S_PARAM,
};

static enum word symbol(struct my_lexer *s)
{
	uint8_t c = *s->p;
	size_t left = (size_t)(s->end - s->p);
	/* The symbols in the table all have one of these as their second character. */
	bool longer = left > 1 && memchr("=<>|&", s->p[1], 5);

	for (size_t i = 0; longer && i < sizeof symbols / sizeof symbols[0]; i++) {
		const struct symbol *y = &symbols[i];
		if (c == (uint8_t)y->text[0] && left >= y->n && memcmp(s->p, y->text, y->n) == 0) {
			s->p += y->n;
			return y->word;
		}
	}
	s->p++;
	return c < sizeof single / sizeof single[0] && single[c] ? single[c] : S_BAD;
}

static enum word name(struct my_lexer *s)
{
	const uint8_t *begin = s->p;
	uint8_t next = ahead(s, 1);

	if (next == '\'' && (*begin | 0x20) == 'x')
		return quoted_digits(s, S_HEX);
	if (next == '\'' && (*begin | 0x20) == 'b')
		return quoted_digits(s, S_BITS);
	if (next == '\'' && (*begin | 0x20) == 'n') {
		s->p++;
		return quoted(s, S_NATIONAL);
	}
	skip(s, NAME);
	if (ahead(s, 0) == '.' && is(ahead(s, 1), NAME) && !is(ahead(s, 1), DIGIT) &&
	    !(begin > s->begin && begin[-1] == '@'))
		return S_NAME; /* even a reserved word, as in order.id, but not @@session.x */
	return word_of(begin, (size_t)(s->p - begin));
}

/* A dot directly after a name is a qualifier's: a.1b does not contain the number .1 */
static bool begins_fraction(const struct my_lexer *s)
{
	return ahead(s, 0) == '.' && is(ahead(s, 1), DIGIT) &&
	       !(s->p > s->begin && (is(s->p[-1], NAME) || s->p[-1] == '`'));
}

/* With PARSE_SQLITE_TOKENS: what only SQLite has, and names, which are not looked up as keywords.
 * Returns 0 for any other token. */
static enum word sqlite_token(struct my_lexer *s)
{
	uint8_t c = *s->p, next = ahead(s, 1);

	if (c == '[') {
		const uint8_t *close = memchr(s->p, ']', (size_t)(s->end - s->p));
		s->p = close ? close + 1 : s->end;
		return close ? S_QUOTED : S_BAD;
	}
	if (next == '\'' && ((c | 0x20) == 'x' || (c | 0x20) == 'b')) {
		s->p++;
		return quoted(s, S_HEX); /* SQLite checks the digits */
	}
	if (c == '=' && next == '=') {
		s->p += 2;
		return S_EQ;
	}
	bool param = c == '?' || c == '$' || (c == ':' && is(next, NAME));
	if (!param && (!is(c, NAME) || is(c, DIGIT)))
		return 0;
	s->p++;
	skip(s, NAME);
	return param ? S_PARAM : S_NAME;
}

struct my_token my_lexer_next(struct my_lexer *s)
{
	struct my_token t = {.word = S_BAD, .at = 0};

	if (!skip_space(s, NULL)) {
		t.at = (uint32_t)(s->p - s->begin);
		t.n = (uint32_t)(s->end - s->p);
		s->p = s->end;
		return t;
	}
	const uint8_t *begin = s->p;
	uint8_t c = ahead(s, 0);
	enum word word = s->p == s->end ? S_END : lenient(s) ? sqlite_token(s) : 0;
	if (word)
		t.word = word;
	else if (is(c, DIGIT) || begins_fraction(s))
		t.word = number(s);
	else if (is(c, NAME))
		t.word = name(s);
	else if (c == '`')
		t.word = quoted(s, S_QUOTED);
	else if (c == '\'')
		t.word = quoted(s, S_TEXT);
	else if (c == '"')
		t.word = quoted(s, s->o->modes & PARSE_ANSI_QUOTES ? S_QUOTED : S_TEXT);
	else if (c == '@')
		t.word = variable(s);
	else if (c == '\\' && ahead(s, 1) == 'N' && !lenient(s))
		t.word = (s->p += 2, W_NULL);
	else if (c == '.' && ahead(s, 1) == '.')
		t.word = (s->p += 2, S_DOTS);
	else
		t.word = symbol(s);
	t.at = (uint32_t)(begin - s->begin);
	t.n = (uint32_t)(s->p - begin);
	return t;
}

/* Without quotes, @, and the letter before them. */
static struct slice inside(const struct my_lexer *s, const struct my_token *t, uint8_t *ret_quote)
{
	const uint8_t *p = s->begin + t->at, *end = p + t->n;
	bool digits = t->word == S_HEX || t->word == S_BITS;

	*ret_quote = 0;
	if (t->word == S_VARIABLE || t->word == S_NATIONAL)
		p++;
	else if (digits)
		p += 1 + (*p == '0');
	if (p < end && (*p == '\'' || *p == '"' || *p == '`')) {
		*ret_quote = *p++;
		end--;
	}
	return slice_of(p, (size_t)(end - p));
}

struct slice my_token_content(const struct my_lexer *s, const struct my_token *t, bool *ret_escaped)
{
	uint8_t quote;
	struct slice text = inside(s, t, &quote);

	*ret_escaped = quote && text.n &&
		       (memchr(text.p, quote, text.n) ||
			(escapes(s, quote) && memchr(text.p, '\\', text.n)));
	return text;
}

uint8_t my_lexer_unescape(uint8_t c)
{
	switch (c) {
	case '0':
		return 0;
	case 'n':
		return '\n';
	case 'r':
		return '\r';
	case 't':
		return '\t';
	case 'b':
		return '\b';
	case 'Z':
		return 0x1a;
	default:
		return c;
	}
}

size_t my_token_unescape(const struct my_lexer *s, const struct my_token *t, uint8_t *ret_text)
{
	uint8_t quote, *to = ret_text;
	struct slice text = inside(s, t, &quote);
	bool escaping = escapes(s, quote);

	for (const uint8_t *p = text.p, *end = p + text.n; p < end; p++) {
		if (*p == quote && p + 1 < end) {
			p++;
			*to++ = quote;
		} else if (*p == '\\' && escaping && p + 1 < end) {
			p++;
			if (*p == '%' || *p == '_')
				*to++ = '\\';
			*to++ = my_lexer_unescape(*p);
		} else {
			*to++ = *p;
		}
	}
	return (size_t)(to - ret_text);
}

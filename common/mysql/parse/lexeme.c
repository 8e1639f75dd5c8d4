#include "common/mysql/parse/lexeme.h"

#include "common/mysql/parse/lexer.h"

#include <string.h>

struct lexer lexer_of(struct slice sql, bool literal_backslash)
{
	return (struct lexer){.p = sql.p,
			      .end = sql.n ? sql.p + sql.n : sql.p,
			      .literal_backslash = literal_backslash};
}

static enum lexeme_kind kind_of(enum word word, struct slice text)
{
	switch (word) {
	case S_END:
		return LEXEME_END;
	case S_NAME:
		return LEXEME_WORD;
	case S_QUOTED:
		return LEXEME_NAME;
	case S_TEXT:
		return text.p[0] == '"' ? LEXEME_DOUBLE : LEXEME_TEXT;
	case S_INTEGER:
	case S_DECIMAL:
	case S_FLOAT:
		return LEXEME_NUMBER;
	case S_HEX:
	case S_BITS:
		return LEXEME_BINARY;
	case S_PARAM:
		return LEXEME_PARAM;
	case S_VARIABLE:
		return LEXEME_VARIABLE;
	case S_BAD: /* a stray character is left for SQLite to report */
		return text.n > 1 || memchr("'\"`[", text.p[0], 4) ? LEXEME_BAD : LEXEME_SYMBOL;
	default:
		return LEXEME_SYMBOL;
	}
}

static const struct parse_options *options(bool literal_backslash)
{
	static const struct parse_options both[] = {
		{.modes = PARSE_SQLITE_TOKENS, .version = LEXER_VERSION},
		{.modes = PARSE_SQLITE_TOKENS | PARSE_NO_BACKSLASH_ESCAPES,
		 .version = LEXER_VERSION},
	};

	return &both[literal_backslash];
}

struct lexeme lexer_next(struct lexer *l)
{
	struct my_lexer s = {l->p, l->p, l->end, options(l->literal_backslash), l->executable};

	if (l->p == l->end)
		return (struct lexeme){.kind = LEXEME_END, .text = {l->p, 0}};
	struct my_token t = my_lexer_next(&s);
	struct slice text = {s.begin + t.at, t.n};
	l->p = s.p;
	l->executable = s.executable;
	return (struct lexeme){kind_of(t.word, text), text, .spaced = t.at > 0};
}

struct lexeme lexer_peek(const struct lexer *l)
{
	struct lexer copy = *l;

	return lexer_next(&copy);
}

bool lexeme_is(const struct lexeme *t, const char *word)
{
	return t->kind == LEXEME_WORD && slice_is(t->text, word);
}

bool lexeme_is_symbol(const struct lexeme *t, const char *symbol)
{
	return t->kind == LEXEME_SYMBOL && slice_eq(t->text, slice_str(symbol));
}

bool lexeme_in(const struct lexeme *t, const char *words)
{
	if (t->kind != LEXEME_WORD)
		return false;
	while (*words) {
		size_t n = strcspn(words, " ");
		if (slice_eq_nocase(t->text, slice_of(words, n)))
			return true;
		words += n + (words[n] == ' ');
	}
	return false;
}

bool lexeme_names(const struct lexeme *t)
{
	return t->kind == LEXEME_WORD || t->kind == LEXEME_NAME || t->kind == LEXEME_DOUBLE;
}

void lexeme_value(const struct lexeme *t, bool literal_backslash, struct buf *ret_value)
{
	struct my_lexer s = {.begin = t->text.p, .o = options(literal_backslash)};
	struct my_token quoted = {.word = S_TEXT, .n = (uint32_t)t->text.n};

	if (t->kind != LEXEME_NAME && t->kind != LEXEME_TEXT && t->kind != LEXEME_DOUBLE) {
		buf_append(ret_value, t->text.p, t->text.n);
	} else if (t->text.p[0] == '[') {
		buf_append(ret_value, t->text.p + 1, t->text.n - 2);
	} else {
		uint8_t *to = buf_reserve(ret_value, t->text.n);
		ret_value->len += to ? my_token_unescape(&s, &quoted, to) : 0;
	}
}

bool lexeme_copy(const struct lexeme *t, char *ret_name, size_t size)
{
	struct buf b;

	buf_init(&b, t->text.n + 1);
	lexeme_value(t, false, &b);
	bool ok = buf_ok(&b) && b.len > 0 && b.len < size && !memchr(b.data, 0, b.len);
	if (ok) {
		memcpy(ret_name, b.data, b.len);
		ret_name[b.len] = 0;
	}
	buf_done(&b);
	return ok;
}

#include "agent/sql/normalize.h"

#include "common/mysql/parse/lexer.h"
#include "common/sql_token.h"

#include <ctype.h>

struct normalizer {
	struct slice sql;
	size_t at; /* after the current token */
	char *text;
	size_t n;
	bool blank;	   /* white space precedes the next token */
	bool operand;	   /* the last token ended an operand, so a sign is an operator */
	bool number;	   /* the last token began or continued a number */
	bool secret;	   /* a password may follow, in any kind of quotes */
	struct slice word; /* the last token, if it was a word */
	unsigned depth;
	/* The list after IN, or the rows after VALUES. */
	unsigned list_depth;		  /* inside its parentheses; 0: there is none */
	bool only_values;		  /* so far, in the current parentheses */
	size_t row, last_row, last_row_n; /* places in `text` */
};

static bool is(struct slice word, const char *keyword)
{
	return word.n == strlen(keyword) && slice_is(word, keyword);
}

/* MySQL's next token, in the terms of SQLite's lexer. That also means that the prefix of @a, x'00'
 * or .5 is a token of its own. */
static struct token next_of_mysql(struct my_lexer *l)
{
	struct my_token t = my_lexer_next(l);
	struct slice text = slice_of(l->begin + t.at, t.n);

	if (t.word == S_END || slice_begins(text, "/*"))
		return (struct token){TOKEN_END, text};
	uint8_t c = text.p[0];
	if (c == '@' || c == '.' || (isalpha(c) && text.n > 1 && text.p[1] == '\'')) {
		text.n = 1;
		l->p = text.p + 1;
	}
	if (c == '`' || (c == '"' && l->o->modes & PARSE_ANSI_QUOTES))
		return (struct token){TOKEN_QUOTED, text};
	if (c == '\'' || c == '"')
		return (struct token){TOKEN_STRING, text};
	bool word = isalpha(c) || (t.word == S_NAME && !isdigit(c));
	return (struct token){word ? TOKEN_WORD : c == '?' ? TOKEN_PARAM : TOKEN_OTHER, text};
}

/* The byte directly after the current token; 0 at the end. */
static uint8_t next_byte(const struct normalizer *z)
{
	return z->at < z->sql.n ? z->sql.p[z->at] : 0;
}

static void put(struct normalizer *z, const void *text, size_t n)
{
	if (z->blank && z->n > 0 && z->n < NORMALIZE_BYTES_MAX)
		z->text[z->n++] = ' ';
	if (n > NORMALIZE_BYTES_MAX - z->n)
		n = NORMALIZE_BYTES_MAX - z->n;
	memcpy(z->text + z->n, text, n);
	z->n += n;
	z->blank = false;
	z->word.n = 0;
}

static void put_value(struct normalizer *z)
{
	put(z, "?", 1);
	z->operand = true;
}

static void take_word(struct normalizer *z, struct slice word)
{
	bool password = z->secret && (is(z->word, "password") || is(z->word, "by"));

	/* x'00', b'01', N'text', _utf8'text' */
	if (next_byte(z) == '\'' && (word.n == 1 || word.p[0] == '_'))
		return;
	/* A password without quotes is a syntax error, but still a password. */
	if (password && !is(word, "for") && !is(word, "password")) {
		put_value(z);
		return;
	}

	z->secret |= is(word, "identified") ||
		     (is(word, "user") && (is(z->word, "create") || is(z->word, "alter"))) ||
		     (is(word, "password") && z->n == strlen("set"));
	put(z, word.p, word.n);
	z->word = word;
	z->operand = true;
	if (z->depth < z->list_depth)
		z->list_depth = 0;
	z->only_values =
		z->only_values && (is(word, "null") || is(word, "true") || is(word, "false"));
}

static void take_name(struct normalizer *z, struct slice quoted)
{
	put(z, quoted.p, quoted.n);
	z->operand = true;
	z->only_values = false;
}

static void open_parenthesis(struct normalizer *z)
{
	z->depth++;
	if (is(z->word, "in") || is(z->word, "values") || is(z->word, "value")) {
		z->list_depth = z->depth;
		z->last_row_n = 0;
	}

	put(z, "(", 1);
	z->only_values = z->depth == z->list_depth;
	if (z->only_values)
		z->row = z->n - 1;
}

static void close_parenthesis(struct normalizer *z)
{
	put(z, ")", 1);
	if (z->depth == 0 || z->depth-- != z->list_depth)
		return;
	if (z->only_values) {
		z->n = z->row;
		put(z, "(...)", 5);
	}

	size_t n = z->n - z->row;
	if (n == z->last_row_n && memcmp(z->text + z->row, z->text + z->last_row, n) == 0) {
		z->n = z->last_row + n;
	} else {
		z->last_row = z->row;
		z->last_row_n = n;
	}
}

static void take_symbol(struct normalizer *z, struct slice symbol)
{
	const uint8_t *c = symbol.p;

	if (*c == '(') {
		open_parenthesis(z);
	} else if (*c == ')') {
		close_parenthesis(z);
	} else {
		put(z, c, symbol.n);
		z->only_values &= *c == ',';
		if (*c != ',' && z->depth < z->list_depth)
			z->list_depth = 0;
	}

	z->operand = *c == ')';
}

static bool expects_operand(const struct normalizer *z)
{
	static const char *const keywords[] = {"select", "between", "and",	"or",	  "when",
					       "then",	 "else",    "interval", "default"};

	for (size_t i = 0; i < sizeof keywords / sizeof keywords[0]; i++)
		if (is(z->word, keywords[i]))
			return true;
	return !z->operand;
}

static void take(struct normalizer *z, struct token t)
{
	uint8_t c = t.text.p[0];

	/* A sign, a point or a suffix can be a token of its own: -.5, 1_000, ?1 */
	if (z->number && !z->blank && (t.kind == TOKEN_WORD || isdigit(c) || c == '.'))
		return;
	z->number = isdigit(c) || c == '?' ||
		    ((c == '-' || c == '.') && t.text.n == 1 && isdigit(next_byte(z)) &&
		     expects_operand(z));
	if (z->number || t.kind == TOKEN_STRING || (t.kind == TOKEN_PARAM && t.text.n > 1) ||
	    (t.kind == TOKEN_QUOTED && z->secret))
		put_value(z);
	else if (t.kind == TOKEN_WORD)
		take_word(z, t.text);
	else if (t.kind == TOKEN_QUOTED)
		take_name(z, t.text);
	else
		take_symbol(z, t.text);
}

size_t normalize(struct slice sql, unsigned modes, char *ret_text)
{
	if (sql.n == 0)
		return 0;
	/* Executable comments count as text, whatever their version. */
	const struct parse_options o = {.modes = modes, .version = 999999};
	struct my_lexer mysql = my_lexer_of(sql, &o);
	struct normalizer z = {.sql = sql, .text = ret_text};

	/* Continue past the limit while a list is open, since collapsing it shortens the text. */
	while (z.n < NORMALIZE_BYTES_MAX || z.list_depth) {
		struct token t =
			modes == NORMALIZE_SQLITE ? token_peek(sql, z.at) : next_of_mysql(&mysql);
		if (t.kind == TOKEN_END || (token_is_char(t, ';') && z.n > 0))
			break;
		z.blank |= t.text.p > sql.p + z.at;
		z.at = (size_t)(t.text.p - sql.p) + t.text.n;
		if (t.text.p[0] <= ' ' || token_is_char(t, ';'))
			z.blank = true;
		else
			take(&z, t);
	}

	return z.n;
}

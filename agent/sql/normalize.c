#include "agent/sql/normalize.h"

#include <string.h>
#include <strings.h>

struct normalizer {
	const uint8_t *at, *end;
	unsigned syntax;
	char *text;
	size_t n;
	bool blank;	   /* white space precedes the next token */
	bool operand;	   /* the last token ended one, so a sign is an operator */
	bool secret;	   /* a password may follow, in any kind of quotes */
	struct slice word; /* the last token, if it was a word */
	unsigned depth;
	/* The list after IN, or the rows after VALUES. */
	unsigned list_depth;		  /* inside its parentheses; 0: there is none */
	bool only_values;		  /* so far, in the current parentheses */
	size_t row, last_row, last_row_n; /* places in `text` */
};

static bool is_digit(uint8_t c)
{
	return c >= '0' && c <= '9';
}

static bool is_letter(uint8_t c)
{
	return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || c == '$' || c >= 0x80;
}

static bool is(struct slice word, const char *keyword)
{
	return word.n == strlen(keyword) && strncasecmp((const char *)word.p, keyword, word.n) == 0;
}

static uint8_t peek(const struct normalizer *z, size_t ahead)
{
	return ahead < (size_t)(z->end - z->at) ? z->at[ahead] : 0;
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

static void skip_past(struct normalizer *z, const char *end)
{
	const uint8_t *found = memmem(z->at, (size_t)(z->end - z->at), end, strlen(end));

	z->at = found ? found + strlen(end) : z->end;
}

static void skip_name(struct normalizer *z)
{
	while (z->at < z->end && (is_letter(*z->at) || is_digit(*z->at)))
		z->at++;
}

static void skip_quoted(struct normalizer *z, bool escapes)
{
	uint8_t quote = *z->at == '[' ? ']' : *z->at;

	z->at++;
	z->at += slice_before_quote(slice_of(z->at, (size_t)(z->end - z->at)), quote);
	while (z->at < z->end) {
		uint8_t c = *z->at++;
		if (c == quote && peek(z, 0) != quote)
			return;
		if ((c == quote || (c == '\\' && escapes)) && z->at < z->end)
			z->at++;
	}
}

static void skip_number(struct normalizer *z)
{
	do {
		z->at++;
		skip_name(z);
	} while (peek(z, 0) == '.' ||
		 ((z->at[-1] | 0x20) == 'e' && (peek(z, 0) == '-' || peek(z, 0) == '+')));
}

/* MySQL executes the text in comments that begin with an exclamation mark. */
static bool skip_comment(struct normalizer *z)
{
	bool mysql = z->syntax & NORMALIZE_MYSQL;
	uint8_t c = *z->at, next = peek(z, 1);

	if ((c == '-' && next == '-' && (!mysql || peek(z, 2) <= ' ')) || (c == '#' && mysql)) {
		skip_past(z, "\n");
	} else if (c == '/' && next == '*' && peek(z, 2) == '!' && mysql) {
		for (z->at += 3; is_digit(peek(z, 0));)
			z->at++;
	} else if (c == '/' && next == '*') {
		z->at += 2;
		skip_past(z, "*/");
	} else if (c == '*' && next == '/' && peek(z, 2) != '*') {
		z->at += 2;
	} else {
		return false;
	}

	return true;
}

static void take_word(struct normalizer *z)
{
	const uint8_t *from = z->at;
	bool password = z->secret && (is(z->word, "password") || is(z->word, "by"));

	skip_name(z);
	struct slice word = {from, (size_t)(z->at - from)};
	/* x'00', b'01', N'text', _utf8'text' */
	if (peek(z, 0) == '\'' && (word.n == 1 || *from == '_'))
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

static void take_quoted(struct normalizer *z)
{
	const uint8_t *from = z->at;
	bool string = *from == '\'' || (*from == '"' && z->syntax & NORMALIZE_DOUBLE_QUOTES);

	skip_quoted(z, string && z->syntax & NORMALIZE_BACKSLASH);
	if (string || z->secret) {
		put_value(z);
		return;
	}

	put(z, from, (size_t)(z->at - from));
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

static void take_symbol(struct normalizer *z)
{
	const uint8_t *c = z->at++;

	if (*c == '(') {
		open_parenthesis(z);
	} else if (*c == ')') {
		close_parenthesis(z);
	} else {
		put(z, c, 1);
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

static bool at_number(const struct normalizer *z)
{
	uint8_t c = *z->at;

	return is_digit(c) ||
	       ((c == '-' || c == '.') && is_digit(peek(z, 1)) && expects_operand(z));
}

static bool at_parameter(const struct normalizer *z)
{
	uint8_t c = *z->at;

	return c == '?' || (!(z->syntax & NORMALIZE_MYSQL) && (c == ':' || c == '$' || c == '@') &&
			    (is_letter(peek(z, 1)) || is_digit(peek(z, 1))));
}

size_t normalize(struct slice sql, unsigned syntax, char *ret_text)
{
	if (sql.n == 0)
		return 0;
	struct normalizer z = {
		.at = sql.p, .end = sql.p + sql.n, .syntax = syntax, .text = ret_text};

	/* A full text can become shorter again while a list is open. */
	while (z.at < z.end && (z.n < NORMALIZE_BYTES_MAX || z.list_depth)) {
		uint8_t c = *z.at;
		if (c == ';' && z.n > 0)
			break;
		if (c <= ' ' || c == ';') {
			z.at++;
			z.blank = true;
		} else if (at_parameter(&z)) {
			z.at++;
			skip_name(&z);
			put_value(&z);
		} else if (is_letter(c)) {
			take_word(&z);
		} else if (at_number(&z)) {
			skip_number(&z);
			put_value(&z);
		} else if (c == '\'' || c == '"' || c == '`' ||
			   (c == '[' && !(syntax & NORMALIZE_MYSQL))) {
			take_quoted(&z);
		} else if (skip_comment(&z)) {
			z.blank = true;
		} else {
			take_symbol(&z);
		}
	}

	return z.n;
}

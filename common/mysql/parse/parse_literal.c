/* Values as they stand in the text: literals, parameters and variables. */
#include "common/mysql/parse/parse_state.h"

#include <string.h>
#include <strings.h>

/* 'a' 'b' is 'ab'. */
static struct ast *text(struct parser *p)
{
	struct builder b = parse_begin(p, AST_TEXT);
	struct ast *first;
	size_t n = 0;

	b.node->text = parse_content(p);
	if (p->tok.word != S_TEXT)
		return parse_end(p, &b);
	first = parse_end(p, &b);
	b = parse_begin_with(p, AST_TEXT, first);
	while (p->tok.word == S_TEXT) {
		struct ast *part = parse_leaf(p, AST_TEXT);
		struct my_token t = {.word = S_TEXT, .at = part->at, .n = part->n};
		bool escaped;
		part->text = my_token_content(&p->s, &t, &escaped);
		uint8_t *to = escaped ? ast_allocate(p->memory, part->n) : NULL;
		if (to)
			part->text = slice_of(to, my_token_unescape(&p->s, &t, to));
		parse_add(p, &b, part);
	}
	for (const struct ast *part = b.node->first; part; part = part->next)
		n += part->text.n;
	uint8_t *all = p->rc ? NULL : ast_allocate(p->memory, n + 1), *to = all;
	for (const struct ast *part = b.node->first; all && part; part = part->next)
		to = mempcpy(to, part->text.p, part->text.n);
	b.node->text = slice_of(all, all ? n : 0);
	return parse_end(p, &b);
}

static struct ast *digits(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	if (p->s.begin[p->tok.at] != '0')
		b.node->flags = AST_F_QUOTED;
	b.node->text = parse_content(p);
	return parse_end(p, &b);
}

static struct ast *number(struct parser *p, enum ast_kind kind)
{
	struct slice text = slice_of(p->s.begin + p->tok.at, p->tok.n);
	struct ast *n = parse_leaf(p, kind);

	n->text = text;
	return n;
}

static struct ast *plain_literal(struct parser *p)
{
	return p->tok.word == S_HEX    ? digits(p, AST_HEX)
	       : p->tok.word == S_BITS ? digits(p, AST_BITS)
				       : text(p);
}

static bool at_introducer(const struct parser *p)
{
	static const char *const charsets[] = {
		"armscii8", "ascii",   "big5",	   "binary", "cp1250",	"cp1251",  "cp1256",
		"cp1257",   "cp850",   "cp852",	   "cp866",  "cp932",	"dec8",	   "eucjpms",
		"euckr",    "gb18030", "gb2312",   "gbk",    "geostd8", "greek",   "hebrew",
		"hp8",	    "keybcs2", "koi8r",	   "koi8u",  "latin1",	"latin2",  "latin5",
		"latin7",   "macce",   "macroman", "sjis",   "swe7",	"tis620",  "ucs2",
		"ujis",	    "utf16",   "utf16le",  "utf32",  "utf8",	"utf8mb3", "utf8mb4"};
	const char *name = (const char *)p->s.begin + p->tok.at;

	if (p->tok.word != S_NAME || *name != '_')
		return false;
	for (size_t i = 0; i < sizeof charsets / sizeof charsets[0]; i++) {
		size_t n = slice_str(charsets[i]).n;
		if (n == p->tok.n - 1 && strncasecmp(charsets[i], name + 1, n) == 0) {
			enum word next = parse_peek(p);
			return next == S_TEXT || next == S_HEX || next == S_BITS;
		}
	}
	return false;
}

static struct ast *introduced(struct parser *p)
{
	struct builder b = parse_begin(p, AST_INTRODUCED);

	b.node->text = slice_of(p->s.begin + p->tok.at + 1, p->tok.n - 1);
	parse_take(p);
	parse_add(p, &b, plain_literal(p));
	return parse_end(p, &b);
}

/* N'a' is _utf8'a'. */
static struct ast *national(struct parser *p)
{
	struct builder b = parse_begin(p, AST_INTRODUCED);

	b.node->text = slice_str("utf8");
	parse_add(p, &b, text(p));
	return parse_end(p, &b);
}

static struct ast *param(struct parser *p)
{
	struct ast *n = parse_leaf(p, AST_PARAM);

	n->number = p->params_n++;
	return n;
}

static struct ast *variable(struct parser *p)
{
	struct builder b = parse_begin(p, AST_VARIABLE);

	b.node->text = parse_content(p);
	struct ast *name = parse_end(p, &b);
	if (p->tok.word != S_ASSIGN)
		return name;
	b = parse_begin_with(p, AST_ASSIGN, name);
	parse_take(p);
	parse_add(p, &b, parse_expression(p));
	return parse_end(p, &b);
}

/* @@name, @@session.name */
static struct ast *system_variable(struct parser *p)
{
	uint32_t at = p->tok.at;
	enum word scope = 0;

	parse_take(p);
	if (p->tok.word == W_GLOBAL || p->tok.word == W_SESSION || p->tok.word == W_LOCAL ||
	    p->tok.word == W_PERSIST || p->tok.word == W_PERSIST_ONLY) {
		scope = p->tok.word == W_LOCAL ? W_SESSION : p->tok.word;
		parse_take(p);
		parse_expect(p, S_DOT);
	}
	struct ast *n = parse_qualified(p, AST_SYSTEM, false);
	n->word = scope;
	n->at = at;
	n->n = p->end - at;
	return n;
}

/* DATE '2024-01-05', or a name or function of this name. */
static struct ast *moment(struct parser *p)
{
	struct builder b = parse_begin(p, AST_MOMENT);

	b.node->word = p->tok.word;
	parse_take(p);
	b.node->text = parse_text(p);
	return parse_end(p, &b);
}

/* ODBC's {d '2024-01-05'}, {t …}, {ts …} and {fn now()}. */
static struct ast *braces(struct parser *p)
{
	struct builder b = parse_begin(p, AST_MOMENT);
	struct ast *n;

	parse_take(p);
	struct slice kind = parse_name(p);
	if (p->tok.word == S_TEXT && kind.n <= 2 && kind.n > 0) {
		b.node->word = kind.n == 2		 ? W_TIMESTAMP
			       : (*kind.p | 0x20) == 'd' ? W_DATE
							 : W_TIME;
		b.node->text = parse_text(p);
		parse_expect(p, S_BRACE_END);
		return parse_end(p, &b);
	}
	n = parse_expression(p);
	parse_expect(p, S_BRACE_END);
	return n;
}

struct ast *parse_literal(struct parser *p)
{
	switch (p->tok.word) {
	case S_INTEGER:
		return number(p, AST_INTEGER);
	case S_DECIMAL:
		return number(p, AST_DECIMAL);
	case S_FLOAT:
		return number(p, AST_FLOAT);
	case S_TEXT:
	case S_HEX:
	case S_BITS:
		return plain_literal(p);
	case S_NATIONAL:
		return national(p);
	case S_PARAM:
		return param(p);
	case S_VARIABLE:
		return variable(p);
	case S_SYSTEM:
		return system_variable(p);
	case S_BRACE:
		return braces(p);
	case W_DATE:
	case W_TIME:
	case W_TIMESTAMP:
		return parse_peek(p) == S_TEXT ? moment(p) : NULL;
	case S_NAME:
		return at_introducer(p) ? introduced(p) : NULL;
	default:
		return NULL;
	}
}

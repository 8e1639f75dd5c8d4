/* SET in all its forms. */
#include "common/mysql/parse/parse_state.h"

/* A character set or collation: also BINARY and DEFAULT, which are keywords. */
static struct ast *charset(struct parser *p)
{
	struct builder b = parse_begin(p, AST_NAME);

	if (p->tok.word == W_DEFAULT)
		return parse_leaf(p, AST_DEFAULT);
	b.node->text = p->tok.word == W_BINARY ? parse_content(p) : parse_name_or_text(p);
	return parse_end(p, &b);
}

/* NAMES x [COLLATE y], CHARACTER SET x */
static struct ast *characters(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);

	b.node->word = W_NAMES;
	if (!parse_take_if(p, W_NAMES)) {
		b.node->word = W_CHARSET;
		if (!parse_take_charset(p))
			parse_wrong(p);
	}
	parse_take_if(p, S_EQ);
	parse_add(p, &b, charset(p));
	if (b.node->word == W_NAMES && parse_take_if(p, W_COLLATE))
		parse_add(p, &b, charset(p));
	return parse_end(p, &b);
}

/* The value in a SET. ON, ALL and BINARY are reserved words, but are read as names here. */
static struct ast *value(struct parser *p)
{
	struct builder b = parse_begin(p, AST_NAME);

	switch (p->tok.word) {
	case W_ON:
	case W_ALL:
	case W_BINARY:
		if (p->tok.word == W_BINARY && parse_peek(p) == S_TEXT)
			return parse_expression(p);
		b.node->text = parse_content(p);
		return parse_end(p, &b);
	default:
		return parse_value(p);
	}
}

/* `inherited`: the last scope before it in the list. In a routine, a name without its own scope may
 * be a local variable. */
static struct ast *variable(struct parser *p, enum word scope, enum word inherited)
{
	struct builder b = parse_begin(p, AST_VARIABLE);

	if (!scope && p->tok.word == S_VARIABLE) {
		b.node->text = parse_content(p);
		return parse_end(p, &b);
	}
	if (!scope && p->tok.word == S_SYSTEM)
		return parse_operand(p);
	struct ast *n = parse_qualified(p, p->body && !scope ? AST_COLUMN : AST_SYSTEM, false);
	n->word = scope ? scope : inherited == W_SESSION ? 0 : inherited;
	return n;
}

/* READ ONLY, READ WRITE, ISOLATION LEVEL … */
struct ast *parse_characteristic(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);

	if (parse_take_if(p, W_READ)) {
		b.node->word = p->tok.word == W_ONLY ? W_READ : W_WRITE;
		if (!parse_take_if(p, W_ONLY))
			parse_expect(p, W_WRITE);
		return parse_end(p, &b);
	}
	parse_expect(p, W_ISOLATION);
	parse_expect(p, W_LEVEL);
	b.node->word = W_ISOLATION;
	enum word first = p->tok.word;
	if (first != W_READ && first != W_REPEATABLE && first != W_SERIALIZABLE)
		parse_wrong(p);
	struct ast *level = parse_word(p, AST_UNIT);
	if (first == W_REPEATABLE)
		parse_expect(p, W_READ);
	if (first == W_READ) {
		level->word = p->tok.word;
		if (!parse_take_if(p, W_COMMITTED))
			parse_expect(p, W_UNCOMMITTED);
	}
	parse_add(p, &b, level);
	return parse_end(p, &b);
}

static struct ast *transaction(struct parser *p, enum word scope)
{
	struct builder b = parse_begin(p, AST_ISOLATION);

	b.node->word = scope;
	parse_expect(p, W_TRANSACTION);
	do {
		parse_add(p, &b, parse_characteristic(p));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

static enum word take_scope(struct parser *p)
{
	enum word word = p->tok.word;

	if (word != W_GLOBAL && word != W_SESSION && word != W_LOCAL && word != W_PERSIST &&
	    word != W_PERSIST_ONLY)
		return 0;
	enum word next = parse_peek(p);
	if (next == S_EQ || next == S_ASSIGN)
		return 0;
	parse_take(p);
	return word == W_LOCAL ? W_SESSION : word;
}

static struct ast *setting(struct parser *p, enum word *last_scope)
{
	enum word scope = take_scope(p), next;

	if (scope)
		*last_scope = scope;
	if (p->tok.word == W_TRANSACTION && (next = parse_peek(p)) != S_EQ && next != S_ASSIGN)
		return transaction(p, scope);
	if (!scope &&
	    ((p->tok.word == W_NAMES && (next = parse_peek(p)) != S_EQ) ||
	     p->tok.word == W_CHARSET || p->tok.word == W_CHARACTER || p->tok.word == W_CHAR))
		return characters(p);
	struct builder b = parse_begin_with(p, AST_ASSIGN, variable(p, scope, *last_scope));
	if (!parse_take_if(p, S_ASSIGN))
		parse_expect(p, S_EQ);
	parse_add(p, &b, value(p));
	return parse_end(p, &b);
}

/* SET PASSWORD = …, SET ROLE …, SET DEFAULT ROLE …, SET RESOURCE GROUP … */
static bool concerns_accounts(const struct parser *p)
{
	struct parser ahead = *p;

	parse_take(&ahead);
	enum word first = ahead.tok.word, second = parse_peek(&ahead);
	return first == W_PASSWORD || (first == W_DEFAULT && second == W_ROLE) ||
	       (first == W_ROLE && second != S_EQ) || (first == W_RESOURCE && second == W_GROUP);
}

struct ast *parse_set(struct parser *p)
{
	struct builder b = parse_begin(p, AST_SET);
	enum word last_scope = 0;

	if (concerns_accounts(p))
		return parse_other(p);
	parse_take(p);
	/* MariaDB's SET STATEMENT a = 1 FOR SELECT … */
	bool once = p->tok.word == W_STATEMENT && parse_peek(p) != S_EQ;
	if (once)
		parse_take(p);
	do {
		parse_add(p, &b, setting(p, &last_scope));
	} while (parse_take_if(p, S_COMMA));
	if (once) {
		parse_expect(p, W_FOR);
		if (parse_enter(p))
			parse_add(p, &b, parse_any(p));
		parse_leave(p);
	}
	return parse_end(p, &b);
}

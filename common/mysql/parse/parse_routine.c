/* CREATE and ALTER of routines, and CALL; parse_trigger.c has the statements of a body. */
#include "common/mysql/parse/parse_state.h"

/* [IN | OUT | INOUT] name type; a function's have no word. The node includes the blanks and
 * comments around it, which SHOW CREATE keeps. */
static struct ast *parameter(struct parser *p, bool procedure)
{
	struct builder b = parse_begin(p, AST_PARAMETER);
	enum word word = p->tok.word;

	b.node->at = p->end;
	b.node->word = W_IN;
	if (procedure && (word == W_IN || word == W_OUT || word == W_INOUT)) {
		b.node->word = word;
		parse_take(p);
	}
	b.node->text = parse_name(p);
	parse_add(p, &b, parse_variable_type(p));
	struct ast *x = parse_end(p, &b);
	x->n = p->tok.at - x->at;
	return x;
}

/* One characteristic of a routine, or NULL. For NO SQL and the like, `word` is the first word. */
static struct ast *characteristic(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);
	enum word word = b.node->word = p->tok.word;

	switch (word) {
	case W_COMMENT:
		parse_take(p);
		parse_add(p, &b, parse_operand(p));
		break;
	case W_LANGUAGE:
	case W_NO:
	case W_CONTAINS:
		parse_take(p);
		parse_expect(p, W_SQL);
		break;
	case W_NOT:
		parse_take(p);
		b.node->flags = AST_F_NOT;
		b.node->word = W_DETERMINISTIC;
		parse_expect(p, W_DETERMINISTIC);
		break;
	case W_DETERMINISTIC:
		parse_take(p);
		break;
	case W_READS:
	case W_MODIFIES:
		parse_take(p);
		parse_expect(p, W_SQL);
		parse_expect(p, W_DATA);
		break;
	case W_SQL:
		parse_take(p);
		parse_expect(p, W_SECURITY);
		if (p->tok.word != W_DEFINER && p->tok.word != W_INVOKER)
			parse_wrong(p);
		parse_add(p, &b, parse_word(p, AST_UNIT));
		break;
	default:
		return NULL;
	}
	return parse_end(p, &b);
}

struct ast *parse_create_routine(struct parser *p, unsigned flags, struct ast *definer)
{
	struct builder b = parse_begin(p, AST_CREATE_ROUTINE);
	struct ast *one;

	b.node->word = p->tok.word;
	parse_take(p);
	b.node->flags = flags | parse_if_exists(p);
	struct ast *name = parse_qualified(p, AST_NAME, false);
	b.node->text = name->text;
	parse_add(p, &b, name->first);
	parse_add(p, &b, definer);
	parse_expect(p, S_OPEN);
	while (p->tok.word != S_CLOSE && !p->rc) {
		parse_add(p, &b, parameter(p, b.node->word == W_PROCEDURE));
		if (p->tok.word != S_CLOSE)
			parse_expect(p, S_COMMA);
	}
	parse_expect(p, S_CLOSE);
	if (b.node->word == W_FUNCTION) {
		parse_expect(p, W_RETURNS);
		parse_add(p, &b, parse_variable_type(p));
	}
	while ((one = characteristic(p)) && !p->rc)
		parse_add(p, &b, one);
	parse_add(p, &b, parse_body(p));
	return parse_end(p, &b);
}

struct ast *parse_alter_routine(struct parser *p)
{
	struct builder b = parse_begin(p, AST_CREATE_ROUTINE);
	struct ast *one;

	b.node->word = p->tok.word;
	b.node->flags = AST_F_ALTER;
	parse_take(p);
	struct ast *name = parse_qualified(p, AST_NAME, false);
	b.node->text = name->text;
	parse_add(p, &b, name->first);
	while ((one = characteristic(p)) && !p->rc) {
		if (one->word == W_DETERMINISTIC ||
		    (one->word == W_COMMENT && one->first->kind != AST_TEXT))
			parse_wrong(p);
		parse_add(p, &b, one);
	}
	return parse_end(p, &b);
}

struct ast *parse_invoke(struct parser *p)
{
	struct builder b = parse_begin(p, AST_INVOKE);

	parse_take(p);
	struct ast *name = parse_qualified(p, AST_NAME, false);
	b.node->text = name->text;
	parse_add(p, &b, name->first);
	if (parse_take_if(p, S_OPEN)) {
		if (p->tok.word != S_CLOSE)
			parse_add(p, &b, parse_list(p, AST_LIST));
		parse_expect(p, S_CLOSE);
	}
	return parse_end(p, &b);
}

/* GET [CURRENT | STACKED] DIAGNOSTICS [CONDITION 1] a = MESSAGE_TEXT, … */
struct ast *parse_diagnostics(struct parser *p)
{
	struct builder b = parse_begin(p, AST_DIAGNOSTICS);

	parse_take(p);
	if (!parse_take_if(p, W_CURRENT))
		parse_take_if(p, W_STACKED);
	parse_expect(p, W_DIAGNOSTICS);
	if (parse_take_if(p, W_CONDITION))
		parse_add(p, &b, parse_operand(p));
	do {
		struct builder to = parse_begin(p, AST_VARIABLE);
		to.node->kind = p->tok.word == S_VARIABLE ? AST_VARIABLE : AST_NAME;
		to.node->text = p->tok.word == S_VARIABLE ? parse_content(p) : parse_name(p);
		struct builder a = parse_begin_with(p, AST_ASSIGN, parse_end(p, &to));
		parse_expect(p, S_EQ);
		parse_add(p, &a, parse_named(p, AST_NAME));
		parse_add(p, &b, parse_end(p, &a));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

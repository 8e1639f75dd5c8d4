/* PARTITION BY. */
#include "common/mysql/parse/parse_state.h"

static struct ast *amount(struct parser *p, enum word word)
{
	struct builder b = parse_begin(p, AST_OPTION);

	b.node->word = word;
	parse_take(p);
	if (p->tok.word != S_INTEGER)
		parse_wrong(p);
	parse_add(p, &b, parse_operand(p));
	return parse_end(p, &b);
}

/* (x, MAXVALUE), or MAXVALUE alone */
static struct ast *limits(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	if (p->tok.word == W_MAXVALUE) {
		parse_add(p, &b, parse_word(p, AST_UNIT));
		return parse_end(p, &b);
	}
	parse_expect(p, S_OPEN);
	do {
		parse_add(p, &b,
			  p->tok.word == W_MAXVALUE ? parse_word(p, AST_UNIT)
						    : parse_expression(p));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

static bool at_share_option(const struct parser *p)
{
	switch (p->tok.word) {
	case W_ENGINE:
	case W_COMMENT:
	case W_DATA:
	case W_INDEX:
	case W_MAX_ROWS:
	case W_MIN_ROWS:
	case W_TABLESPACE:
		return true;
	default:
		return false;
	}
}

struct ast *parse_share(struct parser *p)
{
	struct builder b = parse_begin(p, AST_SHARE);

	if (!parse_take_if(p, W_SUBPARTITION))
		parse_expect(p, W_PARTITION);
	b.node->text = parse_name_or_text(p);
	if (parse_take_if(p, W_VALUES)) {
		if (parse_take_both(p, W_LESS, W_THAN)) {
			parse_add(p, &b, limits(p, AST_LESS_THAN));
		} else {
			parse_expect(p, W_IN);
			parse_add(p, &b, limits(p, AST_IN_VALUES));
		}
	}
	while (at_share_option(p) || (p->tok.word == W_STORAGE && parse_peek(p) == W_ENGINE)) {
		parse_take_if(p, W_STORAGE);
		parse_add(p, &b, parse_option(p));
	}
	if (p->tok.word == S_OPEN) {
		parse_take(p);
		if (parse_enter(p)) {
			do {
				parse_add(p, &b, parse_share(p));
			} while (parse_take_if(p, S_COMMA));
		}
		parse_leave(p);
		parse_expect(p, S_CLOSE);
	}
	return parse_end(p, &b);
}

/* [LINEAR] HASH (x), [LINEAR] KEY [ALGORITHM = 2] (a, b), RANGE | LIST {(x) | COLUMNS (a, b)} */
static void method(struct parser *p, struct builder *b)
{
	if (parse_take_if(p, W_LINEAR))
		b->node->flags |= AST_F_LINEAR;
	b->node->word = p->tok.word;
	if (!parse_take_if(p, W_HASH) && !parse_take_if(p, W_KEY) &&
	    (b->node->flags || (!parse_take_if(p, W_RANGE) && !parse_take_if(p, W_LIST))))
		parse_wrong(p);
	if (b->node->word == W_KEY && p->tok.word == W_ALGORITHM)
		parse_add(p, b, parse_option(p));
	if ((b->node->word == W_RANGE || b->node->word == W_LIST) && parse_take_if(p, W_COLUMNS))
		b->node->flags |= AST_F_COLUMNS;
	parse_expect(p, S_OPEN);
	if (p->tok.word != S_CLOSE || b->node->word != W_KEY) {
		do {
			parse_add(p, b, parse_expression(p));
		} while (parse_take_if(p, S_COMMA));
	}
	parse_expect(p, S_CLOSE);
}

struct ast *parse_partitions(struct parser *p)
{
	struct builder b = parse_begin(p, AST_PARTITIONED);

	parse_expect(p, W_PARTITION);
	parse_expect(p, W_BY);
	method(p, &b);
	if (p->tok.word == W_PARTITIONS)
		parse_add(p, &b, amount(p, W_PARTITIONS));
	if (p->tok.word == W_SUBPARTITION) {
		struct builder s = parse_begin(p, AST_PARTITIONED);
		parse_take(p);
		parse_expect(p, W_BY);
		method(p, &s);
		if (p->tok.word == W_SUBPARTITIONS)
			parse_add(p, &s, amount(p, W_PARTITIONS));
		parse_add(p, &b, parse_end(p, &s));
	}
	if (parse_take_if(p, S_OPEN)) {
		do {
			parse_add(p, &b, parse_share(p));
		} while (parse_take_if(p, S_COMMA));
		parse_expect(p, S_CLOSE);
	}
	return parse_end(p, &b);
}

/* Expressions by precedence. */
#include "common/mysql/parse/parse_state.h"
#include "common/mysql/parse/precedence.h"

static struct ast *operand(struct parser *p, enum level least);

static enum level level_of(const struct parser *p)
{
	if (p->tok.word == S_PIPES)
		return p->s.o->modes & PARSE_PIPES_AS_CONCAT ? CONCAT : OR;
	return precedence_of(p->tok.word);
}

static struct ast *query_in_parentheses(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	if (kind == AST_EXISTS)
		parse_take(p);
	parse_expect(p, S_OPEN);
	parse_add(p, &b, parse_query(p));
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

/* Parses the parenthesized list or subquery after IN. */
static struct ast *set_of_values(struct parser *p)
{
	struct builder b = parse_begin(p, AST_LIST);

	parse_expect(p, S_OPEN);
	if (parse_at_query(p)) {
		b.node->kind = AST_SUBQUERY;
		parse_add(p, &b, parse_query(p));
	} else {
		struct ast *first = parse_expression(p);
		if (first->kind == AST_SUBQUERY && p->tok.word != S_COMMA) {
			b.node->kind = AST_SUBQUERY;
			first = parse_query_rest(p, first->first);
		}
		parse_add(p, &b, first);
		while (parse_take_if(p, S_COMMA))
			parse_add(p, &b, parse_expression(p));
	}
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

static struct ast *predicate(struct parser *p, struct ast *left)
{
	struct builder b = parse_begin_with(p, AST_OP, left);

	if (parse_take_if(p, W_NOT)) {
		b.node->flags = AST_F_NOT;
		if (p->tok.word == W_SOUNDS || p->tok.word == W_MEMBER ||
		    level_of(p) != PREDICATE || p->tok.word == W_NOT)
			parse_wrong(p);
	}
	b.node->word = p->tok.word == W_RLIKE ? W_REGEXP : p->tok.word;
	parse_take(p);
	switch (b.node->word) {
	case W_IN:
		parse_add(p, &b, set_of_values(p));
		break;
	case W_BETWEEN:
		parse_add(p, &b, operand(p, BIT_OR));
		parse_expect(p, W_AND);
		parse_add(p, &b, operand(p, PREDICATE));
		break;
	case W_LIKE:
		parse_add(p, &b, operand(p, BIT_OR));
		if (parse_take_if(p, W_ESCAPE))
			parse_add(p, &b, operand(p, SIGN));
		break;
	case W_SOUNDS:
		parse_expect(p, W_LIKE);
		parse_add(p, &b, operand(p, BIT_OR));
		break;
	case W_MEMBER:
		parse_take_if(p, W_OF);
		parse_expect(p, S_OPEN);
		parse_add(p, &b, parse_expression(p));
		parse_expect(p, S_CLOSE);
		break;
	default:
		parse_add(p, &b, operand(p, BIT_OR));
	}
	return parse_end(p, &b);
}

static struct ast *truth(struct parser *p)
{
	switch (p->tok.word) {
	case W_NULL:
	case W_UNKNOWN:
		return parse_leaf(p, AST_NULL);
	case W_TRUE:
		return parse_leaf(p, AST_TRUE);
	case W_FALSE:
		return parse_leaf(p, AST_FALSE);
	default:
		parse_wrong(p);
		return &p->lost;
	}
}

static struct ast *comparison(struct parser *p, struct ast *left)
{
	struct builder b = parse_begin_with(p, AST_OP, left);

	b.node->word = p->tok.word;
	parse_take(p);
	if (b.node->word == W_IS) {
		if (parse_take_if(p, W_NOT))
			b.node->flags = AST_F_NOT;
		parse_add(p, &b, truth(p));
	} else if ((p->tok.word == W_ANY || p->tok.word == W_SOME || p->tok.word == W_ALL) &&
		   parse_peek(p) == S_OPEN) {
		enum word word = p->tok.word == W_ALL ? W_ALL : W_ANY;
		parse_take(p);
		struct ast *any = query_in_parentheses(p, AST_ANY);
		any->word = word;
		parse_add(p, &b, any);
	} else {
		parse_add(p, &b, operand(p, PREDICATE));
	}
	return parse_end(p, &b);
}

/* Operators that may have many operands in one node. */
static bool is_flat(enum word word)
{
	return word == W_AND || word == W_OR || word == S_CONCAT;
}

static struct ast *binary(struct parser *p, struct ast *left, enum level level)
{
	enum word sign = p->tok.word;
	struct builder b = parse_begin_with(p, AST_OP, left);

	b.node->word = sign != S_PIPES ? sign : level == CONCAT ? S_CONCAT : W_OR;
	do {
		parse_take(p);
		p->interval = level == SUM;
		parse_add(p, &b, operand(p, level + 1));
	} while (is_flat(b.node->word) &&
		 (p->tok.word == sign || (b.node->word == W_OR && level_of(p) == OR)));
	return parse_end(p, &b);
}

static bool ends_with_interval(const struct ast *n)
{
	return n->kind == AST_OP && n->first && n->first->next &&
	       n->first->next->kind == AST_INTERVAL;
}

/* Parses the operators after `left` whose precedence is from `least` to `most`. None may bind
 * tighter than the one before it, so "a IS NULL + 1" is an error. A sum that ends with an INTERVAL
 * counts as parenthesized: "a + INTERVAL 1 DAY * 2". */
static struct ast *operators(struct parser *p, struct ast *left, enum level least, enum level most)
{
	for (;;) {
		enum level level = level_of(p);
		if (level < least || level == NO_OPERATOR || level > most)
			return left;
		left = level == COMPARISON  ? comparison(p, left)
		       : level == PREDICATE ? predicate(p, left)
					    : binary(p, left, level);
		most = level == SUM && ends_with_interval(left) ? SIGN : level;
	}
}

static struct ast *prefixed(struct parser *p, enum word word, enum level level)
{
	struct builder b = parse_begin(p, AST_OP);

	b.node->word = word;
	parse_take(p);
	if (parse_enter(p))
		parse_add(p, &b, operand(p, level));
	parse_leave(p);
	return parse_end(p, &b);
}

static struct ast *interval(struct parser *p, bool alone);
static struct ast *primary(struct parser *p);

static struct ast *operand(struct parser *p, enum level least)
{
	bool alone = p->interval;
	enum level most = SIGN;
	struct ast *left;

	p->interval = false;
	switch (p->tok.word) {
	case W_NOT:
		if (p->s.o->modes & PARSE_HIGH_NOT_PRECEDENCE) {
			left = prefixed(p, W_NOT, SIGN);
		} else if (least <= NOT) {
			left = prefixed(p, W_NOT, NOT);
			most = NOT;
		} else {
			parse_wrong(p);
			return &p->lost;
		}
		break;
	case S_BANG:
		left = prefixed(p, W_NOT, SIGN);
		break;
	case S_MINUS:
	case S_PLUS:
	case S_TILDE:
	case W_BINARY:
		left = prefixed(p, p->tok.word, SIGN);
		break;
	case W_INTERVAL:
		left = interval(p, alone);
		if (alone && left->kind == AST_INTERVAL)
			return left;
		break;
	default:
		left = primary(p);
	}
	return operators(p, left, least, most);
}

/* An operand that counts as one more level of nesting. */
static struct ast *nested_operand(struct parser *p, enum level level)
{
	struct ast *n = &p->lost;

	if (parse_enter(p))
		n = operand(p, level);
	parse_leave(p);
	return n;
}

struct ast *parse_operand(struct parser *p)
{
	return nested_operand(p, SIGN);
}

struct ast *parse_calculation(struct parser *p)
{
	return nested_operand(p, BIT_OR);
}

struct ast *parse_expression(struct parser *p)
{
	struct ast *n = &p->lost;

	if (parse_enter(p))
		n = operand(p, OR);
	parse_leave(p);
	return n;
}

struct ast *parse_value(struct parser *p)
{
	if (p->tok.word == W_DEFAULT && parse_peek(p) != S_OPEN)
		return parse_leaf(p, AST_DEFAULT);
	return parse_expression(p);
}

struct ast *parse_list(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	do {
		parse_add(p, &b, parse_expression(p));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

/* (1 + 2), (1, 2), (SELECT 1), and also ((SELECT 1) UNION (SELECT 2)). */
static struct ast *parentheses(struct parser *p)
{
	uint32_t at = p->tok.at;
	struct builder b = parse_begin(p, AST_SUBQUERY);

	parse_take(p);
	if (parse_at_query(p)) {
		parse_add(p, &b, parse_query(p));
	} else {
		struct ast *first = parse_expression(p);
		if (first->kind == AST_SUBQUERY && parse_at_query_rest(p)) {
			parse_add(p, &b, parse_query_rest(p, first->first));
		} else if (p->tok.word == S_COMMA) {
			b.node->kind = AST_ROW;
			parse_add(p, &b, first);
			while (parse_take_if(p, S_COMMA))
				parse_add(p, &b, parse_expression(p));
		} else {
			parse_expect(p, S_CLOSE);
			first->at = at;
			first->n = p->end - at;
			return first;
		}
	}
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

/* INTERVAL 1 DAY, which only + and - and some functions take, or the function INTERVAL(1, 2, 3). */
static struct ast *interval(struct parser *p, bool alone)
{
	struct builder b = parse_begin(p, AST_INTERVAL);
	struct ast *x;

	parse_take(p);
	if (!parse_enter(p)) {
		parse_leave(p);
		return &p->lost;
	}
	if (p->tok.word == S_OPEN) {
		x = parentheses(p);
		if (x->kind == AST_ROW && x->first && x->first->next) {
			b.node->kind = AST_CALL;
			b.node->text = slice_str("INTERVAL");
			for (struct ast *next, *n = x->first; n; n = next) {
				next = n->next;
				parse_add(p, &b, n);
			}
			parse_leave(p);
			return parse_end(p, &b);
		}
		x = operators(p, x, OR, SIGN);
	} else {
		x = operand(p, OR);
	}
	parse_add(p, &b, x);
	b.node->word = parse_unit(p);
	parse_leave(p);
	if (!alone && p->tok.word != S_PLUS)
		parse_wrong(p);
	return parse_end(p, &b);
}

static struct ast *part_of_case(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	if (kind != AST_OPERAND)
		parse_take(p);
	parse_add(p, &b, parse_expression(p));
	if (kind == AST_WHEN) {
		parse_expect(p, W_THEN);
		parse_add(p, &b, parse_expression(p));
	}
	return parse_end(p, &b);
}

static struct ast *choice(struct parser *p)
{
	struct builder b = parse_begin(p, AST_CASE);

	parse_take(p);
	if (p->tok.word != W_WHEN)
		parse_add(p, &b, part_of_case(p, AST_OPERAND));
	do {
		if (p->tok.word != W_WHEN)
			parse_wrong(p);
		parse_add(p, &b, part_of_case(p, AST_WHEN));
	} while (p->tok.word == W_WHEN);
	if (p->tok.word == W_ELSE)
		parse_add(p, &b, part_of_case(p, AST_ELSE));
	parse_expect(p, W_END);
	return parse_end(p, &b);
}

/* Parses what follows a name: "(" makes it a function call, and -> or ->> a JSON access. */
static struct ast *behind_name(struct parser *p, struct ast *name)
{
	if (p->tok.word == S_OPEN)
		return parse_call(p, name);
	name->word = 0;
	if (p->tok.word != S_ARROW && p->tok.word != S_ARROW_TEXT)
		return name;
	struct builder b = parse_begin_with(p, AST_OP, name);
	b.node->word = p->tok.word;
	parse_take(p);
	if (p->tok.word != S_TEXT)
		parse_wrong(p);
	parse_add(p, &b, parse_literal(p));
	return parse_end(p, &b);
}

static struct ast *named(struct parser *p)
{
	bool reserved = !parse_is_name(p);
	struct ast *n;

	if (reserved && !(word_is_function(p->tok.word) &&
			  (word_stands_alone(p->tok.word) || parse_peek(p) == S_OPEN))) {
		parse_wrong(p);
		return &p->lost;
	}
	if (reserved) {
		bool alone = word_stands_alone(p->tok.word);
		struct builder b = parse_begin(p, alone ? AST_CALL : AST_COLUMN);
		b.node->word = alone ? 0 : p->tok.word;
		b.node->text = parse_content(p);
		n = parse_end(p, &b);
		return alone && p->tok.word != S_OPEN ? n : parse_call(p, n);
	}
	enum word word = p->tok.word > S_LAST ? p->tok.word : 0;
	n = parse_qualified(p, AST_COLUMN, false);
	n->word = n->first ? 0 : word;
	return behind_name(p, n);
}

static struct ast *any_operand(struct parser *p)
{
	struct ast *literal = parse_literal(p);

	if (literal)
		return literal;
	switch (p->tok.word) {
	case S_OPEN:
		return parentheses(p);
	case W_NULL:
	case W_TRUE:
	case W_FALSE:
		return truth(p);
	case W_CASE:
		return choice(p);
	case W_MATCH:
		return parse_match(p);
	case W_EXISTS:
		return query_in_parentheses(p, AST_EXISTS);
	default:
		return named(p);
	}
}

static struct ast *collated(struct parser *p, struct ast *n)
{
	while (p->tok.word == W_COLLATE) {
		struct builder b = parse_begin_with(p, AST_COLLATE, n);
		parse_take(p);
		b.node->text = p->tok.word == W_BINARY ? parse_content(p) : parse_name_or_text(p);
		n = parse_end(p, &b);
	}
	return n;
}

static struct ast *primary(struct parser *p)
{
	bool leaves_collate = p->leaves_collate;

	p->leaves_collate = false; /* in parentheses it belongs to the value */
	struct ast *n = any_operand(p);
	return leaves_collate ? n : collated(p, n);
}

struct ast *parse_expression_from(struct parser *p, struct ast *column)
{
	struct ast *n = column;

	if (parse_enter(p))
		n = operators(p, collated(p, behind_name(p, column)), OR, SIGN);
	parse_leave(p);
	return n;
}

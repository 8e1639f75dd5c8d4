/* CREATE TRIGGER, and the statements that only a body has. */
#include "common/mysql/parse/parse_state.h"

static struct ast *block_until_end(struct parser *p);

struct ast *parse_create_trigger(struct parser *p, unsigned flags, struct ast *definer)
{
	struct builder b = parse_begin(p, AST_CREATE_TRIGGER);

	parse_expect(p, W_TRIGGER);
	b.node->flags = flags | parse_if_exists(p);
	struct ast *name = parse_qualified(p, AST_NAME, false);
	b.node->text = name->text;
	parse_add(p, &b, name->first);
	parse_add(p, &b, definer);
	b.node->word = p->tok.word;
	if (!parse_take_if(p, W_BEFORE))
		parse_expect(p, W_AFTER);
	if (p->tok.word != W_INSERT && p->tok.word != W_UPDATE && p->tok.word != W_DELETE)
		parse_wrong(p);
	parse_add(p, &b, parse_word(p, AST_UNIT));
	parse_expect(p, W_ON);
	parse_add(p, &b, parse_table(p));
	parse_expect(p, W_FOR);
	parse_expect(p, W_EACH);
	parse_expect(p, W_ROW);
	if (p->tok.word == W_FOLLOWS || p->tok.word == W_PRECEDES) {
		struct builder place = parse_begin(p, AST_PLACE);
		place.node->word = p->tok.word;
		parse_take(p);
		place.node->text = parse_name(p);
		parse_add(p, &b, parse_end(p, &place));
	}
	parse_add(p, &b, parse_body(p));
	return parse_end(p, &b);
}

static bool at_end_of_block(const struct parser *p)
{
	switch (p->tok.word) {
	case W_END:
	case W_ELSE:
	case W_ELSEIF:
	case W_WHEN:
	case W_UNTIL:
	case S_END:
		return true;
	default:
		return false;
	}
}

static struct ast *block(struct parser *p)
{
	struct builder b = parse_begin(p, AST_BLOCK);

	while (!at_end_of_block(p)) {
		parse_add(p, &b, parse_body(p));
		parse_expect(p, S_SEMICOLON);
	}
	return parse_end(p, &b);
}

static struct ast *branch(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	parse_take(p);
	if (kind == AST_WHEN) {
		parse_add(p, &b, parse_expression(p));
		parse_expect(p, W_THEN);
	}
	parse_add(p, &b, block(p));
	return parse_end(p, &b);
}

static struct ast *if_statement(struct parser *p)
{
	struct builder b = parse_begin(p, AST_IF);

	parse_add(p, &b, branch(p, AST_WHEN));
	while (p->tok.word == W_ELSEIF)
		parse_add(p, &b, branch(p, AST_WHEN));
	if (p->tok.word == W_ELSE)
		parse_add(p, &b, branch(p, AST_ELSE));
	parse_expect(p, W_END);
	parse_expect(p, W_IF);
	return parse_end(p, &b);
}

static struct ast *case_statement(struct parser *p)
{
	struct builder b = parse_begin(p, AST_CASE);

	parse_take(p);
	if (p->tok.word != W_WHEN) {
		struct builder operand = parse_begin(p, AST_OPERAND);
		parse_add(p, &operand, parse_expression(p));
		parse_add(p, &b, parse_end(p, &operand));
	}
	do {
		if (p->tok.word != W_WHEN)
			parse_wrong(p);
		parse_add(p, &b, branch(p, AST_WHEN));
	} while (p->tok.word == W_WHEN);
	if (p->tok.word == W_ELSE)
		parse_add(p, &b, branch(p, AST_ELSE));
	parse_expect(p, W_END);
	parse_expect(p, W_CASE);
	return parse_end(p, &b);
}

/* LOOP … END LOOP, WHILE x DO … END WHILE, REPEAT … UNTIL x END REPEAT */
static struct ast *loop(struct parser *p, struct slice label)
{
	struct builder b = parse_begin(p, AST_LOOP);
	enum word word = p->tok.word;

	b.node->word = word;
	b.node->text = label;
	parse_take(p);
	if (word == W_WHILE) {
		parse_add(p, &b, parse_expression(p));
		parse_expect(p, W_DO);
	}
	struct ast *body = block(p);
	if (word == W_REPEAT) {
		parse_expect(p, W_UNTIL);
		parse_add(p, &b, parse_expression(p));
	}
	parse_add(p, &b, body);
	parse_expect(p, W_END);
	parse_expect(p, word);
	if (label.p && parse_is_name(p))
		parse_name(p);
	return parse_end(p, &b);
}

/* FOR i IN [REVERSE] 1..9, FOR r IN c or FOR r IN (SELECT …), then DO … END FOR */
static struct ast *for_loop(struct parser *p, struct slice label)
{
	struct builder b = parse_begin(p, AST_LOOP);

	b.node->word = W_FOR;
	b.node->text = label;
	parse_take(p);
	parse_add(p, &b, parse_named(p, AST_NAME));
	parse_expect(p, W_IN);
	if (parse_take_if(p, W_REVERSE))
		b.node->flags = AST_F_DESC;
	struct ast *first = parse_expression(p);
	parse_add(p, &b, first);
	if (parse_take_if(p, S_DOTS))
		parse_add(p, &b, parse_expression(p));
	else if (b.node->flags ||
		 (first->kind != AST_SUBQUERY && (first->kind != AST_COLUMN || first->first)))
		parse_wrong(p);
	parse_expect(p, W_DO);
	parse_add(p, &b, block(p));
	parse_expect(p, W_END);
	parse_expect(p, W_FOR);
	if (label.p && parse_is_name(p))
		parse_name(p);
	return parse_end(p, &b);
}

static struct ast *labelled(struct parser *p, struct slice label)
{
	if (p->tok.word == W_LOOP || p->tok.word == W_WHILE || p->tok.word == W_REPEAT)
		return loop(p, label);
	if (p->tok.word == W_FOR)
		return for_loop(p, label);
	if (p->tok.word != W_BEGIN)
		parse_wrong(p);
	struct ast *n = block_until_end(p);
	n->text = label;
	if (label.p && parse_is_name(p))
		parse_name(p);
	return n;
}

static struct ast *block_until_end(struct parser *p)
{
	uint32_t at = p->tok.at;

	parse_take(p);
	parse_take_both(p, W_NOT, W_ATOMIC);
	struct ast *n = block(p);
	parse_expect(p, W_END);
	n->at = at;
	n->n = p->end - at;
	return n;
}

static struct ast *jump(struct parser *p)
{
	struct builder b = parse_begin(p, AST_JUMP);

	b.node->word = p->tok.word;
	parse_take(p);
	if (b.node->word == W_RETURN)
		parse_add(p, &b, parse_expression(p));
	else
		b.node->text = parse_name(p);
	return parse_end(p, &b);
}

/* NOT FOUND, SQLEXCEPTION, SQLSTATE '45000', 1062, a name */
static struct ast *condition(struct parser *p)
{
	struct builder b = parse_begin(p, AST_UNIT);

	b.node->word = p->tok.word;
	if (parse_take_if(p, W_NOT)) {
		parse_expect(p, W_FOUND);
	} else if (parse_take_if(p, W_SQLSTATE)) {
		parse_take_if(p, W_VALUE);
		b.node->text = parse_text(p);
	} else if (!parse_take_if(p, W_SQLEXCEPTION) && !parse_take_if(p, W_SQLWARNING)) {
		return p->tok.word == S_INTEGER ? parse_operand(p) : parse_named(p, AST_NAME);
	}
	return parse_end(p, &b);
}

/* DECLARE {CONTINUE | EXIT} HANDLER FOR condition, … statement */
static void handler(struct parser *p, struct builder *b)
{
	b->node->word = W_HANDLER;
	parse_add(p, b, parse_word(p, AST_UNIT));
	parse_expect(p, W_HANDLER);
	parse_expect(p, W_FOR);
	do {
		parse_add(p, b, condition(p));
	} while (parse_take_if(p, S_COMMA));
	parse_add(p, b, parse_body(p));
}

static struct ast *declare(struct parser *p)
{
	struct builder b = parse_begin(p, AST_DECLARE);

	parse_take(p);
	if (p->tok.word == W_CONTINUE || p->tok.word == W_EXIT || p->tok.word == W_UNDO) {
		handler(p, &b);
		return parse_end(p, &b);
	}
	struct builder names = parse_begin(p, AST_NAMES);
	do {
		parse_add(p, &names, parse_named(p, AST_NAME));
	} while (parse_take_if(p, S_COMMA));
	parse_add(p, &b, parse_end(p, &names));
	if (parse_take_if(p, W_CURSOR)) {
		b.node->word = W_CURSOR;
		parse_expect(p, W_FOR);
		parse_add(p, &b, parse_query(p));
	} else if (parse_take_if(p, W_CONDITION)) {
		b.node->word = W_CONDITION;
		parse_expect(p, W_FOR);
		if (p->tok.word != W_SQLSTATE && p->tok.word != S_INTEGER)
			parse_wrong(p);
		parse_add(p, &b, condition(p));
	} else {
		parse_add(p, &b, parse_variable_type(p));
		if (parse_take_if(p, W_DEFAULT))
			parse_add(p, &b, parse_expression(p));
	}
	return parse_end(p, &b);
}

/* OPEN c, FETCH [[NEXT] FROM] c INTO a, b, CLOSE c */
static struct ast *cursor(struct parser *p)
{
	struct builder b = parse_begin(p, AST_CURSOR);

	b.node->word = p->tok.word;
	parse_take(p);
	if (b.node->word == W_FETCH) {
		parse_take_if(p, W_NEXT);
		parse_take_if(p, W_FROM);
	}
	b.node->text = parse_name(p);
	if (b.node->word == W_FETCH) {
		parse_expect(p, W_INTO);
		do {
			parse_add(p, &b, parse_named(p, AST_NAME));
		} while (parse_take_if(p, S_COMMA));
	}
	return parse_end(p, &b);
}

/* SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'x' */
static struct ast *signal(struct parser *p)
{
	struct builder b = parse_begin(p, AST_SIGNAL);

	b.node->word = p->tok.word;
	parse_take(p);
	if (parse_take_if(p, W_SQLSTATE)) {
		parse_take_if(p, W_VALUE);
		b.node->flags = AST_F_QUOTED;
		b.node->text = parse_text(p);
	} else if (b.node->word == W_SIGNAL || parse_is_name(p)) {
		b.node->text = parse_name(p);
	}
	if (parse_take_if(p, W_SET)) {
		do {
			struct builder a =
				parse_begin_with(p, AST_ASSIGN, parse_named(p, AST_NAME));
			parse_expect(p, S_EQ);
			parse_add(p, &a, parse_expression(p));
			parse_add(p, &b, parse_end(p, &a));
		} while (parse_take_if(p, S_COMMA));
	}
	return parse_end(p, &b);
}

static struct ast *statement(struct parser *p)
{
	struct slice none = {0};

	if (parse_is_name(p) && p->tok.word != W_BEGIN && parse_peek(p) == S_COLON) {
		uint32_t at = p->tok.at;
		struct slice label = parse_name(p);
		parse_take(p);
		struct ast *n = labelled(p, label);
		n->at = at;
		n->n = p->end - at;
		return n;
	}
	switch (p->tok.word) {
	case W_BEGIN:
	case W_FOR:
	case W_LOOP:
	case W_WHILE:
	case W_REPEAT:
		return labelled(p, none);
	case W_IF:
		return if_statement(p);
	case W_CASE:
		return case_statement(p);
	case W_LEAVE:
	case W_ITERATE:
	case W_RETURN:
		return jump(p);
	case W_DECLARE:
		return declare(p);
	case W_OPEN:
	case W_FETCH:
	case W_CLOSE:
		return cursor(p);
	case W_SIGNAL:
	case W_RESIGNAL:
		return signal(p);
	case W_GET:
		return parse_diagnostics(p);
	default:
		return parse_any(p);
	}
}

struct ast *parse_body(struct parser *p)
{
	struct ast *n = &p->lost;
	bool outer = p->body;
	uint32_t at = p->tok.at;

	p->body = true;
	if (parse_enter(p))
		n = statement(p);
	parse_leave(p);
	p->body = outer;
	/* An AST_OTHER is executed from its source text, so make the node span the whole
	 * statement. */
	if (!p->rc && n->kind == AST_OTHER) {
		n->at = at;
		n->n = p->end - at;
	}
	return n;
}

bool parse_at_compound(const struct parser *p)
{
	switch (p->tok.word) {
	case W_BEGIN:
		return parse_peek(p) == W_NOT;
	case W_IF:
	case W_CASE:
	case W_FOR:
	case W_LOOP:
	case W_WHILE:
	case W_REPEAT:
	case W_SIGNAL:
	case W_RESIGNAL:
	case W_GET:
		return true;
	default:
		return false;
	}
}

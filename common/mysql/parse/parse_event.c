/* CREATE EVENT and ALTER EVENT. Each clause is an OPTION with one of these words:
 *
 *   DEFINER                   as elsewhere
 *   AT, STARTS, ENDS          an expression
 *   EVERY                     an expression, UNIT
 *   PRESERVE                  +NOT
 *   RENAME                    NAME
 *   ENABLE, DISABLE, REPLICA  the last for DISABLE ON REPLICA
 *   COMMENT                   text
 *   DO                        only its place in the text, since it is not part of this statement
 */
#include "common/mysql/parse/parse_state.h"

#include "common/mysql/condition.h"

static struct builder option(struct parser *p, enum word word)
{
	struct builder b = parse_begin(p, AST_OPTION);

	b.node->word = word;
	return b;
}

/* false: the clause is absent. */
static bool time_clause(struct parser *p, struct builder *event, enum word word)
{
	if (!parse_take_if(p, word))
		return false;
	struct builder b = option(p, word);
	parse_add(p, &b, parse_expression(p));
	if (word == W_EVERY) {
		struct builder unit = parse_begin(p, AST_UNIT);
		unit.node->word = parse_unit(p);
		parse_add(p, &b, parse_end(p, &unit));
	}
	parse_add(p, event, parse_end(p, &b));
	return true;
}

static void schedule(struct parser *p, struct builder *event)
{
	parse_expect(p, W_ON);
	parse_expect(p, W_SCHEDULE);
	if (time_clause(p, event, W_EVERY)) {
		time_clause(p, event, W_STARTS);
		time_clause(p, event, W_ENDS);
	} else if (!time_clause(p, event, W_AT)) {
		parse_wrong(p);
	}
}

static void properties(struct parser *p, struct builder *event)
{
	struct builder b;

	if (parse_take_both(p, W_ON, W_COMPLETION)) {
		b = option(p, W_PRESERVE);
		b.node->flags = parse_take_if(p, W_NOT) ? AST_F_NOT : 0;
		parse_expect(p, W_PRESERVE);
		parse_add(p, event, parse_end(p, &b));
	}
	if (event->node->word == W_ALTER && parse_take_both(p, W_RENAME, W_TO)) {
		b = option(p, W_RENAME);
		parse_add(p, &b, parse_qualified(p, AST_NAME, false));
		parse_add(p, event, parse_end(p, &b));
	}
	if (p->tok.word == W_ENABLE || p->tok.word == W_DISABLE) {
		struct ast *status = parse_word(p, AST_OPTION);
		if (status->word == W_DISABLE && parse_take_if(p, W_ON)) {
			parse_expect(p, p->tok.word == W_SLAVE ? W_SLAVE : W_REPLICA);
			status->word = W_REPLICA;
		}
		parse_add(p, event, status);
	}
	if (parse_take_if(p, W_COMMENT)) {
		b = option(p, W_COMMENT);
		b.node->text = parse_text(p);
		parse_add(p, event, parse_end(p, &b));
	}
}

static struct ast *body(struct parser *p)
{
	parse_expect(p, W_DO);
	struct builder b = option(p, W_DO);
	if (p->body && !p->rc) {
		p->rc = my_refuse(
			p->e, 1576, "HY000",
			"Recursion of EVENT DDL statements is forbidden when body is present");
		p->tok.word = S_END;
	}
	parse_body(p);
	return parse_end(p, &b);
}

struct ast *parse_event(struct parser *p, enum word verb, unsigned flags, struct ast *definer)
{
	struct builder b = parse_begin(p, AST_EVENT);

	b.node->word = verb;
	parse_take(p);
	b.node->flags = flags | (verb == W_CREATE ? parse_if_exists(p) : 0);
	struct ast *name = parse_qualified(p, AST_NAME, false);
	uint32_t name_end = p->end;
	b.node->text = name->text;
	parse_add(p, &b, name->first);
	parse_add(p, &b, definer);
	if (verb == W_CREATE || (p->tok.word == W_ON && parse_peek(p) == W_SCHEDULE))
		schedule(p, &b);
	properties(p, &b);
	if (verb == W_CREATE || p->tok.word == W_DO || p->end == name_end)
		parse_add(p, &b, body(p));
	return parse_end(p, &b);
}

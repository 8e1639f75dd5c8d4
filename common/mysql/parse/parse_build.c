#include "common/mysql/parse/parse_state.h"

static struct ast *new_node(struct parser *p, enum ast_kind kind)
{
	struct ast *n = p->rc ? &p->lost : ast_allocate(p->memory, sizeof *n);

	if (!n) {
		parse_too_much(p, "out of memory");
		p->rc = ERR_NOMEM;
		n = &p->lost;
	} else if (++p->memory->nodes_n > AST_NODES_MAX) {
		parse_too_much(p, "it has too many parts");
	}
	*n = (struct ast){.kind = kind, .at = p->tok.at};
	return n;
}

struct builder parse_begin(struct parser *p, enum ast_kind kind)
{
	struct ast *n = new_node(p, kind);

	return (struct builder){n, &n->first};
}

struct builder parse_begin_with(struct parser *p, enum ast_kind kind, struct ast *first)
{
	uint32_t at = first->at;
	struct builder b = parse_begin(p, kind);

	parse_add(p, &b, first);
	b.node->at = at;
	return b;
}

void parse_add(struct parser *p, struct builder *b, struct ast *child)
{
	if (!child || p->rc)
		return;
	*b->last = child;
	b->last = &child->next;
	if (child->height >= b->node->height)
		b->node->height = child->height + 1;
	if (b->node->height > AST_HEIGHT_MAX)
		parse_too_much(p, "it is nested too deeply");
}

struct ast *parse_end(struct parser *p, struct builder *b)
{
	b->node->n = p->end > b->node->at ? p->end - b->node->at : 0;
	return b->node;
}

struct ast *parse_leaf(struct parser *p, enum ast_kind kind)
{
	struct ast *n = new_node(p, kind);

	n->n = p->tok.n;
	parse_take(p);
	return n;
}

struct ast *parse_word(struct parser *p, enum ast_kind kind)
{
	enum word word = p->tok.word;
	struct ast *n = parse_leaf(p, kind);

	n->word = word;
	return n;
}

bool parse_is_name(const struct parser *p)
{
	enum word word = p->tok.word;

	return word == S_NAME || word == S_QUOTED || (word > S_LAST && !word_is_reserved(word));
}

struct slice parse_content(struct parser *p)
{
	bool escaped;
	struct slice text = my_token_content(&p->s, &p->tok, &escaped);

	if (escaped && !p->rc) {
		uint8_t *to = ast_allocate(p->memory, text.n);
		if (!to)
			parse_too_much(p, "out of memory");
		else
			text = slice_of(to, my_token_unescape(&p->s, &p->tok, to));
	}
	parse_take(p);
	return text;
}

struct slice parse_name(struct parser *p)
{
	if (parse_is_name(p))
		return parse_content(p);
	parse_wrong(p);
	return slice_str("");
}

struct slice parse_text(struct parser *p)
{
	if (p->tok.word == S_TEXT)
		return parse_content(p);
	parse_wrong(p);
	return slice_str("");
}

struct slice parse_name_or_text(struct parser *p)
{
	return p->tok.word == S_TEXT ? parse_content(p) : parse_name(p);
}

struct ast *parse_named(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	b.node->text = parse_name(p);
	return parse_end(p, &b);
}

struct slice parse_name_behind_dot(struct parser *p)
{
	if (p->tok.word != S_NAME && p->tok.word != S_QUOTED && p->tok.word != S_INTEGER &&
	    p->tok.word <= S_LAST)
		parse_wrong(p);
	return parse_content(p);
}

struct ast *parse_qualified(struct parser *p, enum ast_kind kind, bool star)
{
	struct builder b = parse_begin(p, kind);

	b.node->text = parse_name(p);
	for (unsigned i = 0; i < 2 && parse_take_if(p, S_DOT); i++) {
		struct ast *before = parse_end(p, &b);
		before->kind = AST_QUALIFIER;
		before->n--;
		b = parse_begin_with(p, kind, before);
		if (star && p->tok.word == S_STAR) {
			parse_take(p);
			b.node->kind = AST_STAR;
			break;
		}
		b.node->text = parse_name_behind_dot(p);
	}
	return parse_end(p, &b);
}

struct ast *parse_names(struct parser *p)
{
	struct builder b = parse_begin(p, AST_NAMES);

	parse_expect(p, S_OPEN);
	do {
		parse_add(p, &b, parse_named(p, AST_NAME));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

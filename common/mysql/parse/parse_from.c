/* Tables and how they are joined. */
#include "common/mysql/parse/parse_state.h"

static struct ast *joins(struct parser *p, struct ast *left);
static struct ast *factor(struct parser *p);

struct ast *parse_table(struct parser *p)
{
	return parse_qualified(p, AST_TABLE, false);
}

static struct ast *parse_alias(struct parser *p)
{
	bool as = p->tok.word == W_AS;

	if (!as && (!parse_is_name(p) || word_ends_clause(p->tok.word)))
		return NULL;
	struct builder b = parse_begin(p, AST_ALIAS);
	if (as)
		parse_take(p);
	b.node->text = parse_name_or_text(p);
	return parse_end(p, &b);
}

struct ast *parse_partition_names(struct parser *p)
{
	if (p->tok.word != W_PARTITION)
		return NULL;
	struct builder b = parse_begin(p, AST_PARTITIONS);
	parse_take(p);
	parse_expect(p, S_OPEN);
	do {
		parse_add(p, &b, parse_named(p, AST_NAME));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

/* USE INDEX FOR ORDER BY (a, b) */
static struct ast *hint(struct parser *p)
{
	struct builder b = parse_begin(p, AST_HINT);

	b.node->word = p->tok.word;
	parse_take(p);
	if (!parse_take_if(p, W_INDEX))
		parse_expect(p, W_KEY);
	if (parse_take_if(p, W_FOR)) {
		struct ast *purpose = parse_word(p, AST_PURPOSE);
		if (purpose->word == W_ORDER || purpose->word == W_GROUP)
			parse_expect(p, W_BY);
		else if (purpose->word != W_JOIN)
			parse_wrong(p);
		parse_add(p, &b, purpose);
	}
	parse_expect(p, S_OPEN);
	while (p->tok.word != S_CLOSE) {
		struct builder name = parse_begin(p, AST_NAME);
		name.node->text = p->tok.word == W_PRIMARY ? parse_content(p) : parse_name(p);
		parse_add(p, &b, parse_end(p, &name));
		if (!parse_take_if(p, S_COMMA))
			break;
	}
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

struct ast *parse_aliased_table(struct parser *p)
{
	struct ast *name = parse_table(p);
	struct builder b = parse_begin(p, AST_TABLE);

	b.node->at = name->at;
	b.node->text = name->text;
	parse_add(p, &b, name->first);
	parse_add(p, &b, parse_partition_names(p));
	parse_add(p, &b, parse_alias(p));
	while (p->tok.word == W_USE || p->tok.word == W_FORCE || p->tok.word == W_IGNORE)
		parse_add(p, &b, hint(p));
	return parse_end(p, &b);
}

static struct ast *json_fields(struct parser *p)
{
	struct builder b = parse_begin(p, AST_FIELDS);

	parse_expect(p, W_COLUMNS);
	parse_expect(p, S_OPEN);
	do {
		struct builder f = parse_begin(p, AST_FIELD);
		if (parse_take_if(p, W_NESTED)) {
			parse_take_if(p, W_PATH);
			struct slice path = parse_text(p);
			struct ast *inner = &p->lost;
			if (parse_enter(p))
				inner = json_fields(p);
			parse_leave(p);
			inner->text = path;
			parse_add(p, &b, inner);
			continue;
		}
		f.node->text = parse_name(p);
		if (parse_take_both(p, W_FOR, W_ORDINALITY)) {
			f.node->flags = AST_F_ORDINALITY;
		} else {
			parse_add(p, &f, parse_variable_type(p));
			if (parse_take_if(p, W_EXISTS))
				f.node->flags = AST_F_EXISTS;
			parse_expect(p, W_PATH);
			struct builder path = parse_begin(p, AST_TEXT);
			path.node->text = parse_text(p);
			parse_add(p, &f, parse_end(p, &path));
			parse_json_rest(p, &f);
		}
		parse_add(p, &b, parse_end(p, &f));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

static struct ast *json_table(struct parser *p)
{
	struct builder b = parse_begin(p, AST_JSON_TABLE);

	parse_take(p);
	parse_expect(p, S_OPEN);
	parse_add(p, &b, parse_expression(p));
	parse_expect(p, S_COMMA);
	parse_add(p, &b, parse_expression(p));
	parse_add(p, &b, json_fields(p));
	parse_expect(p, S_CLOSE);
	parse_add(p, &b, parse_alias(p));
	return parse_end(p, &b);
}

static struct ast *derived(struct parser *p, uint32_t at, struct ast *query)
{
	struct builder b = parse_begin_with(p, AST_DERIVED, query);

	b.node->at = at;
	struct ast *alias = parse_alias(p);
	if (alias && p->tok.word == S_OPEN) {
		struct builder named = parse_begin(p, AST_ALIAS);
		named.node->at = alias->at;
		named.node->text = alias->text;
		parse_add(p, &named, parse_names(p));
		alias = parse_end(p, &named);
	}
	parse_add(p, &b, alias);
	return parse_end(p, &b);
}

/* Parses "a, b" inside parentheses as a JOIN node, so that it can be an operand of a join. */
static struct ast *tables(struct parser *p)
{
	struct ast *left = joins(p, factor(p));

	while (p->tok.word == S_COMMA) {
		struct builder b = parse_begin_with(p, AST_JOIN, left);
		b.node->word = S_COMMA;
		parse_take(p);
		parse_add(p, &b, joins(p, factor(p)));
		left = parse_end(p, &b);
	}
	return left;
}

static struct ast *enclosed(struct parser *p)
{
	uint32_t at = p->tok.at;
	struct ast *n = &p->lost;

	parse_take(p);
	if (!parse_enter(p)) {
		parse_leave(p);
		return n;
	}
	bool query = parse_at_query(p) || p->tok.word == W_VALUES;
	n = query ? parse_query(p) : tables(p);
	/* ((SELECT 1) UNION SELECT 2): (SELECT 1) was parsed as a derived table without an
	 * alias. */
	if (!p->rc && n->kind == AST_DERIVED && !n->first->next &&
	    (parse_at_query_rest(p) || p->tok.word == S_CLOSE)) {
		n = parse_query_rest(p, n->first);
		query = true;
	}
	parse_leave(p);
	parse_expect(p, S_CLOSE);
	if (query)
		return derived(p, at, n);
	n->at = at;
	n->n = p->end - at;
	return n;
}

static struct ast *factor(struct parser *p)
{
	struct ast *n;

	switch (p->tok.word) {
	case S_OPEN:
		return enclosed(p);
	case W_LATERAL:
		parse_take(p);
		if (p->tok.word != S_OPEN)
			parse_wrong(p);
		n = enclosed(p);
		n->flags |= AST_F_LATERAL;
		return n;
	case W_JSON_TABLE:
		return parse_peek(p) == S_OPEN ? json_table(p) : parse_aliased_table(p);
	case S_BRACE: /* ODBC's { OJ a LEFT JOIN b ON c } */
		parse_take(p);
		parse_name(p);
		n = joins(p, factor(p));
		parse_expect(p, S_BRACE_END);
		return n;
	default:
		return parse_aliased_table(p);
	}
}

/* [NATURAL] [INNER | CROSS | LEFT [OUTER] | RIGHT [OUTER]] JOIN, STRAIGHT_JOIN */
static bool take_join(struct parser *p, struct ast *n)
{
	n->word = W_JOIN;
	if (parse_take_if(p, W_STRAIGHT_JOIN)) {
		n->word = W_STRAIGHT_JOIN;
		return true;
	}
	if (parse_take_if(p, W_NATURAL))
		n->flags = AST_F_NATURAL;
	if (p->tok.word == W_LEFT || p->tok.word == W_RIGHT) {
		n->word = p->tok.word;
		parse_take(p);
		parse_take_if(p, W_OUTER);
	} else if (!parse_take_if(p, W_INNER) && !n->flags) {
		parse_take_if(p, W_CROSS);
	}
	parse_expect(p, W_JOIN);
	return true;
}

static bool at_join(const struct parser *p)
{
	switch (p->tok.word) {
	case W_JOIN:
	case W_INNER:
	case W_CROSS:
	case W_LEFT:
	case W_RIGHT:
	case W_NATURAL:
	case W_STRAIGHT_JOIN:
		return true;
	default:
		return false;
	}
}

static struct ast *condition(struct parser *p)
{
	struct builder b = parse_begin(p, AST_ON);

	if (parse_take_if(p, W_ON)) {
		parse_add(p, &b, parse_expression(p));
		return parse_end(p, &b);
	}
	parse_expect(p, W_USING);
	b.node->kind = AST_USING;
	parse_expect(p, S_OPEN);
	do {
		parse_add(p, &b, parse_named(p, AST_NAME));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

/* In a JOIN b JOIN c ON …, the parser has joined b and c first, but a join without a condition of
 * its own must be the inner one. So this replaces `leaf`, the leftmost table of `tree`, by `join`,
 * which joins a and `leaf`. */
static struct ast *put_under(struct parser *p, struct ast *tree, const struct ast *leaf,
			     struct ast *join)
{
	struct ast *parent = tree;
	unsigned height = join->height;

	for (const struct ast *n = tree; n != leaf && !p->rc; n = n->first)
		height++;
	if (height > AST_HEIGHT_MAX)
		parse_too_much(p, "it is nested too deeply");
	for (struct ast *n = tree; n != leaf && !p->rc; n = n->first, height--) {
		n->at = join->at;
		if (n->height < height)
			n->height = (uint16_t)height;
		parent = n;
	}
	if (p->rc)
		return tree;
	join->next = parent->first->next;
	parent->first = join;
	return tree;
}

/* Parses all joins that follow the table `left`. */
static struct ast *joins(struct parser *p, struct ast *left)
{
	while (at_join(p)) {
		struct builder b = parse_begin(p, AST_JOIN);
		b.node->at = left->at;
		take_join(p, b.node);
		struct ast *leaf = factor(p), *right = leaf;
		bool natural = b.node->flags & AST_F_NATURAL;
		if (!natural && at_join(p)) {
			if (parse_enter(p))
				right = joins(p, leaf);
			parse_leave(p);
		}
		bool has_condition = !natural && (p->tok.word == W_ON || p->tok.word == W_USING);
		if (!natural && !has_condition &&
		    (b.node->word == W_LEFT || b.node->word == W_RIGHT))
			parse_wrong(p);
		if (has_condition || right == leaf) {
			parse_add(p, &b, left);
			parse_add(p, &b, right);
			if (has_condition)
				parse_add(p, &b, condition(p));
			left = parse_end(p, &b);
		} else {
			uint32_t n = p->end - b.node->at;
			struct ast *rest = leaf->next;
			leaf->next = NULL;
			parse_add(p, &b, left);
			parse_add(p, &b, leaf);
			b.node->n = leaf->at + leaf->n - b.node->at;
			leaf->next = rest;
			left = put_under(p, right, leaf, b.node);
			leaf->next = NULL;
			left->n = n;
		}
	}
	return left;
}

struct ast *parse_from(struct parser *p)
{
	struct builder b = parse_begin(p, AST_FROM);

	if (p->tok.word == W_DUAL) {
		parse_take(p);
		return parse_end(p, &b);
	}
	do {
		parse_add(p, &b, joins(p, factor(p)));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

/* INSERT, REPLACE, UPDATE, DELETE, LOAD DATA. */
#include "common/mysql/parse/parse_state.h"

static unsigned modifiers(struct parser *p)
{
	unsigned flags = 0;

	for (;; parse_take(p)) {
		if (p->tok.word == W_IGNORE)
			flags = AST_F_IGNORE;
		else if (p->tok.word != W_LOW_PRIORITY && p->tok.word != W_HIGH_PRIORITY &&
			 p->tok.word != W_DELAYED && p->tok.word != W_QUICK)
			return flags;
	}
}

/* a = 1, t.b = DEFAULT */
static struct ast *parse_assignments(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	do {
		struct ast *column = parse_qualified(p, AST_COLUMN, false);
		struct builder a = parse_begin_with(p, AST_ASSIGN, column);
		if (!parse_take_if(p, S_ASSIGN))
			parse_expect(p, S_EQ);
		parse_add(p, &a, parse_value(p));
		parse_add(p, &b, parse_end(p, &a));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

static struct ast *columns(struct parser *p)
{
	struct builder b = parse_begin(p, AST_NAMES);

	parse_expect(p, S_OPEN);
	while (p->tok.word != S_CLOSE) {
		parse_add(p, &b, parse_qualified(p, AST_COLUMN, false));
		if (!parse_take_if(p, S_COMMA))
			break;
	}
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

static struct ast *row(struct parser *p)
{
	struct builder b = parse_begin(p, AST_ROW);

	parse_take_if(p, W_ROW);
	parse_expect(p, S_OPEN);
	if (p->tok.word != S_CLOSE) {
		do {
			parse_add(p, &b, parse_value(p));
		} while (parse_take_if(p, S_COMMA));
	}
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

static struct ast *rows(struct parser *p)
{
	struct builder b = parse_begin(p, AST_ROWS);

	parse_take(p);
	do {
		parse_add(p, &b, row(p));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

/* AS new, AS new(a, b) */
static struct ast *row_alias(struct parser *p)
{
	struct builder b = parse_begin(p, AST_ALIAS);

	if (!parse_take_if(p, W_AS))
		return NULL;
	b.node->text = parse_name(p);
	if (p->tok.word == S_OPEN)
		parse_add(p, &b, parse_names(p));
	return parse_end(p, &b);
}

static void what(struct parser *p, struct builder *b)
{
	if (p->tok.word == S_OPEN) {
		enum word next = parse_peek(p);
		if (next != W_SELECT && next != W_WITH && next != S_OPEN && next != W_TABLE)
			parse_add(p, b, columns(p));
	}
	if (p->tok.word == W_VALUES || p->tok.word == W_VALUE) {
		parse_add(p, b, rows(p));
		parse_add(p, b, row_alias(p));
	} else if (parse_take_if(p, W_SET)) {
		parse_add(p, b, parse_assignments(p, AST_SET));
		parse_add(p, b, row_alias(p));
	} else if (p->tok.word == S_OPEN || parse_at_query(p)) {
		parse_add(p, b, parse_query(p));
	} else {
		parse_wrong(p);
	}
}

/* t [PARTITION (a, b)] */
static struct ast *target_table(struct parser *p)
{
	struct ast *name = parse_table(p);
	struct builder b = parse_begin(p, AST_TABLE);

	b.node->at = name->at;
	b.node->text = name->text;
	parse_add(p, &b, name->first);
	parse_add(p, &b, parse_partition_names(p));
	return parse_end(p, &b);
}

struct ast *parse_insert(struct parser *p)
{
	struct builder b = parse_begin(p, AST_INSERT);

	b.node->word = p->tok.word;
	parse_take(p);
	b.node->flags = modifiers(p);
	parse_take_if(p, W_INTO);
	parse_add(p, &b, target_table(p));
	what(p, &b);
	if (p->tok.word == W_ON && b.node->word == W_INSERT) {
		parse_take(p);
		parse_expect(p, W_DUPLICATE);
		parse_expect(p, W_KEY);
		parse_expect(p, W_UPDATE);
		parse_add(p, &b, parse_assignments(p, AST_UPSERT));
	}
	if (parse_take_if(p, W_RETURNING))
		parse_add(p, &b, parse_items(p, AST_RETURNING));
	return parse_end(p, &b);
}

static struct builder begin(struct parser *p, enum ast_kind kind, struct ast *with)
{
	struct builder b = with ? parse_begin_with(p, kind, with) : parse_begin(p, kind);

	parse_take(p);
	b.node->flags = modifiers(p);
	return b;
}

struct ast *parse_update(struct parser *p, struct ast *with)
{
	struct builder b = begin(p, AST_UPDATE, with);

	parse_add(p, &b, parse_from(p));
	parse_expect(p, W_SET);
	parse_add(p, &b, parse_assignments(p, AST_SET));
	parse_add(p, &b, parse_where(p));
	parse_add(p, &b, parse_order(p));
	parse_add(p, &b, parse_limit(p));
	return parse_end(p, &b);
}

/* t, t.*, db.t.* */
static struct ast *target(struct parser *p)
{
	struct ast *n = parse_qualified(p, AST_TABLE, true);

	if (n->kind != AST_STAR)
		return n;
	/* Its QUALIFIER is the table. */
	struct builder b = parse_begin(p, AST_TABLE);
	b.node->at = n->at;
	b.node->text = n->first ? n->first->text : (struct slice){0};
	parse_add(p, &b, n->first ? n->first->first : NULL);
	return parse_end(p, &b);
}

static struct ast *targets(struct parser *p)
{
	struct builder b = parse_begin(p, AST_TARGETS);

	do {
		parse_add(p, &b, target(p));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

/* DELETE FROM t WHERE …, DELETE a, b FROM …, DELETE FROM a, b USING … */
struct ast *parse_delete(struct parser *p, struct ast *with)
{
	struct builder b = begin(p, AST_DELETE, with);

	if (!parse_take_if(p, W_FROM)) {
		parse_add(p, &b, targets(p));
		parse_expect(p, W_FROM);
		parse_add(p, &b, parse_from(p));
	} else {
		struct parser before = *p;
		struct ast *names = targets(p);
		if (p->rc || parse_take_if(p, W_USING)) {
			parse_add(p, &b, names);
			parse_add(p, &b, parse_from(p));
		} else {
			*p = before;
			struct builder from = parse_begin(p, AST_FROM);
			parse_add(p, &from, parse_aliased_table(p));
			parse_add(p, &b, parse_end(p, &from));
		}
	}
	parse_add(p, &b, parse_where(p));
	parse_add(p, &b, parse_order(p));
	parse_add(p, &b, parse_limit(p));
	if (parse_take_if(p, W_RETURNING))
		parse_add(p, &b, parse_items(p, AST_RETURNING));
	return parse_end(p, &b);
}

static struct ast *format_option(struct parser *p, enum word word, bool lines)
{
	struct builder b = parse_begin(p, AST_OPTION);

	b.node->word = word;
	b.node->flags = lines ? AST_F_LINES : 0;
	parse_take(p);
	parse_expect(p, W_BY);
	if (p->tok.word != S_TEXT && p->tok.word != S_HEX && p->tok.word != S_BITS)
		parse_wrong(p);
	parse_add(p, &b, parse_operand(p));
	return parse_end(p, &b);
}

/* [CHARACTER SET x] [FIELDS TERMINATED BY ',' [OPTIONALLY] ENCLOSED BY '"' ESCAPED BY '\\']
 * [LINES STARTING BY '' TERMINATED BY '\n'] */
struct ast *parse_file_format(struct parser *p)
{
	struct builder b = parse_begin(p, AST_FORMAT);

	if (parse_take_charset(p)) {
		struct builder c = parse_begin(p, AST_OPTION), name = parse_begin(p, AST_NAME);
		c.node->word = W_CHARSET;
		name.node->text =
			p->tok.word == W_BINARY ? parse_content(p) : parse_name_or_text(p);
		parse_add(p, &c, parse_end(p, &name));
		parse_add(p, &b, parse_end(p, &c));
	}
	if (parse_take_if(p, W_FIELDS) || parse_take_if(p, W_COLUMNS)) {
		do {
			enum word word = p->tok.word;
			if (parse_take_if(p, W_OPTIONALLY) && p->tok.word != W_ENCLOSED)
				parse_wrong(p);
			if (p->tok.word != W_TERMINATED && p->tok.word != W_ENCLOSED &&
			    p->tok.word != W_ESCAPED)
				parse_wrong(p);
			parse_add(p, &b, format_option(p, word, false));
		} while (p->tok.word == W_TERMINATED || p->tok.word == W_ENCLOSED ||
			 p->tok.word == W_ESCAPED || p->tok.word == W_OPTIONALLY);
	}
	if (parse_take_if(p, W_LINES)) {
		do {
			if (p->tok.word != W_TERMINATED && p->tok.word != W_STARTING)
				parse_wrong(p);
			parse_add(p, &b, format_option(p, p->tok.word, true));
		} while (p->tok.word == W_TERMINATED || p->tok.word == W_STARTING);
	}
	return b.node->first ? parse_end(p, &b) : NULL;
}

static struct ast *file_columns(struct parser *p)
{
	struct builder b = parse_begin(p, AST_LIST);

	parse_expect(p, S_OPEN);
	do {
		parse_add(p, &b,
			  p->tok.word == S_VARIABLE ? parse_operand(p)
						    : parse_qualified(p, AST_COLUMN, false));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

struct ast *parse_load(struct parser *p)
{
	struct builder b = parse_begin(p, AST_LOAD);

	if (parse_peek(p) == W_INDEX)
		return parse_other(p);
	parse_take(p);
	b.node->word = p->tok.word;
	if (!parse_take_if(p, W_DATA))
		parse_expect(p, W_XML);
	if (!parse_take_if(p, W_LOW_PRIORITY))
		parse_take_if(p, W_CONCURRENT);
	if (parse_take_if(p, W_LOCAL))
		b.node->flags |= AST_F_LOCAL;
	parse_expect(p, W_INFILE);
	b.node->text = parse_text(p);
	if (parse_take_if(p, W_REPLACE))
		b.node->flags |= AST_F_REPLACE;
	else if (parse_take_if(p, W_IGNORE))
		b.node->flags |= AST_F_IGNORE;
	parse_expect(p, W_INTO);
	parse_expect(p, W_TABLE);
	parse_add(p, &b, target_table(p));
	parse_add(p, &b, parse_file_format(p));
	if (p->tok.word == W_IGNORE) {
		struct builder skip = parse_begin(p, AST_OPTION);
		skip.node->word = W_IGNORE;
		parse_take(p);
		parse_add(p, &skip, parse_operand(p));
		if (!parse_take_if(p, W_ROWS))
			parse_expect(p, W_LINES);
		parse_add(p, &b, parse_end(p, &skip));
	}
	if (p->tok.word == S_OPEN)
		parse_add(p, &b, file_columns(p));
	if (parse_take_if(p, W_SET))
		parse_add(p, &b, parse_assignments(p, AST_SET));
	return parse_end(p, &b);
}

/* Functions: most take expressions, some have a syntax of their own. */
#include "common/mysql/collation.h"
#include "common/mysql/parse/parse_state.h"

enum word parse_unit(struct parser *p)
{
	enum word unit = p->tok.word;

	if (!word_is_unit(unit)) {
		parse_wrong(p);
		return 0;
	}
	parse_take(p);
	/* SQL_TSI_DAY is DAY. */
	static const uint16_t odbc[][2] = {
		{W_SQL_TSI_SECOND, W_SECOND},	{W_SQL_TSI_MINUTE, W_MINUTE},
		{W_SQL_TSI_HOUR, W_HOUR},	{W_SQL_TSI_DAY, W_DAY},
		{W_SQL_TSI_WEEK, W_WEEK},	{W_SQL_TSI_MONTH, W_MONTH},
		{W_SQL_TSI_QUARTER, W_QUARTER}, {W_SQL_TSI_YEAR, W_YEAR}};
	for (size_t i = 0; i < sizeof odbc / sizeof odbc[0]; i++) {
		if (odbc[i][0] == unit)
			return odbc[i][1];
	}
	return unit;
}

static struct ast *unit_argument(struct parser *p)
{
	struct builder b = parse_begin(p, AST_UNIT);

	b.node->word = parse_unit(p);
	return parse_end(p, &b);
}

static void expressions(struct parser *p, struct builder *b)
{
	do {
		p->interval = true;
		parse_add(p, b, parse_expression(p));
	} while (parse_take_if(p, S_COMMA));
}

static void more_expressions(struct parser *p, struct builder *b)
{
	parse_expect(p, S_COMMA);
	expressions(p, b);
}

/* CAST(x AS type), CONVERT(x, type), CONVERT(x USING utf8mb4) */
static void cast(struct parser *p, struct builder *b)
{
	bool converts = b->node->word == W_CONVERT;

	parse_add(p, b, parse_expression(p));
	if (converts && p->tok.word == W_USING) {
		struct builder c = parse_begin(p, AST_USING);
		parse_take(p);
		c.node->text = p->tok.word == W_BINARY ? parse_content(p) : parse_name_or_text(p);
		parse_add(p, b, parse_end(p, &c));
		return;
	}
	b->node->kind = AST_CAST;
	b->node->text = (struct slice){0};
	parse_expect(p, converts ? S_COMMA : W_AS);
	parse_add(p, b, parse_cast_type(p));
	if (!converts && parse_take_if(p, W_ARRAY))
		b->node->flags |= AST_F_ARRAY;
}

/* TRIM([BOTH | LEADING | TRAILING] [what] FROM x), TRIM(x) */
static void trim(struct parser *p, struct builder *b)
{
	struct ast *what = NULL;

	b->node->word = 0;
	if (p->tok.word == W_BOTH || p->tok.word == W_LEADING || p->tok.word == W_TRAILING) {
		b->node->word = p->tok.word;
		parse_take(p);
	}
	if (p->tok.word != W_FROM)
		what = parse_expression(p);
	if (b->node->word ? true : p->tok.word == W_FROM) {
		parse_expect(p, W_FROM);
		if (!b->node->word)
			b->node->word = W_BOTH;
		parse_add(p, b, parse_expression(p));
	}
	parse_add(p, b, what);
}

/* SUBSTRING(x FROM a FOR b) is SUBSTRING(x, a, b). */
static void substring(struct parser *p, struct builder *b)
{
	parse_add(p, b, parse_expression(p));
	if (!parse_take_if(p, W_FROM)) {
		more_expressions(p, b);
		return;
	}
	parse_add(p, b, parse_expression(p));
	if (parse_take_if(p, W_FOR))
		parse_add(p, b, parse_expression(p));
}

static void position(struct parser *p, struct builder *b)
{
	struct ast *what = parse_calculation(p);

	parse_add(p, b, what);
	parse_expect(p, W_IN);
	parse_add(p, b, parse_expression(p));
}

static void extract(struct parser *p, struct builder *b)
{
	parse_add(p, b, unit_argument(p));
	parse_expect(p, W_FROM);
	parse_add(p, b, parse_expression(p));
}

static void timestamp_with_unit(struct parser *p, struct builder *b)
{
	parse_add(p, b, unit_argument(p));
	more_expressions(p, b);
}

static void get_format(struct parser *p, struct builder *b)
{
	if (p->tok.word != W_DATE && p->tok.word != W_TIME && p->tok.word != W_DATETIME &&
	    p->tok.word != W_TIMESTAMP)
		parse_wrong(p);
	parse_add(p, b, parse_word(p, AST_UNIT));
	more_expressions(p, b);
}

/* CHAR(77, 121 USING utf8mb4) */
static void char_function(struct parser *p, struct builder *b)
{
	expressions(p, b);
	if (p->tok.word != W_USING)
		return;
	struct builder c = parse_begin(p, AST_USING);
	parse_take(p);
	c.node->text = p->tok.word == W_BINARY ? parse_content(p) : parse_name_or_text(p);
	parse_add(p, b, parse_end(p, &c));
}

/* MATCH (a, b) AGAINST ('x' IN BOOLEAN MODE), also without the first parentheses */
struct ast *parse_match(struct parser *p)
{
	struct builder b = parse_begin(p, AST_MATCH);

	parse_take(p);
	bool enclosed = parse_take_if(p, S_OPEN);
	struct builder list = parse_begin(p, AST_LIST);
	do {
		parse_add(p, &list, parse_qualified(p, AST_COLUMN, false));
	} while (parse_take_if(p, S_COMMA));
	parse_add(p, &b, parse_end(p, &list));
	if (enclosed)
		parse_expect(p, S_CLOSE);
	parse_expect(p, W_AGAINST);
	parse_expect(p, S_OPEN);
	parse_add(p, &b, parse_calculation(p));
	if (parse_take_if(p, W_IN)) {
		b.node->word = p->tok.word == W_BOOLEAN ? W_BOOLEAN : W_NATURAL;
		if (!parse_take_if(p, W_BOOLEAN)) {
			parse_expect(p, W_NATURAL);
			parse_expect(p, W_LANGUAGE);
		}
		parse_expect(p, W_MODE);
	}
	if (b.node->word != W_BOOLEAN && parse_take_if(p, W_WITH)) {
		parse_expect(p, W_QUERY);
		parse_expect(p, W_EXPANSION);
		b.node->flags = AST_F_EXPANSION;
	}
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

static void row(struct parser *p, struct builder *b)
{
	b->node->kind = AST_ROW;
	b->node->text = (struct slice){0};
	expressions(p, b);
}

/* DEFAULT(a), VALUES(a) */
static void of_column(struct parser *p, struct builder *b)
{
	b->node->kind = b->node->word == W_DEFAULT ? AST_DEFAULT : AST_INSERTED;
	b->node->text = (struct slice){0};
	parse_add(p, b, parse_qualified(p, AST_COLUMN, false));
}

static struct ast *what_if(struct parser *p)
{
	struct builder b = parse_begin(p, AST_ON_EMPTY);

	b.node->word = p->tok.word;
	if (parse_take_if(p, W_DEFAULT))
		parse_add(p, &b, parse_operand(p));
	else if (!parse_take_if(p, W_NULL))
		parse_expect(p, W_ERROR);
	parse_expect(p, W_ON);
	if (!parse_take_if(p, W_EMPTY)) {
		parse_expect(p, W_ERROR);
		b.node->kind = AST_ON_ERROR;
	}
	return parse_end(p, &b);
}

void parse_json_rest(struct parser *p, struct builder *b)
{
	while (p->tok.word == W_NULL || p->tok.word == W_ERROR || p->tok.word == W_DEFAULT)
		parse_add(p, b, what_if(p));
}

static void json_value(struct parser *p, struct builder *b)
{
	b->node->kind = AST_JSON_VALUE;
	b->node->text = (struct slice){0};
	parse_add(p, b, parse_expression(p));
	parse_expect(p, S_COMMA);
	parse_add(p, b, parse_expression(p));
	if (parse_take_if(p, W_RETURNING))
		parse_add(p, b, parse_cast_type(p));
	parse_json_rest(p, b);
}

/* GROUP_CONCAT(DISTINCT a, b ORDER BY c SEPARATOR ';' LIMIT 3) */
static void group_concat(struct parser *p, struct builder *b)
{
	if (parse_take_if(p, W_DISTINCT))
		b->node->flags |= AST_F_DISTINCT;
	expressions(p, b);
	parse_add(p, b, parse_order(p));
	if (p->tok.word == W_SEPARATOR) {
		struct builder s = parse_begin(p, AST_SEPARATOR);
		parse_take(p);
		s.node->text = parse_text(p);
		parse_add(p, b, parse_end(p, &s));
	}
	parse_add(p, b, parse_limit(p));
}

static void usual(struct parser *p, struct builder *b)
{
	if (p->tok.word == S_CLOSE)
		return;
	if (parse_take_if(p, W_DISTINCT))
		b->node->flags |= AST_F_DISTINCT;
	else
		parse_take_if(p, W_ALL);
	if (p->tok.word == S_STAR && b->node->word == W_COUNT)
		parse_add(p, b, parse_leaf(p, AST_STAR));
	else
		expressions(p, b);
}

struct special {
	uint16_t word;
	void (*parse)(struct parser *p, struct builder *b);
};

static const struct special specials[] = {
	{W_CAST, cast},
	{W_CONVERT, cast},
	{W_TRIM, trim},
	{W_SUBSTRING, substring},
	{W_SUBSTR, substring},
	{W_MID, substring},
	{W_POSITION, position},
	{W_EXTRACT, extract},
	{W_TIMESTAMPADD, timestamp_with_unit},
	{W_TIMESTAMPDIFF, timestamp_with_unit},
	{W_GET_FORMAT, get_format},
	{W_CHAR, char_function},
	{W_DEFAULT, of_column},
	{W_VALUES, of_column},
	{W_VALUE, of_column},
	{W_ROW, row},
	{W_JSON_VALUE, json_value},
	{W_GROUP_CONCAT, group_concat},
	{W_JSON_ARRAYAGG, group_concat},
};

static struct ast *bound(struct parser *p)
{
	struct builder b = parse_begin(p, AST_BOUND);

	if (parse_take_both(p, W_CURRENT, W_ROW)) {
		b.node->word = W_CURRENT;
		return parse_end(p, &b);
	}
	if (!parse_take_if(p, W_UNBOUNDED)) {
		p->interval = true;
		parse_add(p, &b, parse_expression(p));
	}
	b.node->word = p->tok.word;
	if (!parse_take_if(p, W_PRECEDING))
		parse_expect(p, W_FOLLOWING);
	return parse_end(p, &b);
}

/* From "(" to ")". */
struct ast *parse_window(struct parser *p, struct slice name)
{
	struct builder b = parse_begin(p, AST_WINDOW);

	b.node->text = name;
	parse_expect(p, S_OPEN);
	if (p->tok.word != W_PARTITION && p->tok.word != W_ROWS && p->tok.word != W_RANGE &&
	    parse_is_name(p))
		parse_add(p, &b, parse_named(p, AST_BASE));
	if (parse_take_both(p, W_PARTITION, W_BY))
		parse_add(p, &b, parse_list(p, AST_PARTITION));
	parse_add(p, &b, parse_order(p));
	if (p->tok.word == W_ROWS || p->tok.word == W_RANGE || p->tok.word == W_GROUPS) {
		struct builder f = parse_begin(p, AST_FRAME);
		f.node->word = p->tok.word;
		parse_take(p);
		if (parse_take_if(p, W_BETWEEN)) {
			parse_add(p, &f, bound(p));
			parse_expect(p, W_AND);
		}
		parse_add(p, &f, bound(p));
		parse_add(p, &b, parse_end(p, &f));
	}
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

static struct ast *over(struct parser *p, struct ast *call)
{
	struct builder b = parse_begin_with(p, AST_OVER, call);

	if (parse_take_both(p, W_IGNORE, W_NULLS))
		b.node->flags = AST_F_IGNORE_NULLS;
	else
		parse_take_both(p, W_RESPECT, W_NULLS);
	parse_expect(p, W_OVER);
	if (p->tok.word == S_OPEN)
		parse_add(p, &b, parse_window(p, (struct slice){0}));
	else
		b.node->text = parse_name(p);
	return parse_end(p, &b);
}

/* Only these functions take WITHIN GROUP. After other calls, WITHIN is an alias. */
static bool is_percentile(struct slice name)
{
	return my_name_eq(name, slice_str("PERCENTILE_CONT")) ||
	       my_name_eq(name, slice_str("PERCENTILE_DISC"));
}

/* WITHIN GROUP (ORDER BY x): the ORDER is the call's last part. */
static void within_group(struct parser *p, struct builder *b)
{
	parse_take_both(p, W_WITHIN, W_GROUP);
	parse_expect(p, S_OPEN);
	if (p->tok.word != W_ORDER)
		parse_wrong(p);
	parse_add(p, b, parse_order(p));
	parse_expect(p, S_CLOSE);
}

struct ast *parse_call(struct parser *p, struct ast *name)
{
	struct builder b = parse_begin(p, AST_CALL);
	void (*parse)(struct parser *, struct builder *) = usual;

	b.node->at = name->at;
	b.node->text = name->text;
	b.node->word = name->word;
	parse_add(p, &b, name->first);
	parse_expect(p, S_OPEN);
	for (size_t i = 0; name->word && i < sizeof specials / sizeof specials[0]; i++) {
		if (specials[i].word == name->word)
			parse = specials[i].parse;
	}
	parse(p, &b);
	if (parse != trim)
		b.node->word = 0;
	parse_expect(p, S_CLOSE);
	if (p->tok.word == W_WITHIN && is_percentile(name->text))
		within_group(p, &b);
	struct ast *call = parse_end(p, &b);
	if (my_name_eq(call->text, slice_str("NTH_VALUE")))
		parse_take_both(p, W_FROM, W_FIRST);
	enum word next = p->tok.word;
	if (next == W_OVER || next == W_RESPECT || (next == W_IGNORE && parse_peek(p) == W_NULLS))
		call = over(p, call);
	return call;
}

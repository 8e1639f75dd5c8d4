/* A column's definition: its type and what follows it. */
#include "common/mysql/parse/parse_state.h"

/* Which words begin a type, and what it is usually called. */
struct type_name {
	uint16_t word, usual;
	enum {
		PLAIN,	 /* no length */
		LENGTH,	 /* (n) */
		NUMBER,	 /* (n, m) UNSIGNED ZEROFILL */
		STRING,	 /* (n) CHARACTER SET … */
		VALUES_, /* ('a', 'b') CHARACTER SET … */
	} form;
};

static const struct type_name types[] = {
	{W_INT, W_INT, NUMBER},
	{W_VARCHAR, W_VARCHAR, STRING},
	{W_BIGINT, W_BIGINT, NUMBER},
	{W_TEXT, W_TEXT, STRING},
	{W_DATETIME, W_DATETIME, LENGTH},
	{W_TINYINT, W_TINYINT, NUMBER},
	{W_DECIMAL, W_DECIMAL, NUMBER},
	{W_INTEGER, W_INT, NUMBER},
	{W_TIMESTAMP, W_TIMESTAMP, LENGTH},
	{W_CHAR, W_CHAR, STRING},
	{W_DATE, W_DATE, PLAIN},
	{W_TIME, W_TIME, LENGTH},
	{W_YEAR, W_YEAR, NUMBER},
	{W_SMALLINT, W_SMALLINT, NUMBER},
	{W_MEDIUMINT, W_MEDIUMINT, NUMBER},
	{W_MIDDLEINT, W_MEDIUMINT, NUMBER},
	{W_INT1, W_TINYINT, NUMBER},
	{W_INT2, W_SMALLINT, NUMBER},
	{W_INT3, W_MEDIUMINT, NUMBER},
	{W_INT4, W_INT, NUMBER},
	{W_INT8, W_BIGINT, NUMBER},
	{W_DOUBLE, W_DOUBLE, NUMBER},
	{W_FLOAT8, W_DOUBLE, NUMBER},
	{W_REAL, W_DOUBLE, NUMBER},
	{W_FLOAT, W_FLOAT, NUMBER},
	{W_FLOAT4, W_FLOAT, NUMBER},
	{W_DEC, W_DECIMAL, NUMBER},
	{W_NUMERIC, W_DECIMAL, NUMBER},
	{W_FIXED, W_DECIMAL, NUMBER},
	{W_BOOL, W_BOOL, PLAIN},
	{W_BOOLEAN, W_BOOL, PLAIN},
	{W_BIT, W_BIT, LENGTH},
	{W_ENUM, W_ENUM, VALUES_},
	{W_SET, W_SET, VALUES_},
	{W_JSON, W_JSON, PLAIN},
	{W_CHARACTER, W_CHAR, STRING},
	{W_VARCHARACTER, W_VARCHAR, STRING},
	{W_NCHAR, W_CHAR, STRING},
	{W_NVARCHAR, W_VARCHAR, STRING},
	{W_TINYTEXT, W_TINYTEXT, STRING},
	{W_MEDIUMTEXT, W_MEDIUMTEXT, STRING},
	{W_LONGTEXT, W_LONGTEXT, STRING},
	{W_BINARY, W_BINARY, LENGTH},
	{W_VARBINARY, W_VARBINARY, LENGTH},
	{W_TINYBLOB, W_TINYBLOB, PLAIN},
	{W_BLOB, W_BLOB, LENGTH},
	{W_MEDIUMBLOB, W_MEDIUMBLOB, PLAIN},
	{W_LONGBLOB, W_LONGBLOB, PLAIN},
	{W_SERIAL, W_SERIAL, PLAIN},
	{W_UUID, W_UUID, PLAIN},
	{W_INET4, W_INET4, PLAIN},
	{W_INET6, W_INET6, PLAIN},
	{W_GEOMETRY, W_GEOMETRY, PLAIN},
	{W_POINT, W_POINT, PLAIN},
	{W_LINESTRING, W_LINESTRING, PLAIN},
	{W_POLYGON, W_POLYGON, PLAIN},
	{W_MULTIPOINT, W_MULTIPOINT, PLAIN},
	{W_MULTILINESTRING, W_MULTILINESTRING, PLAIN},
	{W_MULTIPOLYGON, W_MULTIPOLYGON, PLAIN},
	{W_GEOMCOLLECTION, W_GEOMETRYCOLLECTION, PLAIN},
	{W_GEOMETRYCOLLECTION, W_GEOMETRYCOLLECTION, PLAIN},
};

static const struct type_name *type_of(enum word word)
{
	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
		if (types[i].word == word)
			return &types[i];
	}
	return NULL;
}

bool parse_take_charset(struct parser *p)
{
	if (p->tok.word == W_CHARACTER || p->tok.word == W_CHAR) {
		if (parse_peek(p) != W_SET)
			return false;
		parse_take(p);
		parse_take(p);
		return true;
	}
	return parse_take_if(p, W_CHARSET);
}

/* An OPTION whose value is a name: of a character set, an engine … */
static struct ast *named_option(struct parser *p, enum word word, uint32_t at)
{
	struct builder b = parse_begin(p, AST_OPTION), name = parse_begin(p, AST_NAME);

	b.node->at = at;
	b.node->word = word;
	name.node->text = p->tok.word == W_BINARY || p->tok.word == W_DEFAULT
				  ? parse_content(p)
				  : parse_name_or_text(p);
	parse_add(p, &b, parse_end(p, &name));
	return parse_end(p, &b);
}

/* CHARACTER SET x, ASCII, UNICODE, BYTE, BINARY, in any order */
static void characters(struct parser *p, struct builder *b)
{
	for (;;) {
		uint32_t at = p->tok.at;
		if (parse_take_if(p, W_BINARY)) {
			b->node->flags |= AST_F_BINARY;
		} else if (parse_take_charset(p)) {
			parse_add(p, b, named_option(p, W_CHARSET, at));
		} else if (p->tok.word == W_ASCII || p->tok.word == W_UNICODE ||
			   p->tok.word == W_BYTE) {
			struct builder o = parse_begin(p, AST_OPTION), n = parse_begin(p, AST_NAME);
			o.node->word = W_CHARSET;
			n.node->text = slice_str(p->tok.word == W_ASCII	    ? "latin1"
						 : p->tok.word == W_UNICODE ? "ucs2"
									    : "binary");
			parse_take(p);
			parse_add(p, &o, parse_end(p, &n));
			parse_add(p, b, parse_end(p, &o));
		} else {
			return;
		}
	}
}

static void number(struct parser *p, struct builder *b)
{
	if (p->tok.word != S_INTEGER)
		parse_wrong(p);
	parse_add(p, b, parse_operand(p));
}

static void length(struct parser *p, struct builder *b, bool decimals)
{
	if (!parse_take_if(p, S_OPEN))
		return;
	number(p, b);
	if (decimals && parse_take_if(p, S_COMMA))
		number(p, b);
	parse_expect(p, S_CLOSE);
}

static void values(struct parser *p, struct builder *b)
{
	parse_expect(p, S_OPEN);
	do {
		if (p->tok.word != S_TEXT && p->tok.word != S_HEX && p->tok.word != S_BITS &&
		    p->tok.word != S_NATIONAL)
			parse_wrong(p);
		parse_add(p, b, parse_operand(p));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
}

/* Types of several words: NATIONAL VARCHAR, LONG VARBINARY, DOUBLE PRECISION, CHAR VARYING. */
static const struct type_name *name(struct parser *p, struct builder *b)
{
	static const struct type_name text = {W_LONG, W_MEDIUMTEXT, STRING},
				      blob = {W_LONG, W_MEDIUMBLOB, PLAIN};

	if (parse_take_if(p, W_LONG)) {
		if (parse_take_if(p, W_VARBINARY))
			return &blob;
		if (!parse_take_if(p, W_VARCHAR) && parse_take_if(p, W_CHAR))
			parse_expect(p, W_VARYING);
		return &text;
	}
	if (parse_take_if(p, W_NATIONAL)) {
		b->node->flags = AST_F_NATIONAL;
		if (p->tok.word != W_CHAR && p->tok.word != W_VARCHAR &&
		    p->tok.word != W_CHARACTER && p->tok.word != W_VARCHARACTER)
			parse_wrong(p);
	}
	if (p->tok.word == W_NCHAR || p->tok.word == W_NVARCHAR)
		b->node->flags = AST_F_NATIONAL;
	const struct type_name *t = type_of(p->tok.word);
	if (!t) {
		parse_wrong(p);
		return NULL;
	}
	parse_take(p);
	if (t->usual == W_DOUBLE)
		parse_take_if(p, W_PRECISION);
	if (t->word == W_REAL && p->s.o->modes & PARSE_REAL_AS_FLOAT)
		t = type_of(W_FLOAT);
	if ((t->usual == W_CHAR && parse_take_if(p, W_VARYING)) ||
	    (t->word == W_NCHAR && parse_take_if(p, W_VARCHAR)))
		t = type_of(W_VARCHAR);
	return t;
}

struct ast *parse_type(struct parser *p)
{
	struct builder b = parse_begin(p, AST_TYPE);
	const struct type_name *t = name(p, &b);

	if (!t)
		return parse_end(p, &b);
	b.node->word = t->usual;
	if (t->form == VALUES_)
		values(p, &b);
	else if (t->form != PLAIN)
		length(p, &b, t->form == NUMBER);
	if (t->form == STRING || t->form == VALUES_)
		characters(p, &b);
	while (t->form == NUMBER) {
		if (parse_take_if(p, W_UNSIGNED))
			b.node->flags |= AST_F_UNSIGNED;
		else if (parse_take_if(p, W_ZEROFILL))
			b.node->flags |= AST_F_ZEROFILL | AST_F_UNSIGNED;
		else if (!parse_take_if(p, W_SIGNED))
			break;
	}
	return parse_end(p, &b);
}

struct ast *parse_variable_type(struct parser *p)
{
	struct ast *type = parse_type(p), **last = &type->first;
	uint32_t at = p->tok.at;

	type->flags |= AST_F_LOCAL;
	if (!parse_take_if(p, W_COLLATE))
		return type;
	struct ast *option = named_option(p, W_COLLATE, at);
	if (p->rc)
		return type;
	while (*last)
		last = &(*last)->next;
	*last = option;
	type->n = option->at + option->n - type->at;
	if (type->height <= option->height)
		type->height = (uint16_t)(option->height + 1);
	return type;
}

/* What CAST takes: also SIGNED [INTEGER], UNSIGNED [INTEGER]. */
struct ast *parse_cast_type(struct parser *p)
{
	struct builder b = parse_begin(p, AST_TYPE);

	if (p->tok.word != W_SIGNED && p->tok.word != W_UNSIGNED) {
		switch (p->tok.word) {
		case W_BINARY:
		case W_CHAR:
		case W_CHARACTER:
		case W_NCHAR:
		case W_NATIONAL:
		case W_VARCHAR:
		case W_DATE:
		case W_TIME:
		case W_DATETIME:
		case W_TIMESTAMP:
		case W_YEAR:
		case W_DECIMAL:
		case W_DEC:
		case W_DOUBLE:
		case W_FLOAT:
		case W_REAL:
		case W_INT:
		case W_INTEGER:
		case W_JSON:
		case W_UUID:
		case W_INET4:
		case W_INET6:
			return parse_type(p);
		default:
			parse_wrong(p);
			return &p->lost;
		}
	}
	b.node->word = W_BIGINT;
	b.node->flags = p->tok.word == W_UNSIGNED ? AST_F_UNSIGNED : 0;
	parse_take(p);
	if (!parse_take_if(p, W_INTEGER))
		parse_take_if(p, W_INT);
	return parse_end(p, &b);
}

struct ast *parse_references(struct parser *p)
{
	struct builder b = parse_begin(p, AST_REFERENCES);

	parse_expect(p, W_REFERENCES);
	parse_add(p, &b, parse_table(p));
	if (p->tok.word == S_OPEN)
		parse_add(p, &b, parse_names(p));
	while (p->tok.word == W_ON || p->tok.word == W_MATCH) {
		struct builder on = parse_begin(p, AST_ON_CHANGE);
		bool match = p->tok.word == W_MATCH;
		parse_take(p);
		on.node->word = match ? W_MATCH : p->tok.word;
		if (!match && !parse_take_if(p, W_DELETE))
			parse_expect(p, W_UPDATE);
		enum word word = p->tok.word;
		if (match ? word != W_FULL && word != W_PARTIAL && word != W_SIMPLE
			  : word != W_CASCADE && word != W_RESTRICT && word != W_SET &&
				    word != W_NO)
			parse_wrong(p);
		struct ast *action = parse_word(p, AST_UNIT);
		if (word == W_SET && parse_take_if(p, W_DEFAULT))
			action->word = W_DEFAULT;
		else if (word == W_SET)
			parse_expect(p, W_NULL);
		else if (word == W_NO)
			parse_expect(p, W_ACTION);
		parse_add(p, &on, action);
		parse_add(p, &b, parse_end(p, &on));
	}
	return parse_end(p, &b);
}

struct ast *parse_check(struct parser *p, struct slice constraint)
{
	struct builder b = parse_begin(p, AST_CHECK);

	parse_expect(p, W_CHECK);
	b.node->text = constraint;
	parse_expect(p, S_OPEN);
	parse_add(p, &b, parse_expression(p));
	parse_expect(p, S_CLOSE);
	if (p->tok.word == W_NOT && parse_peek(p) == W_ENFORCED) {
		parse_take(p);
		b.node->flags = AST_F_NOT_ENFORCED;
	}
	parse_take_if(p, W_ENFORCED);
	return parse_end(p, &b);
}

/* [GENERATED ALWAYS] AS (x) [VIRTUAL | STORED] */
static struct ast *generated(struct parser *p)
{
	struct builder b = parse_begin(p, AST_GENERATED);

	parse_take_both(p, W_GENERATED, W_ALWAYS);
	parse_expect(p, W_AS);
	parse_expect(p, S_OPEN);
	parse_add(p, &b, parse_expression(p));
	parse_expect(p, S_CLOSE);
	b.node->word = W_VIRTUAL;
	if (parse_take_if(p, W_STORED) || parse_take_if(p, W_PERSISTENT))
		b.node->word = W_STORED;
	else
		parse_take_if(p, W_VIRTUAL);
	return parse_end(p, &b);
}

static struct ast *with_operand(struct parser *p, struct builder *b)
{
	parse_take(p);
	/* In DEFAULT 'a' COLLATE utf8mb4_bin, the COLLATE belongs to the column. */
	p->leaves_collate = true;
	parse_add(p, b, parse_operand(p));
	return parse_end(p, b);
}

static struct ast *attribute(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);

	b.node->word = p->tok.word;
	switch (p->tok.word) {
	case W_NOT:
		parse_take(p);
		b.node->flags = AST_F_NOT;
		b.node->word = W_NULL;
		parse_expect(p, W_NULL);
		return parse_end(p, &b);
	case W_NULL:
	case W_AUTO_INCREMENT:
	case W_VISIBLE:
	case W_INVISIBLE:
		parse_take(p);
		return parse_end(p, &b);
	case W_DEFAULT:
	case W_SRID:
		return with_operand(p, &b);
	case W_REF_SYSTEM_ID:
		parse_take(p);
		parse_expect(p, S_EQ);
		number(p, &b);
		return parse_end(p, &b);
	case W_COMMENT:
		parse_take(p);
		if (p->tok.word != S_TEXT)
			parse_wrong(p);
		parse_add(p, &b, parse_literal(p));
		return parse_end(p, &b);
	case W_ON:
		parse_take(p);
		b.node->word = p->tok.word;
		if (p->tok.word != W_UPDATE)
			parse_wrong(p);
		return with_operand(p, &b);
	case W_UNIQUE:
		parse_take(p);
		parse_take_if(p, W_KEY);
		return parse_end(p, &b);
	case W_PRIMARY:
	case W_KEY:
		b.node->word = W_PRIMARY;
		parse_take_if(p, W_PRIMARY);
		parse_expect(p, W_KEY);
		return parse_end(p, &b);
	case W_COLLATE:
	case W_COLUMN_FORMAT:
	case W_STORAGE:
		parse_take(p);
		return named_option(p, b.node->word, b.node->at);
	case W_GENERATED:
	case W_AS:
		return generated(p);
	case W_REFERENCES:
		return parse_references(p);
	case W_CHECK:
		return parse_check(p, (struct slice){0});
	case W_CONSTRAINT:
		parse_take(p);
		return parse_check(p, parse_is_name(p) ? parse_name(p) : (struct slice){0});
	case W_SERIAL: /* SERIAL DEFAULT VALUE */
		parse_take(p);
		parse_expect(p, W_DEFAULT);
		parse_expect(p, W_VALUE);
		return parse_end(p, &b);
	default:
		return NULL;
	}
}

struct ast *parse_column(struct parser *p)
{
	struct builder b = parse_begin(p, AST_COLUMN_DEF);

	b.node->text = parse_name(p);
	/* A column may be named with its table here, too: t.a INT. */
	for (unsigned i = 0; i < 2 && parse_take_if(p, S_DOT); i++)
		b.node->text = parse_name_behind_dot(p);
	parse_add(p, &b, parse_type(p));
	for (struct ast *a; !p->rc && (a = attribute(p));)
		parse_add(p, &b, a);
	return parse_end(p, &b);
}
